/**
 * Where leaders reuse LSNs, a line may fit several records. Each choice among them is a _reading_ of
 * the trace, with a view of its own. An invariant is violated if it is in every reading, and unjudged
 * if it is in some.
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import type { Reading, View } from "../view.ts";
import { plainLsn } from "./terms.ts";

/** A reading that makes these choices, and takes the likeliest record elsewhere. */
export function readingWith(choices: Map<string, number>, violated: Iterable<string>): Reading {
  return { choices, chosen: new Map(), violated: new Set(violated), untried: [], others: [] };
}

/**
 * The record that a line means in the reading of this view. Lines that ask the same question get the
 * same answer; the other answers are noted as untried.
 */
export function chooseRecord(
  view: View,
  question: string,
  likeliest: Lsn,
  possible: readonly Lsn[],
): Lsn {
  const names = [...new Set([likeliest, ...possible])];
  if (names.length === 1 || view.reading?.isAbandoned) return likeliest;
  const { choices, chosen, untried } = view.reading ??= readingWith(new Map(), []);
  if (!choices.has(question)) {
    for (let i = 1; i < names.length; i++) untried.push(new Map(choices).set(question, i));
    choices.set(question, 0);
  }
  // The records to choose from may be others by the next line.
  const key = `${question} at ${plainLsn(likeliest)}`;
  if (!chosen.has(key)) chosen.set(key, names[choices.get(question)!] ?? likeliest);
  return chosen.get(key)!;
}

/** No reading can be followed: from here on, nothing about records is judged. */
export function abandonReadings(view: View): void {
  (view.reading ??= readingWith(new Map(), [])).isAbandoned = true;
}

/** Checks an event in each reading; a violation counts once every reading has had one. */
export function checkReadings<V extends object>(
  view: View,
  code: string,
  check: (view: View) => number | V,
): number | V {
  const views = [view, ...view.reading!.others];
  const findings = views.map((each) => {
    const finding = check(each);
    if (typeof finding !== "number") each.reading!.violated.add(code);
    return finding;
  });
  const violation = findings.find((finding) => typeof finding !== "number");
  if (violation === undefined) return findings[0]!;
  const isExcused = views.some(({ reading }) =>
    !reading!.violated.has(code) && !electsStaleLeader(reading!)
  );
  return isExcused ? 0 : violation;
}

/** Electing a leader that is behind one of its voters is a fault itself, so it excuses no other. */
function electsStaleLeader({ choices }: Reading): boolean {
  return [...choices].some(([question, choice]) => choice > 0 && question.startsWith("recovery "));
}
