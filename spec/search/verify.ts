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
  memoizeRule,
  type Replay,
  replay,
  simulate,
  type SimulateOptions,
  type Simulation,
  walkPath,
} from "../../checker/mod.ts";
import { print, type TraceEvent } from "../../traces/mod.ts";
import { invariantsFor } from "../catalogue/invariants.ts";
import { type FirstViolation, type Invariant, Monitor } from "../monitor/mod.ts";
import {
  type EventualGoal,
  type LivenessRequirement,
  livenessRequirements,
} from "./liveness_properties.ts";
import type { Mutant } from "../catalogue/mutant.ts";
import { headerOf, type ObservableSystem, stateFactsOf } from "./observable_system.ts";
import type { ObservableStorage } from "./refinement.ts";
import { modelProperties } from "./properties.ts";
import { storageSystemOfScope, systemOfScope } from "./scopes.ts";
import { witnessesOf } from "../catalogue/witnesses.ts";

/** What the results of all kinds of searches have in common. */
export interface ScopeRun {
  readonly scope: string;
  /** Its bounds, in one line. */
  readonly size: string;
  /** The mutant that ran in place of the correct machines, if one did. */
  readonly mutant?: Mutant;
}

export interface VerifyOptions extends Omit<ExploreOptions, "properties"> {
  /** A mutant to verify instead of the correct machines. */
  readonly mutant?: Mutant | undefined;
  /** The invariants that are checked. Default: those of the scope's profile. */
  readonly invariants?: readonly Invariant[] | undefined;
  /** False: no symmetry reduction. Default: true. */
  readonly symmetry?: boolean;
  /** Replaces the system by one that behaves the same, and measures the search. */
  readonly instrument?: (system: ObservableSystem) => ObservableSystem;
}

/** What was found, with its size. */
export interface Verification extends ScopeRun {
  /** Counts, checks, witnesses, and the violation if there is one. */
  readonly exploration: Exploration;
  /** Witnesses that the scope promises and that were not seen. */
  readonly missing: readonly string[];
  /** The counterexample as a trace. */
  readonly counterexample?: readonly TraceEvent[];
}

/** Explores a scope to the end, or to the first violation. */
export function verify(scope: string, options: VerifyOptions = {}): Verification {
  const { mutant, invariants, symmetry, instrument, ...explored } = options;
  const system = systemOfScope(scope, mutant, symmetry);
  const properties = modelProperties(
    system,
    invariants ?? invariantsFor(system),
    witnessesOf(scope),
  );
  const exploration = explore(instrument?.(system) ?? system, { ...explored, properties });
  const { violation } = exploration;
  return {
    scope,
    size: system.size,
    ...mutant && { mutant },
    exploration,
    missing: violation || !exploration.complete ? [] : missingWitnesses(scope, exploration),
    ...violation && {
      counterexample: traceOfPath(system, violation.path, violation.inTerminalState),
    },
  };
}

function missingWitnesses(scope: string, { witnesses: seen }: Exploration): string[] {
  return witnessesOf(scope).map(({ id }) => id).filter((id) => seen[id] === undefined);
}

// A path through the model, told as a trace.

/**
 * The trace of a path, header included.
 *
 * @param path Names of moves, from the first state.
 * @param inTerminalState True if the path ends in a state in which nothing but faults can happen.
 * @throws {ModelError} for a name that is no move, or a move that cannot happen there.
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

// Random walks through one scope, with every invariant and every witness.

export interface SimulateScopeOptions extends Omit<SimulateOptions, "properties"> {
  /** A mutant to walk through instead of the correct machines. */
  readonly mutant?: Mutant;
  /** The invariants that are checked. Default: those of the scope's profile. */
  readonly invariants?: readonly Invariant[];
  /** False: states that differ only by names count as different. The walks stay the same. */
  readonly symmetry?: boolean;
}

/** What was found, with its size. */
export interface SimulationResult extends ScopeRun {
  /** Counts, checks, and the violation if there is one. */
  readonly simulation: Simulation;
}

/** Walks through a scope, up to the first violation or to a limit. */
export function simulateScope(scope: string, options: SimulateScopeOptions = {}): SimulationResult {
  const { mutant, invariants, symmetry, ...walked } = options;
  const system = systemOfScope(scope, mutant, symmetry);
  const properties = modelProperties(
    system,
    invariants ?? invariantsFor(system),
    witnessesOf(scope),
  );
  return {
    scope,
    size: system.size,
    ...mutant && { mutant },
    simulation: simulate(system, { ...walked, properties }),
  };
}

// One path through the model, played by XState alone and judged as any other trace.

/** What one step shows. */
export interface PathStep {
  /** Name of the move; `end` where nothing but faults can happen any more. */
  readonly name: string;
  /** What can be seen of it. */
  readonly events: readonly TraceEvent[];
  /** The invariants that it violates, for the first time on the path. */
  readonly broken: readonly FirstViolation[];
}

/** What a path shows. */
export interface PathVerdict {
  /** The path as it was played. */
  readonly replay: Replay;
  /** Its steps, and the end if nothing but faults can change anything there. */
  readonly steps: readonly PathStep[];
  /** The first violation of each invariant, in the order of the path. */
  readonly violations: readonly FirstViolation[];
  /** How many checks the invariants passed. */
  readonly checks: number;
}

/** Plays a path and judges the trace that it leaves. */
export function verifyPath(
  system: ObservableSystem,
  path: readonly string[],
  asked: readonly Invariant[],
): PathVerdict {
  const monitor = new Monitor(asked);
  let line = 0;
  const take = (name: string, events: readonly TraceEvent[]): PathStep => {
    const before = line;
    for (const event of events) monitor.take({ event, line: ++line, text: print(event) });
    return { name, events, broken: monitor.violations.filter((found) => found.line > before) };
  };
  take("header", headerOf(system));
  const played = replay(system, path);
  const steps: PathStep[] = [];
  for (const step of played.transitions) steps.push(take(step.move.name, system.eventsOf(step)));
  if (played.impossible === undefined && played.isTerminal()) {
    steps.push(take("end", [{ kind: "end" }]));
  }
  const checks = monitor.finish().reduce((sum, verdict) => sum + verdict.checks, 0);
  return { replay: played, steps, violations: monitor.violations, checks };
}

// Liveness of one scope: what must eventually happen, judged over all fair behaviours.

export interface VerifyLivenessOptions extends LivenessBounds {
  /** A mutant to verify instead of the correct machines. */
  readonly mutant?: Mutant;
  /** Default: the requirements that name the scope, or else all. */
  readonly requirements?: readonly LivenessRequirement[];
}

/** The result for one requirement in one scope. */
export interface LivenessFinding {
  readonly requirement: LivenessRequirement;
  /** What is assumed in this scope, in one sentence. */
  readonly assumes: string;
  /** The sizes of the search, the assumptions one by one, and the verdict on each goal. */
  readonly liveness: LivenessResult;
}

/** What was found in one scope. */
export interface LivenessVerification extends ScopeRun {
  readonly findings: readonly LivenessFinding[];
}

/**
 * The requirements that name a scope, or else all. A scope with a recovery gets no such default:
 * its first writer is replaced, and need not answer any more.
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
  const { bounds } = system;
  const check = livenessChecker(system, howFar);
  return requirements.flatMap((requirement) => {
    const properties = requirement.goals(bounds).map((goal) => temporalProperty(system, goal));
    if (properties.length === 0) return [];
    const liveness = check({ properties, fairness: requirement.fairness(bounds) });
    return [{ requirement, assumes: requirement.assumes(bounds), liveness }];
  });
}

function temporalProperty(
  system: ObservableSystem,
  { of, from, goal }: EventualGoal,
): LivenessProperty {
  const factsIn = stateFactsOf(system);
  const seen = (is: EventualGoal["goal"]) => memoizeRule((state) => is(factsIn(state)) === true);
  return from === undefined
    ? eventuallyAlways(of, seen(goal))
    : leadsTo(of, seen(from), seen(goal));
}
