/**
 * Finds what a node must be able to read in order to import a store: the runtime, Redoubt, and the
 * store's project.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { ROOT } from "../../cli/installation.ts";
import type { StoreSource } from "../host/task.ts";
import type { Readable } from "../testbed/confinement.ts";

/** The files that mark the top of a project. */
const MANIFESTS = ["package.json", "deno.json", "deno.jsonc"];

/** @param config The configuration file that Deno is given, if any. */
export function readableFor(source: StoreSource, config: string | undefined): Readable {
  const files = [process.execPath];
  if (config !== undefined) files.push(config);
  if ("url" in source) files.push(fileURLToPath(source.url));
  const folders = files.map((file) => dirname(file));
  if (ROOT.protocol === "file:") folders.push(resolve(fileURLToPath(ROOT)));
  const projects = folders.flatMap(ancestorsOf).filter((folder) =>
    [...MANIFESTS, "node_modules"].some((name) => existsSync(join(folder, name)))
  );
  return { files, folders: [...new Set([...folders, ...projects])], denoDir: denoDir() };
}

function ancestorsOf(folder: string): string[] {
  const parent = dirname(folder);
  return parent === folder ? [] : [parent, ...ancestorsOf(parent)];
}

/** Where Deno keeps its caches on Linux. */
function denoDir(): string {
  const { DENO_DIR, XDG_CACHE_HOME = join(homedir(), ".cache") } = process.env;
  return resolve(DENO_DIR ?? join(XDG_CACHE_HOME, "deno"));
}
