/**
 * Reads a list from the messages of a subject, which NATS hands out one at a time.
 *
 * @module
 */

/** A stored message. `data` is a JSON list of values, in Base64. */
export interface StoredMessage {
  readonly seq: number;
  readonly data: string;
  readonly subject?: string;
  /** The headers, in Base64. */
  readonly hdrs?: string;
}

/**
 * Returns the values of a subject's messages, up to and including the sequence number `end`.
 *
 * @param firstFrom Returns the subject's first message at or after a sequence number.
 * @throws If a delete has removed messages meanwhile, since the values may then have a gap.
 */
export async function valuesUpTo(
  end: number,
  firstFrom: (seq: number) => Promise<StoredMessage>,
): Promise<(number | string)[]> {
  const oldest = await firstFrom(1);
  const messages = [oldest];
  while (messages.at(-1)!.seq < end) messages.push(await firstFrom(messages.at(-1)!.seq + 1));
  // The messages are fetched one by one, so a delete may have removed some that were not fetched yet.
  const isPurged = messages.at(-1)!.seq > end || (await firstFrom(1)).seq !== oldest.seq;
  if (isPurged) throw new Error("the list was deleted during the read");
  return messages.flatMap(({ data }) => JSON.parse(atob(data)));
}
