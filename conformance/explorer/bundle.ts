/**
 * Bundles the sources of the explorer for a browser.
 *
 * @module
 */
import { createRequire } from "node:module";
import { fileURLToPath } from "node:url";
import { build, type Plugin, stop } from "esbuild";
import type { Parts } from "./html.ts";

const ENTRIES: Parts = {
  page: "page/app.tsx",
  style: "page/style.css",
  engine: "engine/worker.ts",
  layout: "engine/layout_worker.ts",
};

/** Packages are where the runtime finds them. What reads files is never called in a page. */
const packages: Plugin = {
  name: "packages",
  setup(builder) {
    builder.onResolve(
      { filter: /^(node:|web-worker$)/ },
      ({ path }) => ({ path, namespace: "absent" }),
    );
    builder.onLoad(
      { filter: /./, namespace: "absent" },
      () => ({ contents: "module.exports = {}" }),
    );
    builder.onResolve({ filter: /^[@a-z]/ }, async ({ path, importer }) => {
      if (!/\.tsx?$/.test(importer)) return { path: createRequire(importer).resolve(path) };
      // Deno downloads a package when it is first imported.
      await import(path);
      return { path: fileURLToPath(import.meta.resolve(path)) };
    });
  },
};

export async function bundledParts(): Promise<Parts> {
  const bundled = async ([name, entry]: [string, string]) => {
    const { outputFiles } = await build({
      entryPoints: [fileURLToPath(new URL(entry, import.meta.url))],
      ...{ bundle: true, write: false, logLevel: "silent" },
      ...{ jsx: "automatic", jsxImportSource: "preact", plugins: [packages] },
      // Charts tell `and` from `or` by the names of XState's functions.
      ...{ minifyWhitespace: true, minifySyntax: true, minifyIdentifiers: name !== "engine" },
      define: { "import.meta.url": '"file:///"' },
    });
    return [name, outputFiles![0]!.text];
  };
  try {
    return Object.fromEntries(await Promise.all(Object.entries(ENTRIES).map(bundled)));
  } finally {
    await stop();
  }
}
