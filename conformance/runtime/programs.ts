/**
 * The programs that Redoubt starts as processes of their own.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { ROOT } from "../cli/installation.ts";

/** The source of each program. In the package for npm, a program is `dist/NAME.js`. */
export const PROGRAMS = {
  host: "conformance/drive/host.ts",
  embed: "conformance/drive/embed.ts",
  node: "conformance/cluster/node.ts",
  mutated_node: "conformance/cluster/mutated_node.ts",
} as const;

/** The name of a program. */
export type Program = keyof typeof PROGRAMS;

/** Where a program is, in this installation. */
export function urlOf(program: Program): URL {
  const isBundled = import.meta.url.endsWith(".js");
  return new URL(isBundled ? `dist/${program}.js` : PROGRAMS[program], ROOT);
}

/** The command of a program, which resolves imports as this process does. */
export function commandOf(program: Program): string[] {
  const url = urlOf(program);
  if (!process.versions.deno) {
    return [process.execPath, "--experimental-strip-types", "--no-warnings", fileURLToPath(url)];
  }
  const config = denoConfig();
  const flags = ["--allow-all", "--quiet", "--no-lock", ...config ? ["--config", config] : []];
  return [process.execPath, "run", ...flags, url.href];
}

/** The configuration of the nearest project above the main module, as Deno itself finds it. */
export function denoConfig(): string | undefined {
  const isInstalled = ROOT.protocol !== "file:" || import.meta.url.endsWith(".js");
  let folder = isInstalled ? process.cwd() : resolve(process.argv[1]!, "..");
  for (;;) {
    const config = ["deno.json", "deno.jsonc"].map((name) => join(folder, name)).find(existsSync);
    if (config !== undefined || resolve(folder, "..") === folder) return config;
    folder = resolve(folder, "..");
  }
}
