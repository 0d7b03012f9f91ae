/**
 * The verdict on a run, and the mechanisms that a failure counts against. `cause.ts` then decides
 * whether a violation is a known failure, and `tally.ts` adds up the runs of a scenario.
 *
 * @module
 */
import { RULE_OF_LEVEL } from "../../../spec/history/mod.ts";
import type { KnownFailure, Store } from "../api/adapter.ts";
import { isRefusal } from "../run/miss.ts";
import type { MissedStep } from "../run/operator.ts";
import { NO_OVERLAP } from "../run/overlaps.ts";
import type { Run } from "../run/run.ts";
import { isReadAfterReturn, NOT_READ } from "../run/returns.ts";
import { hasMetNoSync, NO_KNOWN_WRITER, NO_SYNC, slowdownIn } from "../run/slowdown.ts";
import { slowSync } from "../faults/of_nodes.ts";
import { type FailureKind, hasChain, kindOf } from "../schedule/known_failures.ts";
import { hasMechanism, type Mechanism, MECHANISMS, type Scenario } from "../schedule/scenario.ts";
import { isInsideOperation } from "../schedule/points.ts";
import { actionsIn, isCompound, stepText } from "../schedule/step.ts";

/** The verdict on a run. */
export interface RunVerdict {
  /** `idle` if nothing is wrong with the run, but it has none of what its scenario is about. */
  readonly verdict: "passed" | "violated" | "unknown" | "skipped" | "idle";
  /** Why a run without a violation has not passed. */
  readonly reason?: string;
}

/** Every run exercises ordered commit, so a result that belongs to no other mechanism goes there. */
function orOrderedCommit(mechanisms: readonly Mechanism[]): readonly Mechanism[] {
  return mechanisms.length > 0 ? mechanisms : ["ordered commit"];
}

/** The mechanisms that a scenario can test on a store. */
export function testable({ mechanisms }: Scenario, store: Store): readonly Mechanism[] {
  return orOrderedCommit(mechanisms.filter((one) => hasMechanism(store, one)));
}

/**
 * The mechanisms that violations of some rules count against: those that came before them. Unless
 * the run is shrunk, some of those are incidental, so only those of its scenario count.
 */
export function blamed(
  scenario: Scenario,
  run: Run,
  rules: readonly string[],
  isShrunk: boolean,
): readonly Mechanism[] {
  const suspects = rules.flatMap((rule) => run.suspects.get(rule)!);
  const needed = MECHANISMS.filter((one) => one !== "ordered commit" && suspects.includes(one));
  return orOrderedCommit(needed.filter((one) => isShrunk || scenario.mechanisms.includes(one)));
}

/** The mechanism of each operation that can be a link of a known failure's chain. */
const MECHANISM_OF: Readonly<Record<string, Mechanism>> = {
  "remove-member": "quorum writes",
  "add-member": "quorum writes",
  failover: "failover",
  mark: "backtrack",
  expire: "backtrack",
  backtrack: "backtrack",
  clone: "clones",
  delete: "clones",
};

/** The mechanisms that known failures count against: those of their chains, whatever else a run did. */
export function blamedFor(all: Iterable<KnownFailure>): readonly Mechanism[] {
  const links = [...all].flatMap(({ after }) => after).map((link) =>
    MECHANISM_OF[link.split(":")[0]!]
  );
  return orOrderedCommit(MECHANISMS.filter((one) => links.includes(one)));
}

/**
 * Decides the verdict of a run whose history has been checked. To pass, a run must violate no rule. A
 * run of a script must also take all its steps. Any other run must take the steps that the store's
 * claims promise, and one of the actions that its scenario is about.
 */
export function verdictOf(scenario: Scenario, run: Run, store: Store): RunVerdict {
  if (run.violated.length > 0) return { verdict: "violated" };
  const { script, about, needsPlainSteps } = scenario;
  const isIdle = !script && about.length > 0 && !about.some((action) => run.happened.has(action));
  const misses = run.misses.filter(({ wasPromised, kind, step }) =>
    script || wasPromised || needsPlainSteps && !isCompound(step) ||
    isIdle && kind === "unsupported" && actionsIn([step]).some((one) => about.includes(one))
  );
  const miss = misses.find(({ kind }) => kind === "unsupported") ?? misses[0];
  if (miss !== undefined) {
    if (miss.kind !== "unsupported") return unknown(missText(miss), run);
    // One of many such steps stands for all, so its text would mislead.
    return {
      verdict: "skipped",
      reason: isInsideOperation(miss.step) ? miss.reason : missText(miss),
    };
  }
  const reason = gapIn(scenario, run, store);
  if (reason !== undefined) return unknown(reason, run);
  const inability = inabilityIn(scenario, run);
  if (inability !== undefined) return { verdict: "skipped", reason: inability };
  if (!isIdle) return { verdict: "passed" };
  return { ...unknown(`no run has had any of: ${about.join(", ")}`, run), verdict: "idle" };
}

/**
 * Why a run without a link of a known failure shows nothing about the first run, if it does not.
 *
 * @param kind The kind of that known failure.
 */
export function whyNoControl(
  control: Run,
  first: Run,
  kind: FailureKind,
  { knownFailures }: Store,
): string | undefined {
  if (control.violated.length > 0) {
    const isOnlyKnownStall = control.violated.every(({ id }) => kindOf(id) === "stall") &&
      knownFailures.some((one) => one.kind === "stall" && hasChain(control.taken, one));
    return kind === "loss" && isOnlyKnownStall
      ? "a known stall has prevented its last reads"
      : undefined;
  }
  const missed = first.misses.map(({ step }) => stepText(step));
  const miss = control.misses.find((one) => isRefusal(one) && !missed.includes(stepText(one.step)));
  if (miss !== undefined) return missText(miss);
  return control.doubt ?? control.values!.invariants.find(({ id }) => id === DURABILITY)?.undecided
    ?.reason;
}

const DURABILITY = "commit-is-never-lost";

function missText({ step, reason }: MissedStep): string {
  return `"${stepText(step)}" did not happen: ${reason}`;
}

/** Adds to the reason the adapter's errors for the kinds of request that never worked. */
function unknown(reason: string, { answers }: Run): RunVerdict {
  const errors = answers.broken.filter(([, error]) => !reason.includes(`: ${error}`))
    .map(([kind, error]) => `no ${kind} request succeeded: ${error}`);
  return { verdict: "unknown", reason: [reason, ...errors].join("; ") };
}

/** Why the store cannot show what a scenario is about, if a run has found that out. */
function inabilityIn(scenario: Scenario, run: Run): string | undefined {
  const { about, needsOverlap, returningMember } = scenario;
  if (needsOverlap && !run.happened.has("overlap")) return NO_OVERLAP;
  if (about.includes(slowSync.name)) {
    if (hasMetNoSync(run.nodes)) return NO_SYNC;
    const hasStalled = slowdownIn(run.history)?.during.commits === 0;
    const isAimedAtWriter = run.plan.steps.some((step) =>
      step.do === "inject" && step.on.kind === "writer"
    );
    if (hasStalled && !isAimedAtWriter) return NO_KNOWN_WRITER;
  }
  // A trace of the protocol shows a member that no client reads.
  if (returningMember === undefined || run.protocol !== undefined) return undefined;
  const { layout, line } = run.story!;
  const isRead = (member: string) => isReadAfterReturn(run.history, member, line);
  return layout.select(returningMember).some(isRead) ? undefined : NOT_READ;
}

/** What a run lacks to be evidence for its scenario, if anything. */
function gapIn({ triggers, script }: Scenario, run: Run, store: Store): string | undefined {
  if (run.commits === 0) return "nothing was committed";
  if (run.doubt !== undefined) return run.doubt;
  if (run.protocol?.report.triggered === false) {
    return "the store's `events` have triggered no invariant";
  }
  // One failover may elect the same node again.
  const failovers = run.happened.get("failover") ?? 0;
  if (script && failovers > 1 && !run.exercised.includes("failover")) {
    return `${failovers} failovers succeeded, but the writer has never changed`;
  }
  const required = triggers === "consistency" ? RULE_OF_LEVEL[store.consistency] : triggers;
  const idle = run.values!.invariants.find(({ id, verdict }) =>
    verdict !== "holds" && (id === required || id === DURABILITY)
  );
  return idle && (idle.undecided?.reason ?? `no read triggered ${idle.id}`);
}
