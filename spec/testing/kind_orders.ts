/**
 * A second opinion on "violated in every order": a random search for an order that keeps an invariant.
 * It shares with the judge only which orders the clocks allow.
 *
 * @module
 */
import { locate, recorderOf } from "../../traces/mod.ts";
import type { Invariant } from "../invariant.ts";
import { AllowedOrders, type TimedLine } from "../reordering/allowed_orders.ts";
import { TraceChecker } from "../trace_checker.ts";
import type { Dice } from "./simulators/run.ts";

/** What the lines that are preferred in one try have in common. */
const GROUPINGS: readonly ((line: TimedLine) => unknown)[] = [
  (line) => line,
  ({ event }) => event.kind,
  ({ node }) => node,
];

/**
 * Is an order found in which the invariant is neither violated nor in doubt? Each try puts off the
 * lines that would violate it. The lines without a time must be the header and `end`.
 */
export function findsKindOrder(
  trace: string,
  invariant: Invariant,
  dice: Dice,
  tries = 12,
): boolean {
  const events = locate(trace).map(({ event }) => event);
  const fixed = events.filter(({ t }) => t === undefined);
  const [error] = fixed.flatMap((event) => event.kind === "trace" ? Number(event.error) : []);
  const timed = events.filter(({ t }) => t !== undefined)
    .map((event) => ({ event, node: recorderOf(event), time: Number(event.t) }));
  const orders = new AllowedOrders(timed, error!);
  return Array.from({ length: tries }).some((_, nth) => {
    const checker = new TraceChecker([invariant]);
    const ranks = new Map<unknown, number>();
    const rankOf = (line: TimedLine) =>
      ranks.getOrInsertComputed(GROUPINGS[nth % GROUPINGS.length]!(line), () => dice.fraction());
    const choose = (next: readonly (typeof timed)[number][]) => {
      const ranked = next.toSorted((one, other) => rankOf(one) - rankOf(other));
      return ranked.find(({ event }) => !checker.wouldViolate(event)) ?? ranked[0]!;
    };
    for (const event of fixed) if (event.kind !== "end") checker.take(event, 0);
    for (const { event } of orders.chosen(choose)) checker.take(event, 0);
    for (const event of fixed) if (event.kind === "end") checker.take(event, 0);
    return checker.violations.length + checker.doubts.size === 0;
  });
}
