/**
 * The actions that reports count and that options select: the faults, and the operations that must
 * do no harm.
 *
 * @module
 */
import { FAULTS, requestOf } from "../faults/of_nodes.ts";
import { CALL_FAULTS } from "../faults/of_calls.ts";
import { REQUEST_FAULTS } from "../faults/of_requests.ts";
import type { Store } from "../api/adapter.ts";

/** A fault, or an operation that must do no harm. */
export interface Action {
  /** The name that `actionOf` gives to its steps. */
  readonly name: string;
  /** The name in reports. Actions with the same title are counted together. */
  readonly title: string;
  /** The word that selects the action's scenarios. */
  readonly group: string;
}

/** All actions, in the order of the report. A scenario is in the group of its last action here. */
export const ACTIONS: readonly Action[] = [
  { name: "maintain", title: "maintenance", group: "maintenance" },
  ...FAULTS,
  { name: "load", title: "crash state", group: "crash-states" },
  ...REQUEST_FAULTS.map(({ name }) => ({ name, title: "fault of a request", group: "requests" })),
  ...CALL_FAULTS.map(({ name }) => ({ name, title: "failed call", group: "failed-calls" })),
  { name: "overlap", title: "overlap", group: "overlaps" },
  { name: "use", title: "stale connection", group: "stale-connections" },
  { name: "remove-member", title: "change of members", group: "members" },
  { name: "add-member", title: "change of members", group: "members" },
  { name: "interrupt", title: "interrupted operation", group: "interruptions" },
  { name: "outgrow-log", title: "outgrown log", group: "catch-up" },
];

/** The requests that only one mechanism or group makes, by the word that selects it. */
const OF_MECHANISM: Readonly<Record<string, readonly string[]>> = {
  backtrack: ["backtrack"],
  clones: ["clone", "delete"],
  requests: ["intercept"],
};

/** The actions that are no requests of their own, and so no capabilities. */
const WITHOUT_REQUEST = [...CALL_FAULTS.map(({ name }) => name), "overlap", "outgrow-log"];

/** A store that does not declare the actions of some groups, so that no schedule has them. */
export function withoutGroups(store: Store, groups: readonly string[], reason: string): Store {
  const names = ACTIONS.filter(({ group }) => groups.includes(group)).map(({ name }) => name);
  const requests = FAULTS.filter(({ group }) => groups.includes(group)).map(requestOf);
  const operations = groups.flatMap((group) => OF_MECHANISM[group] ?? []);
  const withheld = [...names, ...requests, ...operations].filter((name) =>
    store.capabilities.includes(name) || WITHOUT_REQUEST.includes(name)
  );
  const reasons = Object.fromEntries(withheld.map((name) => [name, reason]));
  return {
    ...store,
    connections: store.connections && !names.includes("use"),
    capabilities: store.capabilities.filter((name) => !withheld.includes(name)),
    unavailable: { ...store.unavailable, ...reasons },
  };
}
