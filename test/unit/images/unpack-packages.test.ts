import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { unpackDebianPackages } from "../../../images/unpack-packages.ts";

it.each(["update", "download"])("names the apt-get command that failed: %s", async (command) => {
  const folder = await mkdtemp(join(tmpdir(), "cnpg-ts-apt-"));
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await rm(folder, { recursive: true, force: true });
  });
  const script = `#!/bin/sh\ncase " $* " in *" ${command} "*) exit 100;; esac\n`;
  await writeFile(join(folder, "apt-get"), script, { mode: 0o755 });
  vi.stubEnv("PATH", `${folder}${delimiter}${process.env["PATH"]}`);
  vi.stubEnv("XDG_CACHE_HOME", folder);

  await expect(unpackDebianPackages(["libc6"], "arm64")).rejects.toThrow(`apt-get ${command} failed (exit 100)`);
});
