/**
 * Detects how Redoubt is installed, so that messages name commands and paths that work for the
 * user.
 *
 * @module
 */
import { relative, sep } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import manifest from "../../deno.json" with { type: "json" };
import importMap from "../../import_map.json" with { type: "json" };

/** The version of the package. */
export const VERSION: string = manifest.version;

/** The root of the clone or of the package. In the package, this file is bundled into `dist/`. */
export const ROOT: URL = new URL(
  import.meta.url.endsWith(".js") ? "../" : "../../",
  import.meta.url,
);

/** Returns the relative path of a file shipped with Redoubt, or its URL if Redoubt is remote. */
export function shipped(path: string): string {
  const url = new URL(path, ROOT);
  return url.protocol === "file:" ? relative(".", fileURLToPath(url)) || "." : url.href;
}

/** The command line that runs Redoubt with these arguments, such as `npx redoubt check x.trace`. */
export function redoubt(args: string): string {
  return `${program(!args.startsWith("-"))} ${args}`;
}

/**
 * Returns the command that starts Redoubt. `isTask` is false if the arguments start with an option,
 * which `deno task` would consume.
 */
function program(isTask: boolean): string {
  if (!process.versions.deno) return "npx redoubt";
  if (import.meta.url.endsWith(".js")) return `deno run -A npm:${manifest.name}`;
  if (ROOT.protocol !== "file:") return `deno run -A jsr:${manifest.name}/cli`;
  const isInClone = `${process.cwd()}${sep}`.startsWith(fileURLToPath(ROOT));
  return isInClone && isTask ? "deno task" : `deno run -A ${shipped("conformance/cli.ts")}`;
}

/** The command line that adds an optional dependency to the user's project. */
export function installing(name: keyof typeof importMap.imports): string {
  const specifier = importMap.imports[name];
  return process.versions.deno
    ? `deno add ${specifier}`
    : `npm install --save-dev ${specifier.replace("npm:", "")}`;
}
