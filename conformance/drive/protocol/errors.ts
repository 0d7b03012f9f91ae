/**
 * The exceptions of a store, as text for reports and logs.
 *
 * @module
 */

/** The message of an exception, followed by those of its causes. */
export function messageWithCauses(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? "" : `: ${messageWithCauses(error.cause)}`;
  return `${error.message || error.name}${cause}`;
}

const ON_FILES = "A node can write only to `dir`, to `logs` and to temporary folders of its own, " +
  "which start empty: keep the store's data in `dir`. See docs/testbed.md for what it can read.";

/** Adds advice to the message of a store that was denied a file or could not find one. */
export function withAdviceOnFiles(message: string): string {
  const isOnFiles = /read-only file system|permission denied|no such file|EROFS|EACCES|ENOENT/i;
  return isOnFiles.test(message) && !message.includes(ON_FILES)
    ? `${message}\n  ${ON_FILES}`
    : message;
}
