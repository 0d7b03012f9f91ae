/**
 * What a run must have to be evidence for its scenario. A run that violates no rule passes only if it
 * lacks nothing.
 *
 * @module
 */
import { RULE_OF_LEVEL, type RuleName } from "../../../spec/history/mod.ts";
import type { Store } from "../api/adapter.ts";
import { type MissedStep, missText, REJECTED_BESIDE } from "./miss.ts";
import type { NumberedSet } from "./node_sets.ts";
import { isCompound, isInjection, type Schedule } from "./step.ts";

/** What has happened in a checked run. */
export interface RunFacts {
  readonly store: Store;
  /** The steps that the run has tried to take. */
  readonly steps: Schedule;
  /** How many transactions with a write were acknowledged. */
  readonly commits: number;
  /** The steps that did not happen. */
  readonly misses: readonly MissedStep[];
  /** How often each fault and each operation has happened. */
  readonly happened: ReadonlyMap<string, number>;
  /** Why the run shows nothing about durability, such as that nothing was committed. */
  readonly doubt: string | undefined;
  /** True if the action of some step `during` has come inside its operation. */
  readonly hasActedInside: boolean;
  /** True if more than one node has been the writer. */
  readonly hasNewWriter: boolean;
  /** Why a rule was not seen to hold, or undefined if it held. */
  whyNotHeld(rule: RuleName): string | undefined;
  /** Has one of some members shown its data since it returned? */
  isReadAfterReturn(members: NumberedSet): boolean;
  /** False if the testbed says that it has delayed no sync. */
  readonly mayHaveDelayedSyncs: boolean;
  /** The number of commits while a node had slow syncs, if a node had. */
  readonly commitsBesideSlowNode: number | undefined;
}

/** What keeps a run from passing. */
export interface Lack {
  /**
   * - `unknown`: the run should have shown more. It is tried again, and can leave its scenario unknown.
   * - `skipped`: the store cannot show what the run is about.
   * - `idle`: the run drew none of the steps that its scenario is about. Another run must draw some.
   */
  readonly verdict: "unknown" | "skipped" | "idle";
  readonly reason: string;
}

/** Says what a run lacks, if anything. */
export type Need = (run: RunFacts) => Lack | undefined;

const unknown = (reason: string): Lack => ({ verdict: "unknown", reason });
const skipped = (reason: string): Lack => ({ verdict: "skipped", reason });

/** Needs each of some things, and that a run commits and shows that no commit is lost. */
function needingAll(first: Need, ...others: readonly Need[]): Need {
  const certainty: Need = ({ doubt }) => doubt === undefined ? undefined : unknown(doubt);
  const all = [first, certainty, triggering("commit-is-never-lost"), ...others];
  return (run) => all.values().map((need) => need(run)).find(Boolean);
}

/** Needs the steps to have happened that `isNeeded` selects. */
function taking(isNeeded: (miss: MissedStep, run: RunFacts) => boolean): Need {
  return (run) => {
    const misses = run.misses.filter((miss) => isNeeded(miss, run));
    const undeclared = misses.find(({ kind }) => kind === "unsupported");
    // Many `during` steps of a sweep miss for the same reason, so naming one step would mislead.
    if (undeclared && isCompound(undeclared.step)) return skipped(undeclared.reason);
    if (undeclared) return skipped(missText(undeclared));
    return misses[0] && unknown(missText(misses[0]));
  };
}

/**
 * The function `lacks` of a scenario with a fixed schedule. Every run must take the steps that the
 * store's declarations promise.
 *
 * @param isNeeded Selects the further steps that must happen.
 */
export function needing(
  isNeeded: (miss: MissedStep, run: RunFacts) => boolean = () => false,
  ...others: readonly Need[]
): Need {
  return needingAll(taking((miss, run) => miss.wasPromised || isNeeded(miss, run)), ...others);
}

/** Needs one of some actions to have happened, if there are any. */
function oneOf(actions: readonly string[]): Need {
  const idle: Lack = { verdict: "idle", reason: `no run had any of: ${actions.join(", ")}` };
  return ({ happened }) =>
    actions.length === 0 || actions.some((action) => happened.has(action)) ? undefined : idle;
}

/** Is a missed step one of some actions, none of which has happened in its run? */
function explainsIdleness(actions: readonly string[], miss: MissedStep, run: RunFacts): boolean {
  return miss.actions.some((one) => actions.includes(one)) && oneOf(actions)(run) !== undefined;
}

/** A drawn run needs a commit for each so many faults, and this share of its faults must happen. */
const ENOUGH = { faultsPerCommit: 4, shareOfFaults: 0.5 };

const enoughFaultsAndCommits: Need = ({ steps, misses, commits }) => {
  const missed = misses.filter(({ step }) => isInjection(step));
  const drawn = steps.filter(isInjection).length;
  const happened = drawn - missed.length;
  if (happened < ENOUGH.shareOfFaults * drawn) {
    return unknown(`only ${happened} of ${drawn} drawn faults happened; ${missText(missed[0]!)}`);
  }
  if (commits * ENOUGH.faultsPerCommit >= happened) return undefined;
  return unknown(`the store committed too little to be tested: ${commits} in ${happened} faults`);
};

/** Has a healthy store rejected a step, and taken no other step of its verb? */
function neverWorks({ step: { do: verb }, wasPromised }: MissedStep, { steps, misses }: RunFacts) {
  const missed = misses.filter(({ step }) => step.do === verb).length;
  return wasPromised && missed >= steps.filter((step) => step.do === verb).length;
}

/**
 * The function `lacks` of a scenario with drawn schedules. Any one step may be rejected, or may no longer
 * apply. But enough faults and commits must happen, and each verb must work on a healthy store.
 *
 * @param actions The faults or operations of which one must happen, if the scenario is about some.
 */
export function needingEnough(actions: readonly string[], ...others: readonly Need[]): Need {
  const isNeeded = (miss: MissedStep, run: RunFacts) =>
    miss.kind !== "impossible" && explainsIdleness(actions, miss, run) || neverWorks(miss, run);
  return needingAll(taking(isNeeded), enoughFaultsAndCommits, ...others, oneOf(actions));
}

/** The function `lacks` of a scenario whose runs must take all their steps. */
export function needingEveryStep(...others: readonly Need[]): Need {
  // A story that takes each maintenance in turn can do without those that must wait.
  const isNeeded = ({ step, reason }: MissedStep) =>
    step.do !== "maintain" || !reason.startsWith(REJECTED_BESIDE);
  return needing(isNeeded, newWriterAfterFailovers, ...others);
}

/** The function `lacks` of a scenario whose runs must have one of some faults or operations. */
export function needingOneOf(actions: readonly string[]): Need {
  const isNeeded = (miss: MissedStep, run: RunFacts) =>
    miss.kind === "unsupported" && explainsIdleness(actions, miss, run);
  return needing(isNeeded, oneOf(actions));
}

/** One failover may elect the same node again, so the writer must change only after several. */
const newWriterAfterFailovers: Need = ({ happened, hasNewWriter }) => {
  const failovers = happened.get("failover") ?? 0;
  if (failovers <= 1 || hasNewWriter) return undefined;
  return unknown(`${failovers} failovers succeeded, but the writer has never changed`);
};

/** Needs a rule to be triggered and to hold. `consistency` stands for the rule of the store's level. */
export function triggering(rule: RuleName | "consistency"): Need {
  return ({ store, whyNotHeld }) => {
    const reason = whyNotHeld(rule === "consistency" ? RULE_OF_LEVEL[store.consistency] : rule);
    return reason === undefined ? undefined : unknown(reason);
  };
}

/** Needs an action to have happened. */
export function happening(action: string): Need {
  return ({ happened }) => happened.has(action) ? undefined : unknown(`no ${action} has succeeded`);
}

/** Why a run has tested no overlap. */
export const NO_OVERLAP = "nothing overlapped: the store's calls ran one at a time";

/** Why a run has tested no fault inside an operation. */
export const TOO_LATE = "the operation had ended before the fault came";

/** Needs an operation to have overlapped a transaction or another operation. */
export const anOverlap: Need = ({ happened }) =>
  happened.has("overlap") ? undefined : skipped(NO_OVERLAP);

/** Why a run shows nothing of a member that has returned. */
export const NOT_READ =
  "no read has come from the member that returned; that needs `replicas`, or a `failover` that " +
  "promotes `to`, and replies that name their `node`";

/** Needs one of some members to answer a read after its return. */
export function readAfterReturn(members: NumberedSet): Need {
  return (run) => run.isReadAfterReturn(members) ? undefined : skipped(NOT_READ);
}

/** Why a run has tested no slow disk. */
export const NO_SYNC =
  "the slow node made no sync that can be delayed: fsync, fdatasync, or a write with O_SYNC or O_DSYNC";

/** Needs a slow node to have called a sync. */
export const aDelayedSync: Need = (run) => run.mayHaveDelayedSyncs ? undefined : skipped(NO_SYNC);

/** Why a stall beside a slow node is neither a failure nor a pass. */
export const NO_KNOWN_WRITER =
  "the commits have stalled, and `writer` has not shown that the writer is another node";

/** Needs commits while a node is slow. A stall is a violation only if that node is not the writer. */
export const commitsBesideSlowNode: Need = (run) =>
  run.commitsBesideSlowNode === 0 ? skipped(NO_KNOWN_WRITER) : undefined;
