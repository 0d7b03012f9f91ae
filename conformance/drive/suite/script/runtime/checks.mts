// What the steps of reproduce.mjs write, and how they check the store's answers.

/** The store has answered a read with other values than it had acknowledged. */
export class WrongAnswer extends Error {}

/** Throws unless a list has each acknowledged number once, and otherwise only optional numbers. */
export function expect(
  place: string,
  list: readonly unknown[],
  acknowledged: readonly number[],
  optional: readonly number[] = [],
): void {
  const seen = list.map((value) => Number.parseInt(String(value)));
  const sorted = (numbers: readonly number[]) => numbers.toSorted((a, b) => a - b).join();
  if (sorted(seen.filter((one) => !optional.includes(one))) === sorted(acknowledged)) return;
  throw new WrongAnswer(`${place} should have [${acknowledged}], but has [${seen}]`);
}

/** Makes a call that the store may reject, because one of its system calls fails. */
export async function mayFail(call: () => Promise<void>): Promise<void> {
  await call().catch((error) => {
    if (error instanceof WrongAnswer) throw error;
  });
}

/** A number with random letters after it, as a text of some size. */
export function padded(number: number, size: number): string {
  let text = `${number}:`;
  let state = number;
  while (text.length < size) {
    state = state * 48271 % 2147483647;
    text += (state % 36).toString(36);
  }
  return text;
}
