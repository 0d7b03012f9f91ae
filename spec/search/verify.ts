/**
 * Verification of one scope: every reachable state, every invariant, every witness.
 *
 * @module
 */
import {
  eventuallyAlways,
  type Exploration,
  explore,
  type ExploreOptions,
  leadsTo,
  type LivenessBounds,
  livenessChecker,
  type LivenessProperty,
  type LivenessResult,
  type Replay,
  replay,
  walkPath,
} from "../../model/checker/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import { invariantsFor } from "../invariants/catalogue.ts";
import {
  type Facts,
  type FirstViolation,
  type Invariant,
  Monitor,
  type Verdict,
} from "../monitor/mod.ts";
import {
  type EventualGoal,
  type LivenessRequirement,
  livenessRequirements,
} from "./liveness_requirements.ts";
import type { Mutant } from "../mutants/mutant.ts";
import { headerOf, type ObservableSystem } from "../refinement/observable_system.ts";
import type { ObservableStorage } from "../refinement/storage.ts";
import { BETWEEN_STEPS, FactHistory } from "./facts/fact_history.ts";
import { modelProperties } from "./properties.ts";
import { storageSystemOfScope, systemOfScope } from "./scopes.ts";
import { witnessesOf } from "../witnesses/catalogue.ts";
import { type Design } from "../designs/design.ts";
import { type Witness } from "../witnesses/witness.ts";

/** What the results of all kinds of searches have in common. */
export interface ScopeRun {
  readonly scope: string;
  /** The bounds of the scope, in one line. */
  readonly size: string;
  /** The mutant that was applied, if any. */
  readonly mutant?: Mutant;
}

export interface VerifyOptions extends Omit<ExploreOptions, "properties"> {
  /** A mutant to verify instead of the correct machines. */
  readonly mutant?: Mutant | undefined;
  /** A user's design to verify instead. */
  readonly design?: Design | undefined;
  /** The situations that the search must reach. Default: those of the scope. */
  readonly witnesses?: readonly Witness[];
  /** The invariants that are checked. Default: those of the scope's profile. */
  readonly invariants?: readonly Invariant[] | undefined;
  /** Whether to use symmetry reduction. Default: true, unless the design has a user's code. */
  readonly symmetry?: boolean;
}

/** The result of an exhaustive search of one scope. */
export interface Verification extends ScopeRun {
  /** Counts, checks, witnesses, and the violation if there is one. */
  readonly exploration: Exploration;
  /** The witnesses that the scope must reach, but that the search did not find. */
  readonly missing: readonly string[];
  /** The counterexample as a trace. */
  readonly counterexample?: readonly TraceEvent[];
}

/** Explores a scope to the end, or to the first violation. */
export function verify(scope: string, options: VerifyOptions = {}): Verification {
  const { mutant, design, invariants, symmetry, ...others } = options;
  const { witnesses = witnessesOf(scope), ...explored } = others;
  const system = systemOfScope(scope, design ?? mutant, symmetry);
  const properties = modelProperties(
    system,
    invariants ?? invariantsFor(system),
    witnesses,
  );
  const exploration = explore(system, { ...explored, properties });
  const { violation } = exploration;
  // The model records every event of the kinds that it declares, so it decides every invariant.
  for (const [code, why] of violation ? [] : properties.undecided) {
    throw new Error(`${code} is unknown on a step of the model: ${why}`);
  }
  return {
    scope,
    size: system.size,
    ...mutant && { mutant },
    exploration,
    missing: violation || !exploration.complete ? [] : missingWitnesses(witnesses, exploration),
    ...violation && {
      counterexample: traceOfPath(system, violation.path, violation.inTerminalState),
    },
  };
}

function missingWitnesses(sought: readonly Witness[], { witnesses: seen }: Exploration): string[] {
  return sought.map(({ id }) => id).filter((id) => seen[id] === undefined);
}

/**
 * Converts a path to a trace, including the header.
 *
 * @param path The names of the moves, from the initial state.
 * @param inTerminalState True if the path ends in a state in which only faults can happen.
 * @throws {ModelError} if a move is unknown, or is not enabled at its place in the path.
 */
export function traceOfPath(
  system: ObservableSystem,
  path: readonly string[],
  inTerminalState = false,
): TraceEvent[] {
  return [
    ...headerOf(system),
    ...walkPath(system, path).flatMap((transition) => system.eventsOf(transition)),
    ...inTerminalState ? [{ kind: "end" } as const] : [],
  ];
}

/** Asks about the facts at the end of a path. */
export function askAfter<T>(
  system: ObservableSystem,
  path: readonly string[],
  ask: (facts: Facts) => T,
): T {
  const monitor = new Monitor([]);
  for (const event of [...traceOfPath(system, path), BETWEEN_STEPS]) {
    monitor.take({ event, line: 0, text: "" });
  }
  return monitor.inspect(ask);
}

// Replaying one path with plain XState, and checking its trace with the monitor.

/** One step of a replayed path. */
export interface PathStep {
  /** The name of the move, or `end` for a final state in which only faults can happen. */
  readonly name: string;
  /** The trace events of the step. */
  readonly events: readonly TraceEvent[];
  /** The invariants that this step is the first on the path to violate. */
  readonly broken: readonly FirstViolation[];
}

/** The result of replaying and checking a path. */
export interface PathVerdict {
  /** The replay of the path. */
  readonly replay: Replay;
  /** The steps of the path, followed by `end` if only faults can happen in the last state. */
  readonly steps: readonly PathStep[];
  /** The first violation of each invariant, in the order of the path. */
  readonly violations: readonly FirstViolation[];
  /** The verdicts of the invariants that the trace does not decide. */
  readonly unknown: readonly Verdict[];
  /** The number of invariant checks that passed. */
  readonly checks: number;
  /** The number of checks that passed, by the code of their invariant. */
  readonly checksByCode: Readonly<Record<string, number>>;
}

/** Replays a path and checks the resulting trace. */
export function verifyPath(
  system: ObservableSystem,
  path: readonly string[],
  asked: readonly Invariant[],
): PathVerdict {
  const monitor = new Monitor(asked);
  let line = 0;
  const take = (name: string, events: readonly TraceEvent[]): PathStep => {
    const before = line;
    for (const event of events) {
      line++;
      monitor.take({ event, line, text: print(event) });
    }
    return { name, events, broken: monitor.violations.filter((found) => found.line > before) };
  };
  take("header", headerOf(system));
  const played = replay(system, path);
  const steps: PathStep[] = [];
  for (const step of played.transitions) steps.push(take(step.move.name, system.eventsOf(step)));
  if (played.impossible === undefined && played.isTerminal() && !system.isNeverAtRest) {
    steps.push(take("end", [{ kind: "end" }]));
  }
  const verdicts = monitor.finish();
  const unknown = verdicts.filter(({ verdict }) => verdict === "unknown");
  const checks = verdicts.reduce((sum, verdict) => sum + verdict.checks, 0);
  const checksByCode = Object.fromEntries(verdicts.map((one) => [one.invariant.code, one.checks]));
  return { replay: played, steps, violations: monitor.violations, unknown, checks, checksByCode };
}

// Liveness of one scope, checked over all fair behaviours.

export interface VerifyLivenessOptions extends LivenessBounds {
  /** A mutant to verify instead of the correct machines. */
  readonly mutant?: Mutant;
  /** The requirements to check. Default: the requirements that name the scope, or else all. */
  readonly requirements?: readonly LivenessRequirement[];
}

/** The result for one requirement in one scope. */
export interface LivenessFinding {
  readonly requirement: LivenessRequirement;
  /** The fairness assumptions in this scope, in one sentence. */
  readonly assumes: string;
  /** The size of the search, each fairness assumption, and the verdict on each goal. */
  readonly liveness: LivenessResult;
}

/** The liveness results of one scope. */
export interface LivenessVerification extends ScopeRun {
  readonly findings: readonly LivenessFinding[];
}

/**
 * The requirements that name a scope or, if none does, all requirements. The fallback does not
 * apply to a scope with a recovery, whose first writer is replaced and need not answer.
 */
function livenessRequirementsFor(
  { name, bounds }: ObservableStorage,
): readonly LivenessRequirement[] {
  const made = livenessRequirements.filter(({ scopes }) => scopes.includes(name));
  return made.length > 0 || bounds.recovery !== undefined ? made : livenessRequirements;
}

/**
 * Explores a scope without symmetry reduction, and checks each requirement under its own fairness.
 */
export function verifyLiveness(
  scope: string,
  { mutant, requirements, ...howFar }: VerifyLivenessOptions = {},
): LivenessVerification {
  const system = storageSystemOfScope(scope, mutant);
  const findings = checkLivenessOf(system, requirements ?? livenessRequirementsFor(system), howFar);
  return { scope, size: system.size, ...mutant && { mutant }, findings };
}

/** Checks each requirement that has a goal in this storage system. */
export function checkLivenessOf(
  system: ObservableStorage,
  requirements: readonly LivenessRequirement[],
  howFar: LivenessBounds = {},
): LivenessFinding[] {
  const history = new FactHistory(system);
  for (;;) {
    try {
      return livenessFindings(system, requirements, history, howFar);
    } catch (error) {
      if (!history.refine()) throw error;
    }
  }
}

function livenessFindings(
  system: ObservableStorage,
  requirements: readonly LivenessRequirement[],
  history: FactHistory,
  howFar: LivenessBounds,
): LivenessFinding[] {
  const { bounds } = system;
  const check = livenessChecker(system, { ...howFar, history });
  return requirements.flatMap((requirement) => {
    const properties = requirement.goals(bounds).map((goal) => temporalProperty(history, goal));
    if (properties.length === 0) return [];
    const liveness = check({ properties, fairness: requirement.fairness(bounds) });
    return [{ requirement, assumes: requirement.assumes(bounds), liveness }];
  });
}

function temporalProperty(
  history: FactHistory,
  { of, from, goal }: EventualGoal,
): LivenessProperty {
  const seen = (is: EventualGoal["goal"]) => history.question((facts) => is(facts) === true);
  return from === undefined
    ? eventuallyAlways(of, seen(goal))
    : leadsTo(of, seen(from), seen(goal));
}
