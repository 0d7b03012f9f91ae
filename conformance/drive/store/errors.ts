/**
 * The exceptions of a store, as text for reports and logs.
 *
 * @module
 */

/** The message of an exception, followed by those of its causes. */
export function messageOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? "" : `: ${messageOf(error.cause)}`;
  return `${error.message || error.name}${cause}`;
}
