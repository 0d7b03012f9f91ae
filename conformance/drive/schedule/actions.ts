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
  /** False for an operation, and for a combination of operations such as an overlap. */
  readonly isFault: boolean;
}

const fault = (name: string, title: string, group: string) => ({
  name,
  title,
  group,
  isFault: true,
});
const operation = (name: string, title: string, group: string) => ({
  name,
  title,
  group,
  isFault: false,
});

/** All actions, in the order of the report. A story is in the group of its last action here. */
export const ACTIONS: readonly Action[] = [
  operation("maintain", "maintenance", "maintenance"),
  ...FAULTS.map(({ name, title, group }) => fault(name, title, group)),
  fault("load", "crash state", "crash-states"),
  ...REQUEST_FAULTS.map(({ name }) => fault(name, "fault of a request", "requests")),
  ...CALL_FAULTS.map(({ name }) => fault(name, "failed call", "failed-calls")),
  fault("at-message", "fault at a message", "late-messages"),
  operation("overlap", "overlap", "overlaps"),
  operation("use", "stale connection", "stale-connections"),
  operation("remove-member", "change of members", "members"),
  operation("add-member", "change of members", "members"),
  operation("interrupt", "interrupted operation", "interruptions"),
  operation("outgrow-log", "outgrown log", "catch-up"),
  operation("resume-readers", "resumed reader", "feeds"),
  operation("restore", "restore to a time", "archives"),
  operation("stop-archiver", "stopped archiver", "archives"),
  operation("hide-object", "missing object", "archives"),
  operation("begin", "open transaction", "held-transactions"),
  operation("prepare", "prepared transaction", "held-transactions"),
];

/** What a run counts besides its actions: each change of the writer, and each mark that it restores at its end. */
export const NEW_WRITER = "new-writer";
export const RESTORED_MARK = "restored-mark";

/** A run also counts each restore that a gap excuses, and that a resumed reader has got a commit. */
export const REFUSED_RESTORE = "refused-restore";
export const DELIVERY_AFTER_RESUME = "delivery after a resume";

/** The groups of some actions, in the order of {@link ACTIONS}. */
export function groupsOf(actions: readonly string[]): string[] {
  return ACTIONS.filter(({ name }) => actions.includes(name)).map(({ group }) => group);
}

/** The requests that only one mechanism or group makes, by the word that selects it. */
const OF_MECHANISM: Readonly<Record<string, readonly string[]>> = {
  backtrack: ["backtrack"],
  clones: ["clone", "delete"],
  feeds: ["changes"],
  requests: ["intercept"],
  "late-messages": ["intercept-message"],
};

/** The actions that have no request of their own, and so are not capabilities. */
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
