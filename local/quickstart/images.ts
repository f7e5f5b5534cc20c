import {
  ensureImageArchives,
  type ImageArchive,
  operatorImage,
  pluginImage,
  postgresImage,
} from "../../images/archives.ts";
import { loadImageArchive } from "../cluster/load-image.ts";
import { type Report, step } from "../terminal/progress.ts";
import type { DeployedImage } from "./manifests.ts";

/** Builds the archives of the images that are not up to date. */
export function buildImages(extras: readonly string[], report: Report): Promise<ImageArchive[]> {
  const only = [operatorImage, pluginImage, postgresImage("17"), ...extras];
  return step(report, "Building the images", "about 2 minutes the first time", () =>
    ensureImageArchives({ only, log: (line) => report(`  ${line}`) }),
  );
}

/** Makes the images available in the local cluster under their own names. */
export async function loadImages(archives: readonly ImageArchive[], report: Report): Promise<DeployedImage[]> {
  await step(report, "Loading the images into the local cluster", "about 15 s the first time", async () => {
    for (const { path } of archives) await loadImageArchive(path);
  });
  return archives.map(({ name, digest }) => ({ name, target: name, digest }));
}
