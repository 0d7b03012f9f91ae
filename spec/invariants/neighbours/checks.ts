/**
 * Helpers for writing the invariants of the neighbouring designs.
 *
 * @module
 */
import type { EventKind, EventOf, TraceEvent } from "../../../traces/mod.ts";
import { type EventChecks, type Facts, type Finding, given, Unknown } from "../../monitor/mod.ts";
import type { Neighbours } from "../../monitor/facts/neighbour_state.ts";

type StateChecks = {
  readonly [K in EventKind]?: (neighbours: Neighbours, event: EventOf<K>) => Finding;
};

/**
 * Builds checks that receive the `Neighbours` state. Their result is unknown if the trace may omit
 * events of one of `kinds`.
 */
export function onState(kinds: readonly EventKind[], checks: StateChecks): EventChecks {
  return Object.fromEntries(
    Object.entries(checks).map(([kind, check]) => [
      kind,
      ({ neighbours }: Facts, event: TraceEvent) =>
        given(neighbours.dependingOn(kinds), (state) => check(state, event as never)),
    ]),
  );
}

/** Returns unknown if a second node has committed, since a reader may have seen either log. */
export function secondLog({ rival }: Pick<Neighbours, "rival">): Unknown | undefined {
  if (rival === undefined) return undefined;
  return new Unknown(`${rival} commits in a log of its own: record its \`takeover\``);
}
