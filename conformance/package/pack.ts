/**
 * `deno task pack [FOLDER]`: builds the npm package.
 *
 * `deno pack` produces the types and documentation.
 * esbuild produces the JavaScript, because `deno pack` keeps text imports, which Node.js does not
 * support.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { brotliCompressSync } from "node:zlib";
import { build, stop } from "esbuild";
import { commands } from "../cli.ts";
import { bundledParts } from "../explorer/bundle.ts";
import { temporaryFolder } from "../cli/file_system.ts";
import { PROGRAMS } from "../cli/programs.ts";
import { STORE_BUNDLES } from "../drive/suite/shipped_stores.ts";
import manifest from "../../deno.json" with { type: "json" };
import importMap from "../../import_map.json" with { type: "json" };

const { "./cli": command, ...libraries } = manifest.exports;
const bundleOf = (entry: string) => entry.slice(2) || "monitor";

const versionsOf = (...names: (keyof typeof importMap.imports)[]) =>
  Object.fromEntries(names.map((name) => [name, importMap.imports[name].split("@").at(-1)]));

const npmManifest = {
  name: manifest.name,
  version: manifest.version,
  description: "A formal model of Aurora-style storage, and a conformance suite for stores",
  license: manifest.license,
  type: "module",
  engines: { node: ">=26" },
  bin: { redoubt: "dist/redoubt.js" },
  exports: Object.fromEntries(
    Object.entries(libraries).map(([entry, source]) => [entry, {
      types: source.replace(/\.ts$/, ".d.ts"),
      default: `./dist/${bundleOf(entry)}.js`,
    }]),
  ),
  dependencies: {
    // `deno test` checks types, and needs these for any import of a `node:` module.
    "@types/node": "26.6.13",
    ...versionsOf(
      "@journeyapps/wa-sqlite",
      "@nats-io/transport-node",
      "@rgrove/parse-xml",
      "aws4fetch",
      "cbor-x",
      "elkjs",
      "esbuild",
      "fast-check",
      "jiti",
      "junit-report-builder",
      "koffi",
      "leven",
      "ohm-js",
      "pg",
      "protobufjs",
      "pure-rand",
      "tinyqueue",
      "wrap-ansi",
      "xstate",
      "zod",
    ),
  },
  // The ranges are wide, so that a project that already uses DuckDB or Z3 can install the package.
  // `import` reads the query plans of DuckDB 2. Every release is tagged as a prerelease, which a
  // range admits only if it names that version.
  peerDependencies: { "@duckdb/node-api": "^2.0.0-r.1 || ^2.0.1-r.1", "z3-solver": "*" },
  peerDependenciesMeta: { "@duckdb/node-api": { optional: true }, "z3-solver": { optional: true } },
};

/** Bundles the entry points and their shared chunks into `outdir`, with the grammars inlined. */
async function bundle(outdir: string): Promise<void> {
  await build({
    entryPoints: [
      ...Object.entries(libraries).map(([entry, source]) => ({ in: source, out: bundleOf(entry) })),
      { in: command, out: "redoubt" },
      ...Object.entries(PROGRAMS).map(([out, source]) => ({ in: source, out })),
      ...Object.entries(STORE_BUNDLES).map(([out, source]) => ({ in: source, out })),
      { in: "conformance/verify/worker.ts", out: "verify_worker" },
      { in: "conformance/nodes/worker.ts", out: "nodes_worker" },
    ],
    outdir,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node26",
    packages: "external",
    // Keep identifiers and short lines: Node.js prints the source line of an uncaught error.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 400,
    define: { "import.meta.main": "false" },
  });
  await stop();
}

/** Rewrites the `deno task` commands in a Markdown page as `npx redoubt` commands. */
function forProjects(page: string): string {
  const names = commands.map(({ name }) => name).join("|");
  return page.replace(
    new RegExp(`deno task ((?:${names}|COMMAND)\\b[^\`\n]*)`, "g"),
    (_, args: string) =>
      `npx redoubt ${args.replace(/ (?=(docs|traces)\/)/g, ` node_modules/${manifest.name}/`)}`,
  );
}

await using temporary = await temporaryFolder();
const archive = join(temporary.path, "types.tgz");
const folder = join(temporary.path, "package");
const run = (program: string, args: string[], cwd = ".") =>
  execFileSync(program, args, { cwd, encoding: "utf8", stdio: "pipe" }).trim();
const filesLike = (pattern: string) =>
  globSync(pattern, { cwd: folder }).map((path) => join(folder, path));

run(Deno.execPath(), ["pack", "--allow-dirty", "--output", archive]);
run("tar", ["-xzf", archive], temporary.path);
// `deno pack` emits `any` for the event types, which are inferred from tables, so tsc emits them.
run("npx", [
  ...["--yes", "--package", "typescript@7.1.2", "tsc", "--noCheck"],
  ...["traces/vocabulary.ts", "traces/neighbour_events.ts"],
  ...["--declaration", "--emitDeclarationOnly", "--outDir", join(folder, "traces")],
]);
// Remove the files that the bundles replace, including sources that `deno pack` copied unchanged.
const REPLACED = [
  "**/*.js",
  "spec/**/*.json",
  "traces/*.recipe",
  "conformance/explorer/!(chart)",
  "conformance/**/!(*.d).ts",
];
for (const pattern of REPLACED) {
  for (const file of filesLike(pattern)) rmSync(file, { recursive: true });
}
for (const file of filesLike("**/*.md")) {
  writeFileSync(file, forProjects(readFileSync(file, "utf8")));
}
await bundle(join(folder, "dist"));
// Brotli compresses the explorer better than npm's gzip, whose window misses distant repeats.
const explorer = brotliCompressSync(JSON.stringify(await bundledParts()));
writeFileSync(join(folder, "dist/explorer.json.br"), explorer);
writeFileSync(join(folder, "package.json"), `${JSON.stringify(npmManifest, null, 2)}\n`);
const destination = resolve(Deno.args[0] ?? ".");
console.log(join(destination, run("npm", ["pack", "--pack-destination", destination], folder)));
