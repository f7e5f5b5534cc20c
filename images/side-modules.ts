// What ships in modules/ beside a bundle. File names are flat, because released instance managers refuse an "@" in an
// upgrade archive.
import type { Plugin } from "esbuild";

/**
 * Native add-ons, with the stem of their platform packages. Bundles load the glibc binary directly: the packages' own
 * loaders would choose by the libc of the PostgreSQL image, which the runtime does not use.
 */
const addons: Readonly<Record<string, string>> = {
  "@napi-rs/lzma": "@napi-rs/lzma",
  "@node-rs/xxhash": "@node-rs/xxhash",
  "lz4-napi": "@antoniomuso/lz4-napi",
  snappy: "@napi-rs/snappy",
};

/** V8 keeps a bundle's whole text in memory, so each large library has its own file, read on first use. */
const sdks: Readonly<Record<string, RegExp>> = {
  "azure.cjs": /^@(azure|typespec)\//,
  "x509.cjs": /^(@peculiar\/|reflect-metadata$)/,
  "google.cjs": /^(@google-cloud\/|(fast-xml-parser|google-auth-library|gaxios|gcp-metadata|teeny-request)($|\/))/,
};

/** What the bundles refer to, by file name in modules/. */
export interface SideModules {
  /** The package whose binary to copy. */
  addons: Map<string, string>;
  /** The import paths that the file must provide. */
  sdks: Map<string, Set<string>>;
}

/** Names of the packages with the add-ons' binaries for one architecture. */
export function addonPackages(arch: string): Map<string, string> {
  return new Map(Object.entries(addons).map(([name, stem]) => [name, `${stem}-linux-${arch}-gnu`]));
}

/** Redirects imports of add-ons and SDKs to modules/, and records them in `found`. */
export function sideModulesPlugin(found: SideModules, arch: string): Plugin {
  const namespace = "side-module";
  return {
    name: namespace,
    setup(build) {
      const redirect = (filter: RegExp, expression: (path: string) => string): void =>
        build.onResolve({ filter }, ({ path }) => ({ path, namespace, pluginData: expression(path) }));
      for (const [name, binary] of addonPackages(arch)) {
        const file = `${name.replace(/^.*\//, "")}.node`;
        redirect(new RegExp(`^${name}$`), () => {
          found.addons.set(file, binary);
          return `require("./modules/${file}")`;
        });
      }
      for (const [file, filter] of Object.entries(sdks)) {
        redirect(filter, (path) => {
          found.sdks.set(file, (found.sdks.get(file) ?? new Set<string>()).add(path));
          return `require("./modules/${file}")["${path}"]()`;
        });
      }
      build.onLoad({ filter: /./, namespace }, ({ pluginData }) => ({ contents: `module.exports = ${pluginData};` }));
      build.onResolve({ filter: /./, namespace }, ({ path }) => ({ path, external: true }));
    },
  };
}

/** The entry point of an SDK's file: one function per import path. */
export function sdkEntry(paths: ReadonlySet<string>): string {
  return [...paths]
    .sort()
    .map((path) => `exports["${path}"] = () => require("${path}");`)
    .join("\n");
}
