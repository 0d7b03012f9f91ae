/**
 * Bundles the sources of the explorer for a browser.
 *
 * @module
 */
import { readFile } from "node:fs/promises";
import { createRequire, isBuiltin } from "node:module";
import { basename, isAbsolute, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import {
  build,
  type BuildFailure,
  type BuildOptions,
  type OnResolveArgs,
  type OnResolveResult,
  type Plugin,
  type PluginBuild,
  stop,
} from "esbuild";
import type { Parts } from "./html.ts";
import { UsageError } from "../cli/command.ts";
import { DESIGN_LOADER } from "./frame.ts";

const ENTRIES: Parts = {
  page: "page/app.tsx",
  style: "page/style.css",
  engine: "engine/worker.ts",
  layout: "engine/layout_worker.ts",
};

/**
 * Finds the file of a package for esbuild: in `node_modules`, else in Deno's cache. Leaves the
 * modules of Node.js, and its own nested request, to esbuild.
 */
export async function resolvePackage(
  builder: PluginBuild,
  { path, importer, kind, resolveDir, pluginData: isNested }: OnResolveArgs,
): Promise<OnResolveResult | undefined> {
  if (isNested || isBuiltin(path)) return undefined;
  const found = await builder.resolve(path, { kind, resolveDir, pluginData: true });
  if (found.errors.length === 0) return { path: found.path, sideEffects: found.sideEffects };
  const isOurs = /\.tsx?$/.test(importer);
  if (!isOurs) return { path: createRequire(importer).resolve(path) };
  // Deno downloads a package when it is first imported.
  await import(path);
  // The runtime resolves jsonc-parser to its UMD build, whose imports esbuild cannot follow.
  const url = import.meta.resolve(path).replace(/(?<=jsonc-parser\/.*)\/umd\//, "/esm/");
  return { path: fileURLToPath(url), sideEffects: path !== "xstate" };
}

/** An esbuild plugin for packages. Modules of Node.js are empty, because the page reads no files. */
const packages: Plugin = {
  name: "packages",
  setup(builder) {
    // Do not bundle ELK, which is half of the page. Its installed bundle is embedded as is.
    builder.onResolve({ filter: /^elkjs\// }, ({ path }) => ({ path, namespace: "global" }));
    builder.onLoad(
      { filter: /./, namespace: "global" },
      () => ({ contents: "export default ELK" }),
    );
    builder.onLoad(
      { filter: /./, namespace: "absent" },
      () => ({ contents: "module.exports = {}" }),
    );
    builder.onResolve(
      { filter: /^[@a-z]/ },
      (request) =>
        isBuiltin(request.path)
          ? { path: request.path, namespace: "absent" }
          : resolvePackage(builder, request),
    );
  },
};

/**
 * An esbuild plugin that marks our modules as free of side effects, so that unused re-exports of a
 * `mod.ts` are dropped.
 */
const unusedModules: Plugin = {
  name: "unused modules",
  setup(builder) {
    builder.onResolve(
      { filter: /^\.\.?\/.*\.ts$/ },
      ({ path, resolveDir }) => ({ path: resolve(resolveDir, path), sideEffects: false }),
    );
  },
};

/** An esbuild plugin that replaces the gzip decoder of Node.js. */
const gzipInBrowser: Plugin = {
  name: "gzip in a browser",
  setup(builder) {
    const path = fileURLToPath(new URL("engine/gunzip.ts", import.meta.url));
    builder.onResolve({ filter: /^\.\/gunzip\.ts$/ }, () => ({ path, sideEffects: false }));
  },
};

/**
 * Bundles the scripts and the style sheet of the page, with ELK.
 *
 * @param inputs Receives the path of each file that is bundled.
 */
export async function bundledParts(inputs?: Set<string>): Promise<Parts> {
  const parts = Object.entries(ENTRIES).map(async ([name, entry]) => [
    name,
    await bundled({
      entryPoints: [fileURLToPath(new URL(entry, import.meta.url))],
      jsx: "automatic",
      jsxImportSource: "preact",
      tsconfigRaw: {},
      minify: true,
      define: { "import.meta.url": '"file:///"' },
      plugins: [packages, gzipInBrowser, unusedModules],
    }, inputs),
  ]);
  try {
    const own: Parts = Object.fromEntries(await Promise.all(parts));
    // Deno downloads a package when it is first imported.
    await import("elkjs/lib/elk-api.js");
    const elk = await readFile(new URL(import.meta.resolve("elkjs/lib/elk.bundled.js")), "utf8");
    return { ...own, layout: `${elk};${own.layout}` };
  } finally {
    await stop();
  }
}

/**
 * Bundles a user's design as a script that defines {@link DESIGN_LOADER}.
 *
 * @throws {UsageError} If the file needs something that a browser lacks.
 */
export async function bundledDesign(file: string): Promise<string> {
  const external = ["xstate", "@redoubt/redoubt", "npm:@redoubt/redoubt*"];
  try {
    const code = await bundled({
      entryPoints: [resolve(file)],
      format: "cjs",
      minify: true,
      external,
    });
    return `function ${DESIGN_LOADER}(require){const module={};${code}\nreturn module.exports}`;
  } catch (cause) {
    const reason = (cause as BuildFailure).errors?.[0]?.text ?? cause;
    throw new UsageError(`${file} cannot run in a browser: ${reason}`, { cause });
  } finally {
    await stop();
  }
}

/** Shortens esbuild's labels of modules to file names, so that shared code names no local folder. */
export function withoutFolders(code: string, inputs: readonly string[]): string {
  return inputs.filter((path) => path.startsWith("../") || isAbsolute(path))
    .reduce((text, path) => text.replaceAll(path, basename(path)), code);
}

async function bundled(options: BuildOptions, inputs?: Set<string>): Promise<string> {
  const { outputFiles, metafile } = await build({
    bundle: true,
    write: false,
    metafile: true,
    logLevel: "silent",
    ...options,
  });
  const paths = Object.keys(metafile!.inputs);
  for (const path of paths) inputs?.add(path);
  return withoutFolders(outputFiles![0]!.text, paths);
}
