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

/** The version of the package. */
export const VERSION: string = manifest.version;

/** True in the npm package, whose code is bundled into `dist/`. False in a clone. */
export const IS_BUNDLED: boolean = import.meta.url.endsWith(".js");

/** The root of the clone or of the package. */
export const ROOT: URL = new URL(IS_BUNDLED ? "../" : "../../", import.meta.url);

/** True if Redoubt runs as a dependency of the user's project: as a package, or as a linked clone. */
export const IS_DEPENDENCY: boolean = IS_BUNDLED ||
  process.argv[1] === fileURLToPath(new URL(manifest.exports["./cli"], ROOT));

/** Returns the relative path of a file shipped with Redoubt. */
export function shipped(path: string): string {
  return relative(".", fileURLToPath(new URL(path, ROOT))) || ".";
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
  if (IS_BUNDLED) return `deno run -A npm:${manifest.name}`;
  if (IS_DEPENDENCY) return `deno run -A ${manifest.name}/cli`;
  const isInClone = `${process.cwd()}${sep}`.startsWith(fileURLToPath(ROOT));
  return isInClone && isTask ? "deno task" : `deno run -A ${shipped("conformance/cli.ts")}`;
}
