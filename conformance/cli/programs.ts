/**
 * The programs that Redoubt starts as processes of their own.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { IS_BUNDLED, IS_DEPENDENCY, ROOT } from "./installation.ts";
import { runToEnd } from "./processes.ts";

/** The source of each program. In the package for npm, a program is `dist/NAME.js`. */
export const PROGRAMS = {
  host: "conformance/drive/host/main.ts",
  embed: "conformance/drive/embedded/main.ts",
  interceptor: "conformance/drive/testbed/interceptor/main.ts",
  node: "conformance/cluster/node.ts",
  mutated_node: "conformance/cluster/mutated_node.ts",
} as const;

const DOWNLOAD_MS = 300_000;

/** The name of a program. */
export type Program = keyof typeof PROGRAMS;

/** Where a program is, in this installation. */
export function urlOf(program: Program): URL {
  return new URL(IS_BUNDLED ? `dist/${program}.js` : PROGRAMS[program], ROOT);
}

/** The command of a program, which resolves imports as this process does. */
export function commandOf(program: Program, v8Flags: readonly string[] = []): string[] {
  const url = urlOf(program);
  if (!process.versions.deno) {
    const flags = ["--no-warnings", ...v8Flags];
    return [process.execPath, ...flags, fileURLToPath(url)];
  }
  const flags = [
    "--allow-all",
    ...denoFlags(),
    ...v8Flags.length > 0 ? [`--v8-flags=${v8Flags.join()}`] : [],
  ];
  return [process.execPath, "run", ...flags, url.href];
}

/**
 * Fills Deno's cache with some programs and their packages, also those that they import on demand, so
 * that they can run without a network. A failure is left for the start of a program to report.
 *
 * @param modules The URLs of further modules that the programs will import.
 */
export async function download(
  programs: readonly Program[],
  modules: readonly string[] = [],
): Promise<void> {
  if (!process.versions.deno) return;
  const urls = [...programs.map((program) => urlOf(program).href), ...modules];
  await runToEnd(process.execPath, ["cache", ...denoFlags(), ...urls], { timeout: DOWNLOAD_MS });
}

function denoFlags(): string[] {
  const config = denoConfig();
  return ["--quiet", "--no-lock", ...config ? ["--config", config] : []];
}

/** The configuration of the nearest project above the main module, as Deno itself finds it. */
export function denoConfig(): string | undefined {
  let folder = IS_DEPENDENCY ? process.cwd() : resolve(process.argv[1]!, "..");
  for (;;) {
    const config = ["deno.json", "deno.jsonc"].map((name) => join(folder, name)).find(existsSync);
    if (config !== undefined || resolve(folder, "..") === folder) return config;
    folder = resolve(folder, "..");
  }
}
