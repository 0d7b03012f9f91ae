/**
 * Chooses among the system calls of a watched step, so that a small sample has some of each kind.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import type { CallPoint, FileCall, Store } from "../api/adapter.ts";
import type { Plan } from "./plan.ts";
import { isCompound, type Schedule, type Step, type Watch } from "./step.ts";
import { GATE, lackFor } from "./support.ts";

/** How many of the first calls of a kind on a file are tried, besides the last. */
const FIRST_OF_LIKE = 4;

/** Why a step cannot be watched on this machine, if it cannot. That fails no suite. */
export function whyNoWatch(store: Store): string | undefined {
  const lack = lackFor(GATE, store);
  return lack && `this machine cannot intercept system calls: it ${lack}`;
}

/** Of the calls with one name and path: the first, the last, and then the second to the fourth. */
export function samplesOfLike(calls: readonly FileCall[]): CallPoint[][] {
  return [...Map.groupBy(calls, ({ name, path }) => `${name} ${path}`).values()].map((like) =>
    [...new Set([like[0]!, like.at(-1)!, ...like.slice(1, FIRST_OF_LIKE)])]
      .map(({ name, path, number }) => ({ name, path, number }))
  );
}

/** The first item of each list, then the second of each, and so on. */
export function inTurns<Item>(lists: readonly (readonly Item[])[]): Item[] {
  const numbered = lists.flatMap((list) => list.map((item, turn) => ({ item, turn })));
  return numbered.sort((a, b) => a.turn - b.turn).map(({ item }) => item);
}

/** Begins a list at a place that the seed decides, so that a limit leaves out other items each time. */
export function rotated<Item>(items: readonly Item[], seed: number): Item[] {
  const first = new Random(seed).next() % Math.max(1, items.length);
  return [...items.slice(first), ...items.slice(0, first)];
}

/** The steps of a plan before its `watch`, and that step. */
export function splitAtWatch({ steps }: Plan): { before: Schedule; watch: Watch } {
  const index = steps.findIndex((step) => step.do === "watch");
  return { before: steps.slice(0, index), watch: steps[index] as Watch };
}

/** Some of all plans. Each says how many have run when it has. */
export function sampleOf(all: readonly Plan[], limit: number, subject: string): Plan[] {
  return all.slice(0, limit).map((plan, i) => (
    { ...plan, position: `${i + 1} of ${all.length} ${subject}` }
  ));
}

/**
 * Does a new part of a schedule begin before an index? The runs of a batch take their schedules part by
 * part, and a kill or an overlap is a part of its own.
 */
export function beginsPart(steps: Schedule, index: number): boolean {
  return [steps[index - 1], steps[index]].some((step) =>
    step?.do === "inject" || step?.do === "overlap"
  );
}

/** Does a step happen inside an operation, at a system call or beside another operation? */
export function isInsideOperation(step: Step): boolean {
  return isCompound(step) && step.do !== "interrupt" && step.do !== "intercept";
}
