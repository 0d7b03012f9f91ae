/**
 * Copies the modules of `runtime/` beside a script. They import only each other and `node:` modules,
 * so they run without Redoubt. They are imported as text, so that a bundle has their sources too.
 *
 * @module
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import checks from "./runtime/checks.mts" with { type: "text" };
import processes from "./runtime/processes.mts" with { type: "text" };
import server from "./runtime/server.mts" with { type: "text" };
import sql from "./runtime/sql.mts" with { type: "text" };
import store from "./runtime/store.mts" with { type: "text" };
import { UNCHECKED } from "./store_files.ts";

const SOURCES = { checks, processes, server, sql, store };

/** The path of a module of the runtime, from the folder of a script. */
export function runtimeFile(name: keyof typeof SOURCES): string {
  return `./runtime/${name}.mts`;
}

/** Writes the runtime into the folder of a script. */
export function copyRuntime(folder: string): void {
  mkdirSync(join(folder, "runtime"), { recursive: true });
  for (const [name, source] of Object.entries(SOURCES)) {
    writeFileSync(join(folder, runtimeFile(name as keyof typeof SOURCES)), UNCHECKED + source);
  }
}
