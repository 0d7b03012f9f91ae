/**
 * The jobs of which the check of a design consists: the search of one scope, or a part of the swarm.
 *
 * @module
 */
import { type Counterexample, explore, SymmetryError } from "../../../model/checker/mod.ts";
import { invariants as allOfStorage } from "../../../spec/mod.ts";
import { tieOfScope } from "../../../spec/proof/mod.ts";
import {
  type DefinedDesign,
  goalsOf,
  keptBy,
  RuleEvidence,
  STATES_FOR_THE_PROOF,
  type VerifyOptions,
} from "../../../spec/verification.ts";
import { blamingDesign } from "../../check/design_file.ts";
import type { Show } from "../../cli/threads.ts";
import { selectBuiltIn, verifyWithOwn } from "../search/own_invariants.ts";
import { searchProgress } from "../search/progress.ts";
import { type TriedSeed, trySeed } from "../search/seeds.ts";
import type { JobSubject, ModelTask } from "../search/threads.ts";

/** The search of one scope. */
export interface ScopeJob {
  readonly scope: string;
  readonly maxStates: number;
  /** Default: the search is exhaustive, whatever it takes. */
  readonly limits?: Pick<VerifyOptions, "maxWork" | "beam">;
  /** Whether the first states are also checked against the rules of the proof. */
  readonly withProof?: boolean;
}

/** Some runs of the swarm. */
export interface SwarmJob {
  readonly seeds: readonly number[];
}

/** A shortest path of a scope to the violation of an invariant. */
export interface ScopeViolation extends Counterexample {
  readonly scope: string;
}

/** What the search of one scope has found. */
export interface SearchedScope {
  readonly scope: string;
  readonly states: number;
  readonly work: number;
  readonly isComplete: boolean;
  /** Why a complete search without a violation shows nothing, if that is so. */
  readonly gap: string | undefined;
  readonly violations: readonly ScopeViolation[];
  /** The replaced rules that have run. */
  readonly ran: ReadonlySet<string>;
  /** Those of them with which a step had another result than with the original. */
  readonly differing: ReadonlySet<string>;
  /** The codes of the invariants that were triggered. */
  readonly triggered: readonly string[];
  /** The rules of the proof that a step has broken, if they were checked. */
  readonly brokenAssumptions: readonly string[] | undefined;
}

/** What some runs of the swarm have found. */
export interface SimulatedSeeds {
  readonly runs: number;
  readonly steps: number;
  /** The run that has ended the job. */
  readonly failed?: TriedSeed;
}

/** The work that a search may spend on other violations than its first. */
const WORK_FOR_MORE = 2_000_000;

/** The jobs of the check of a design. */
export const DESIGN_TASK: ModelTask<ScopeJob | SwarmJob, SearchedScope | SimulatedSeeds> = {
  name: "design",
  run: (job, subject, show) =>
    "seeds" in job
      ? simulate(job, subject, show)
      : blamingDesign(subject.design, () => search(job, subject, show)),
};

function simulate({ seeds }: SwarmJob, subject: JobSubject, show: Show): SimulatedSeeds {
  let steps = 0;
  for (const [nth, seed] of seeds.entries()) {
    show(() => `swarm  seed ${seed}`);
    const tried = trySeed(seed, subject);
    steps += tried.outcome.steps;
    if (tried.outcome.failure) return { runs: nth + 1, steps, failed: tried };
  }
  return { runs: seeds.length, steps };
}

/** Searches with symmetry reduction, and again without it if a rule tells copies apart. */
function search(job: ScopeJob, subject: JobSubject, show: Show, symmetry = true): SearchedScope {
  const { scope, maxStates, limits = {}, withProof } = job;
  const design = subject.design!;
  const own = subject.own.invariants;
  const evidence = new RuleEvidence();
  const goals = goalsOf(scope, design);
  try {
    const searchWith = (more: VerifyOptions) =>
      verifyWithOwn(scope, own, {
        design,
        invariants: selectBuiltIn(own, subject.only) ?? keptBy(design, allOfStorage),
        witnesses: goals,
        symmetry,
        maxStates,
        onLocalStep: design.rules.watch(evidence),
        onProgress: searchProgress(scope, show),
        ...limits,
        ...more,
      });
    const first = searchWith({});
    // The first violation is often that of a rule, and the loss that follows from it is not far.
    const more = first.exploration.violation &&
      searchWith({ allViolations: true, maxWork: 2 * first.exploration.work + WORK_FOR_MORE });
    const { exploration, undecided, missing } = more?.exploration.violation ? more : first;
    const { states, work, complete, checks, violations } = exploration;
    const [gap] = [
      ...goals.filter(({ id }) => missing.includes(id))
        .map(({ summary }) => `no run of ${scope} reaches ${summary}`),
      ...undecided.keys().map((code) => `${code} needs events that ${scope} does not record`),
    ];
    return {
      scope,
      states,
      work,
      isComplete: complete,
      gap,
      violations: violations.map((one) => ({ ...one, scope })),
      ran: evidence.ran,
      differing: evidence.differing,
      triggered: Object.keys(checks).filter((code) => checks[code]! > 0),
      brokenAssumptions: withProof ? brokenAssumptionsIn(scope, design) : undefined,
    };
  } catch (error) {
    if (!symmetry || !(evidence.isAsymmetric || error instanceof SymmetryError)) throw error;
    return search(job, subject, show, false);
  }
}

/** The rules of the proof that the first states of a scope break. */
function brokenAssumptionsIn(scope: string, design: DefinedDesign): string[] {
  const broken = new Set<string>();
  const { system, properties } = tieOfScope(scope, design);
  const onTransition: typeof properties.onTransition = (...step) => {
    const { violation, ...results } = properties.onTransition(...step);
    if (violation) broken.add(properties.always[violation.property]!);
    return results;
  };
  const { violation } = explore(system, {
    properties: { ...properties, onTransition },
    maxStates: STATES_FOR_THE_PROOF,
  });
  if (violation) broken.add(violation.property);
  return [...broken];
}
