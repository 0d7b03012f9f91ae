/**
 * The exceptions of a store, as text for reports and logs.
 *
 * @module
 */
import type { ListOperation } from "../api/adapter.ts";

/** The beginning of a line on an adapter's standard error that `drive` shows at once. */
export const NOTICE = "redoubt notice: ";

/** The message of an exception, followed by those of its causes. */
export function messageWithCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? "" : `: ${messageWithCauses(error.cause)}`;
  return `${error.message || error.name}${cause}`;
}

/** How many operations of a transaction an error shows. */
const OPERATIONS_SHOWN = 4;

/** The operations of a transaction as an error quotes them: as JSON, without padding. */
export function operationsText(operations: readonly ListOperation[]): string {
  const shown = operations.slice(0, OPERATIONS_SHOWN).map((operation) => operation.slice(0, 3));
  const omitted = operations.length - shown.length;
  return `${JSON.stringify(shown)}${omitted > 0 ? ` and ${omitted} more operations` : ""}`;
}

const ON_FILES = "A node can write only to `dir`, to `logs` and to temporary folders of its own, " +
  "which start empty: keep the store's data in `dir`. That is also its working folder, so name " +
  "your own programs by their full paths. See docs/how_drive_works.md for what it can read.";

const READ_ONLY = /read-only file system|EROFS/i;
const INACCESSIBLE = /permission denied|no such file|EACCES|ENOENT/i;
const ABSOLUTE_PATHS = /(?<![\w.:/-])(?:\/[\w.@+-]+)+/g;

/**
 * Adds advice to the message of a store that has met a read-only file system, or that cannot reach a
 * path outside the folders of its nodes.
 */
export function withAdviceOnFiles(message: string, folders: readonly string[]): string {
  const isOutside = (path: string) => !folders.some((one) => `${path}/`.startsWith(`${one}/`));
  const isMisplaced = (line: string) => {
    const paths = line.match(ABSOLUTE_PATHS) ?? [];
    if (paths.length === 0) return READ_ONLY.test(line);
    return (READ_ONLY.test(line) || INACCESSIBLE.test(line)) && paths.some(isOutside);
  };
  return message.split("\n").some(isMisplaced) && !message.includes(ON_FILES)
    ? `${message}\n  ${ON_FILES}`
    : message;
}
