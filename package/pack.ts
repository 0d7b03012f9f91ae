/**
 * `deno task pack [FOLDER]`: makes the package for npm. `deno pack` gives the types and the pages.
 * Its JavaScript keeps `using` and imports of text, which Node.js 22 lacks, so esbuild makes that.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { brotliCompressSync } from "node:zlib";
import { build, stop } from "esbuild";
import { commands } from "../conformance/cli.ts";
import { bundledParts } from "../conformance/explorer/bundle.ts";
import { temporaryFolder } from "../conformance/runtime/file_system.ts";
import manifest from "../deno.json" with { type: "json" };

const { "./cli": command, ...libraries } = manifest.exports;
const bundleOf = (entry: string) => entry.slice(2) || "monitor";

const versionsOf = (...names: (keyof typeof manifest.imports)[]) =>
  Object.fromEntries(names.map((name) => [name, manifest.imports[name].split("@").at(-1)]));

const npmManifest = {
  name: manifest.name,
  version: manifest.version,
  description: "Checks recorded runs of replicated storage, and any XState machine",
  license: manifest.license,
  type: "module",
  engines: { node: ">=22" },
  bin: { redoubt: "dist/redoubt.js" },
  exports: Object.fromEntries(
    Object.entries(libraries).map(([entry, source]) => [entry, {
      types: source.replace(/\.ts$/, ".d.ts"),
      default: `./dist/${bundleOf(entry)}.js`,
    }]),
  ),
  dependencies: versionsOf(
    "ajv",
    "elkjs",
    "esbuild",
    "fast-check",
    "jiti",
    "ohm-js",
    "pg",
    "xstate",
  ),
  // Any version, so that a project with a DuckDB or a Z3 of its own can still install the package.
  peerDependencies: { "@duckdb/node-api": "*", "z3-solver": "*" },
  peerDependenciesMeta: { "@duckdb/node-api": { optional: true }, "z3-solver": { optional: true } },
};

/** Writes the entry points and their shared parts into one folder, with the grammars inside. */
async function bundle(outdir: string): Promise<void> {
  await build({
    entryPoints: [
      ...Object.entries(libraries).map(([entry, source]) => ({ in: source, out: bundleOf(entry) })),
      { in: command, out: "redoubt" },
    ],
    outdir,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node22",
    packages: "external",
    // Names stay, and lines stay short: Node.js prints the line of an error that nobody catches.
    minifyWhitespace: true,
    lineLimit: 100,
    define: { "import.meta.main": "false" },
  });
  await stop();
}

/** A page with the commands as they are typed in a project that has the package. */
function forProjects(page: string): string {
  const names = commands.map(({ name }) => name).join("|");
  return page.replace(
    new RegExp(`deno task ((?:${names}|COMMAND)\\b[^\`\n]*)`, "g"),
    (_, args: string) =>
      `npx redoubt ${args.replace(/ (?=(docs|traces)\/)/g, ` node_modules/${manifest.name}/`)}`,
  );
}

await using temporary = await temporaryFolder();
const [archive, folder] = [join(temporary.path, "types.tgz"), join(temporary.path, "package")];
const run = (program: string, args: string[], cwd = ".") =>
  execFileSync(program, args, { cwd, encoding: "utf8", stdio: "pipe" }).trim();
const filesLike = (pattern: string) =>
  globSync(pattern, { cwd: folder }).map((path) => join(folder, path));

run(Deno.execPath(), ["pack", "--allow-dirty", "--output", archive]);
run("tar", ["-xzf", archive], temporary.path);
// The types of events are inferred from these tables, where `deno pack` gives up and writes `any`.
run("npx", [
  ...["--yes", "--package", "typescript@5.9.3", "tsc", "--noCheck"],
  ...["traces/vocabulary.ts", "traces/neighbour_events.ts"],
  ...["--declaration", "--emitDeclarationOnly", "--outDir", join(folder, "traces")],
]);
// These are bundled. `deno pack` copies as they are the sources that no export imports.
for (const pattern of ["**/*.js", "spec/**/*.json", "conformance/explorer"]) {
  for (const file of filesLike(pattern)) rmSync(file, { recursive: true });
}
for (const file of filesLike("**/*.md")) {
  writeFileSync(file, forProjects(readFileSync(file, "utf8")));
}
await bundle(join(folder, "dist"));
// The engine repeats itself over distances that the gzip of npm does not see.
const explorer = brotliCompressSync(JSON.stringify(await bundledParts()));
writeFileSync(join(folder, "dist/explorer.json.br"), explorer);
writeFileSync(join(folder, "package.json"), `${JSON.stringify(npmManifest, null, 2)}\n`);
const destination = resolve(Deno.args[0] ?? ".");
console.log(join(destination, run("npm", ["pack", "--pack-destination", destination], folder)));
