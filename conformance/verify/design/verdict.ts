/**
 * Decides the verdict on a design from the results of its searches and its swarm. "Holds" needs
 * evidence: every required scope is complete and has reached what it is for, and every replaced rule
 * has made a difference in such a scope.
 *
 * @module
 */
import type { Counterexample } from "../../../model/checker/mod.ts";
import type { Invariant } from "../../../spec/mod.ts";
import { STALLED } from "../../../spec/simulation/mod.ts";
import { type DefinedDesign, parseGrown } from "../../../spec/verification.ts";
import { formatCount } from "../../cli/terminal.ts";
import type { TriedSeed } from "../search/seeds.ts";
import type { ScopeViolation, SearchedScope, SimulatedSeeds } from "./jobs.ts";

/** The name of the swarm's line. */
export const SWARM = "swarm";

/** The result for one mechanism, or of the swarm. */
export interface MechanismResult {
  readonly mechanism: string;
  readonly verdict: "holds" | "violated" | "incomplete" | "not affected";
  /** The states of all scopes that were searched, or the steps of the swarm. */
  readonly states: number;
  /** The largest scopes that are complete and have reached what they are for. */
  readonly bounds: readonly string[];
  /** The number of runs of the swarm. */
  readonly runs?: number;
  /** Why the verdict is `incomplete`. */
  readonly reason?: string;
  /** One counterexample of each violated invariant, those of durability first. */
  readonly violations: readonly ScopeViolation[];
}

/** The result for a whole design. */
export interface DesignResult {
  readonly verdict: "holds" | "violated" | "unknown";
  readonly mechanisms: readonly MechanismResult[];
  /** The rules of the proof that some step has broken. Undefined if it covers none of the scopes. */
  readonly brokenAssumptions: readonly string[] | undefined;
  /** The replaced rules that have made no difference, and the added invariants that were never triggered. */
  readonly unchecked: readonly string[];
  /** True if only some mechanisms were asked for. */
  readonly isPartial: boolean;
  /** The counterexample to show. */
  readonly violation?: ScopeViolation | undefined;
  /** The first run of the swarm that has failed or stalled. */
  readonly failedRun?: TriedSeed | undefined;
}

/** The searches of one mechanism. */
export interface Line {
  readonly mechanism: string;
  /** The scopes without which the mechanism does not hold. */
  readonly required: string[];
  /** The latest search of each scope. */
  readonly searched: Map<string, SearchedScope>;
}

/** Is the invariant a promise of durability to clients, and not a rule that serves such a promise? */
const isPromise = ({ property }: Counterexample) => /^D\d/.test(property);

/** Sorts broken promises before broken rules, and short paths before long ones. */
const byImportance = (a: Counterexample, b: Counterexample) =>
  Number(isPromise(b)) - Number(isPromise(a)) || a.path.length - b.path.length;

/** Is a search complete, and has it reached what its scope is for? */
export const isEvidence = ({ isComplete, gap }: SearchedScope): boolean =>
  isComplete && gap === undefined;

/** Combines the results. `swarm` is undefined if no swarm has run. */
export function verdictOnDesign(
  design: DefinedDesign,
  own: readonly Invariant[],
  lines: readonly Line[],
  swarm: readonly SimulatedSeeds[] | undefined,
): Omit<DesignResult, "isPartial"> {
  const searched = lines.flatMap((line) => [...line.searched.values()]);
  const evidence = searched.filter(isEvidence);
  const mechanisms = [
    ...lines.map((line) => verdictOnLine(design, own, line)),
    ...swarm ? [verdictOnSwarm(swarm)] : [],
  ];
  const unchecked = [
    ...design.replaces.filter((rule) => !evidence.some(({ differing }) => differing.has(rule))),
    ...own.filter(({ code }) => !evidence.some(({ triggered }) => triggered.includes(code)))
      .map(({ id }) => id),
  ];
  const assumptions = searched.flatMap(({ brokenAssumptions: broken }) => broken ? [broken] : []);
  const has = (wanted: string) => mechanisms.some(({ verdict }) => verdict === wanted);
  const isAffected = mechanisms.some(({ verdict, runs }) => verdict === "holds" && !runs);
  const isConclusive = isAffected && !has("incomplete") && unchecked.length === 0;
  return {
    verdict: has("violated") ? "violated" : isConclusive ? "holds" : "unknown",
    mechanisms,
    brokenAssumptions: assumptions.length > 0 ? [...new Set(assumptions.flat())] : undefined,
    unchecked,
    violation: mechanisms.flatMap(({ violations }) => violations).sort(byImportance)[0],
    failedRun: failedRunOf(swarm ?? []),
  };
}

function verdictOnLine(
  { shape }: DefinedDesign,
  own: readonly Invariant[],
  { mechanism, required, searched }: Line,
): MechanismResult {
  const all = [...searched.values()];
  const evidence = all.filter(isEvidence);
  const found = all.flatMap(({ violations }) => violations).sort(byImportance);
  const violations = [...Map.groupBy(found, ({ property }) => property).values()]
    .map(([first]) => first!);
  const states = all.reduce((sum, one) => sum + one.states, 0);
  const bounds = largestOf(evidence.map(({ scope }) => scope));
  const result = { mechanism, states, bounds, violations };
  if (violations.length > 0) return { ...result, verdict: "violated" };
  const [reason] = required.flatMap((scope) => shortcomingOf(searched.get(scope)!) ?? []);
  if (reason) return { ...result, verdict: "incomplete", reason };
  const isAffected = ({ differing, triggered }: SearchedScope) =>
    shape !== undefined || differing.size > 0 || own.some(({ code }) => triggered.includes(code));
  if (!evidence.some(isAffected)) return { ...result, verdict: "not affected" };
  return evidence.some(({ triggered }) => triggered.length > 0)
    ? { ...result, verdict: "holds" }
    : { ...result, verdict: "incomplete", reason: "no invariant was triggered" };
}

function shortcomingOf({ scope, states, isComplete, gap }: SearchedScope): string | undefined {
  return isComplete
    ? gap
    : `stopped after ${formatCount(states)} states of ${scope} (--max-states)`;
}

/** Leaves out each scope that has grown into another of the list. */
function largestOf(scopes: readonly string[]): string[] {
  const isWithin = (scope: string, other: string) => {
    const [small, large] = [parseGrown(scope), parseGrown(other)];
    if (scope === other || !small || small.mechanism !== large?.mechanism) return false;
    const count = (added: readonly string[], name: string) =>
      added.filter((one) => one === name).length;
    return small.added.every((name) => count(small.added, name) <= count(large.added, name));
  };
  return scopes.filter((scope) => !scopes.some((other) => isWithin(scope, other))).sort();
}

const isStall = ({ outcome }: TriedSeed) => outcome.failure!.property === STALLED;

/** A stall is shown only if no run has violated anything. */
function failedRunOf(swarm: readonly SimulatedSeeds[]): TriedSeed | undefined {
  const failed = swarm.flatMap((one) => one.failed ?? []);
  return failed.find((one) => !isStall(one)) ?? failed[0];
}

function verdictOnSwarm(swarm: readonly SimulatedSeeds[]): MechanismResult {
  const sum = (count: "runs" | "steps") => swarm.reduce((total, one) => total + one[count], 0);
  const sizes = { states: sum("steps"), runs: sum("runs") };
  const result = { mechanism: SWARM, ...sizes, bounds: [], violations: [] };
  const failed = failedRunOf(swarm);
  if (failed === undefined) return { ...result, verdict: "holds" };
  const { property, why } = failed.outcome.failure!;
  // A stall loses nothing, but the checks that follow it are not made.
  return isStall(failed)
    ? { ...result, verdict: "incomplete", reason: `seed ${failed.seed} stalls: ${why}` }
    : { ...result, verdict: "violated", reason: `${property} with seed ${failed.seed}` };
}
