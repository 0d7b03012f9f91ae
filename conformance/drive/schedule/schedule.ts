/**
 * Schedules: what an operator does while clients run. A step is a verb and its words, so that a
 * schedule can be read, shortened and replayed. `docs/drive.md` explains the steps.
 *
 * @module
 */
import type { Store } from "../store/connection.ts";
import { type Fault, FAULTS, type Hazard, HAZARDS, isFault } from "./faults.ts";
import { Layout, NODE_SET, TOLERANCES } from "./node_sets.ts";

/** Steps such as `commit 10`, `crash az1` and `clone v1 v2`. */
export type Schedule = readonly string[];

const SET = `(writer|losable\\d|all-but-losable\\d|${NODE_SET.source.slice(1, -1)})`;

const STEP = new RegExp(`^(${
  [
    "(commit|wait|clients) \\d+",
    `(${Object.keys(FAULTS).join("|")}|heal|remove-member|add-member) ${SET}`,
    "failover",
    "cross-reads",
    "full-load",
    "(mark|backtrack) v\\d+ m\\d+",
    "clone v\\d+ v\\d+( m\\d+)?",
    "(delete|idle) v\\d+",
    "maintain v\\d+ [a-z0-9-]+",
    "use (c1|c2|any)",
  ].join("|")
})$`);

/** The steps that only the clients take, and that every store therefore supports. */
const WORKLOAD_VERBS = ["commit", "wait", "clients", "cross-reads", "full-load", "idle"];

/** Is this a step of a schedule? */
export function isStep(step: unknown): step is string {
  return typeof step === "string" && STEP.test(step);
}

/**
 * Replaces `losable2` by `node2`, `az2` or `az2+1`: as many disks as the store claims it can lose.
 */
export function withLosableSets(step: string, { tolerates: { wiped } }: Store): string {
  return step.replace(
    /losable(\d)/,
    wiped === "az" ? "az$1" : wiped === "az+1" ? "az$1+1" : "node$1",
  );
}

/** Replaces the maintenance `all` by each of a store's operations, and `next` by one after another. */
export function withNamedMaintenance(steps: Schedule, { maintenance }: Store): Schedule {
  let turns = 0;
  return steps.flatMap((step) => {
    const [verb, volume, name] = step.split(" ");
    if (verb !== "maintain" || maintenance.length === 0) return step;
    if (name === "all") return maintenance.map((one) => `maintain ${volume} ${one}`);
    if (name !== "next") return step;
    turns++;
    return `maintain ${volume} ${maintenance[(turns - 1) % maintenance.length]}`;
  });
}

/** Why a store cannot have a fault or take an action at all, if it cannot. */
export function whyUnavailable(verb: string, store: Store): string | undefined {
  // A failed sync loses unsynced writes as a power cut does, and only a store that syncs can notice.
  if (["cut-power", "fail-sync"].includes(verb) && !store.survivesPowerCuts) {
    return "the store does not claim to survive power cuts";
  }
  if (verb === "use") return store.connections ? undefined : "the adapter has no connections";
  const request = isFault(verb) ? FAULTS[verb].request : verb;
  if (!store.capabilities.includes(request)) {
    return store.unavailable[request] ?? `the adapter has no ${request}`;
  }
  // A node is wiped before it is added again.
  if (verb === "remove-member") return whyUnavailable("wipe", store);
  return verb === "bridge" && store.nodes.length < 3 ? "the store has too few nodes" : undefined;
}

/** Why a store cannot take a step, if it cannot. */
export function whyUnsupported(step: string, store: Store): string | undefined {
  const [verb = "", set = "", name = ""] = withLosableSets(step, store).split(" ");
  const { nodes, tolerates } = store;
  if (WORKLOAD_VERBS.includes(verb) || step === "heal all") return undefined;
  const unavailable = verb === "heal" ? undefined : whyUnavailable(verb, store);
  if (unavailable !== undefined) return unavailable;
  if (verb === "maintain" && !["all", "next", ...store.maintenance].includes(name)) {
    return `the store has no maintenance ${name}`;
  }
  if (set === "writer") return whyUnavailable(set, store);
  if (!NODE_SET.test(set)) return undefined;
  if (step.includes("losable") && tolerates.wiped === TOLERANCES[0]) {
    return "the store does not claim to survive a wiped disk";
  }
  const layout = new Layout(nodes);
  if (layout.select(set).length === 0) return "the store has too few nodes";
  const losesData = verb === "remove-member" || isFault(verb) && FAULTS[verb].effect === "data";
  if (!losesData || layout.isWithin(layout.select(set), tolerates.wiped)) return undefined;
  return `the store does not claim to survive "${set.replace(/(?<=[a-z])\d+/, "")}" wiped`;
}

/**
 * The volumes that the `later` steps may backtrack or delete while a node is still out of service
 * because of `first`. Only `heal all` and `add-member all` certainly bring a node back.
 */
export function discardedDuring(first: string, later: Schedule): string[] {
  const volumes: string[] = [];
  const remedies = new Set<string>();
  for (const step of [first, ...later]) {
    const [verb = "", volume = ""] = step.split(" ");
    if (isFault(verb)) remedies.add("heal all");
    // A node that has a fault can also be removed, and then stays out when the fault ends.
    if (verb === "remove-member") remedies.add("add-member all");
    remedies.delete(step);
    if (remedies.size === 0) break;
    if (verb === "backtrack" || verb === "delete") volumes.push(volume);
  }
  return volumes;
}

/** The hazards of a schedule, each once. */
export function hazardsIn(steps: Schedule): Hazard[] {
  const verbs = new Set(steps.map((step) => step.split(" ")[0]!));
  return [...verbs].filter((verb): verb is Hazard => Object.hasOwn(HAZARDS, verb));
}

/** The faults of a schedule, each once. */
export function faultsIn(steps: Schedule): Fault[] {
  return hazardsIn(steps).filter(isFault);
}
