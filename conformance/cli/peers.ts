/**
 * The optional peers of the npm package: large packages that only some commands need.
 *
 * @module
 */
import process from "node:process";
import importMap from "../../import_map.json" with { type: "json" };
import { UsageError } from "./command.ts";

/**
 * Explains how to install a peer, if its absence has caused the error of an import.
 *
 * @param need Who needs the peer, such as "prove needs Z3".
 */
export function missingPeer(
  error: { readonly code?: string },
  name: keyof typeof importMap.imports,
  need: string,
): UsageError | undefined {
  if (!error.code?.endsWith("MODULE_NOT_FOUND")) return undefined;
  const specifier = importMap.imports[name];
  const command = process.versions.deno
    ? `deno add ${specifier}`
    : `npm install --save-dev ${specifier.replace("npm:", "")}`;
  return new UsageError(`${need}, which is large and must be installed separately:\n  ${command}`);
}
