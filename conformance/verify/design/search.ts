/**
 * Checks a user's design: in the smallest scopes of each mechanism, in larger ones for as long as the
 * budget lasts, and in a swarm. The check asks for its jobs in rounds whose size does not depend on
 * the machine, so one thread and many reach the same verdict.
 *
 * @module
 */
import {
  type DefinedDesign,
  MECHANISM_SCOPES,
  type MechanismScopes,
  nameOfGrown,
  parseGrown,
  scopeNamed,
  whyNotIn,
} from "../../../spec/verification.ts";
import { assertIsScopeOf, type DesignFile } from "../../check/design_file.ts";
import { UsageError } from "../../cli/command.ts";
import { type Io, progressLine } from "../../cli/terminal.ts";
import { selectOwn } from "../search/own_invariants.ts";
import { type JobSubject, threadsFor } from "../search/threads.ts";
import { Growth, limitsOf, mayAffect, WORK_PER_SECOND } from "./growth.ts";
import {
  DESIGN_TASK,
  type ScopeJob,
  type SearchedScope,
  type SimulatedSeeds,
  type SwarmJob,
} from "./jobs.ts";
import { type DesignResult, isEvidence, type Line, SWARM, verdictOnDesign } from "./verdict.ts";

/** How a design is checked. */
export interface DesignSearchOptions {
  /** The names of the mechanisms or scopes to check, or `swarm`. Default: every mechanism, and the swarm. */
  readonly mechanisms?: readonly string[] | undefined;
  /** The names or codes of the only invariants to check. */
  readonly only?: readonly string[] | undefined;
  /** The most states of each scope. */
  readonly maxStates?: number | undefined;
  /** For how long the bounds grow, if the default budget is used up earlier. Unit: seconds. */
  readonly seconds?: number | undefined;
  /** The work by which the bounds may grow for each mechanism, in place of the default budget. */
  readonly work?: number;
}

/** The most states of a scope by default. They take about a gigabyte. */
const MAX_STATES = 2_000_000;

/**
 * The default budget: the work by which the bounds may grow for each mechanism, and the runs of the
 * swarm. Wrong quorums show in the smallest scopes, but a wrong rule may need a rare situation.
 */
const BUDGETS = {
  quorums: { work: 8_000_000, runs: 80 },
  rules: { work: 15_000_000, runs: 200 },
};

/** The most scopes of one round. */
const ROUND = 8;

/** The seeds of one job of the swarm. */
const SEEDS_PER_JOB = 10;

/** A part of a check. It yields the jobs of a round, and gets their results. */
type Rounds<Result> = Generator<
  readonly (ScopeJob | SwarmJob)[],
  Result,
  readonly (SearchedScope | SimulatedSeeds)[]
>;

/** The check of one design. */
class DesignSearch {
  readonly subject: JobSubject;
  readonly #lines: Line[];
  readonly #growth: Growth;
  readonly #maxStates: number;

  /** @throws {UsageError} For an unknown name. */
  constructor(readonly design: DefinedDesign, readonly options: DesignSearchOptions) {
    const { mechanisms: names = [], only, maxStates = MAX_STATES } = options;
    assertAreOptions(options);
    const own = { files: [], invariants: selectOwn(design.adds ?? [], only) };
    this.subject = { design, own, only };
    this.#maxStates = maxStates;
    const asked = names.length > 0
      ? new Set(names)
      : Object.keys(MECHANISM_SCOPES).filter((name) =>
        !whyNotIn(MECHANISM_SCOPES[name]!.required[0]!, design)
      );
    this.#lines = [...asked].filter((name) => name !== SWARM).map((mechanism) => ({
      mechanism,
      required: this.#requiredOf(mechanism),
      searched: new Map(),
    }));
    this.#growth = new Growth(design, this.#lines.flatMap(({ required }) => required));
  }

  *rounds(): Rounds<DesignResult> {
    const { mechanisms: names = [], seconds = 0 } = this.options;
    const deadline = performance.now() + seconds * 1000;
    yield* this.#searchRequired();
    const budget = BUDGETS[this.design.replaces.length > 0 ? "rules" : "quorums"];
    const { work = budget.work } = this.options;
    yield* this.#growWithin((spent) => work * this.#lines.length - spent);
    const hasSwarm = names.includes(SWARM) || names.length === 0 && !this.#isViolated;
    const swarm = hasSwarm ? yield* simulate(budget.runs) : undefined;
    const isOpen = !swarm?.some(({ failed }) => failed);
    const workUntilDeadline = () => (deadline - performance.now()) / 1000 * WORK_PER_SECOND;
    if (isOpen) yield* this.#growWithin(workUntilDeadline);
    const result = verdictOnDesign(this.design, this.subject.own.invariants, this.#lines, swarm);
    return { ...result, isPartial: names.length > 0 };
  }

  get #isViolated(): boolean {
    return this.#lines.some(({ searched }) =>
      searched.values().some(({ violations }) => violations.length > 0)
    );
  }

  /** The scopes that a mechanism needs and the design asks for, or the one scope with this name. */
  #requiredOf(name: string): string[] {
    const { design } = this;
    const scopes = scopesOfMechanism(name);
    if (scopes === undefined) return [assertIsScopeOf(design, name)];
    assertIsScopeOf(design, scopes.required[0]!);
    const stated = design.bounds.map(parseGrown).filter((one) => one!.mechanism === name);
    const usual = scopes.required.filter((one) => !whyNotIn(one, design) && mayAffect(design, one));
    return [...new Set([...usual, ...stated.map((one) => nameOfGrown(one!))])];
  }

  *#searchRequired(): Rounds<void> {
    const maxStates = this.#maxStates;
    const jobs = this.#lines.flatMap((line) =>
      line.required.map((scope, nth) => {
        const withProof = nth === 0 && scopeNamed(scope)!.kind === "storage";
        return { line, job: { scope, maxStates, withProof } };
      })
    );
    yield* this.#search(jobs);
    // A design may need more copies than its quorums say. It gets all before it counts as stuck.
    const stuck = this.#isViolated ? [] : jobs.flatMap(({ line, job: { scope } }) => {
      const grown = parseGrown(scope);
      const wider = grown && nameOfGrown({ ...grown, added: [...grown.added, "reach"] });
      if (!line.searched.get(scope)!.gap || !wider || whyNotIn(wider, this.design)) return [];
      const limits = { maxWork: 2 * BUDGETS.rules.work };
      return [{ line, narrow: scope, job: { scope: wider, maxStates, limits } }];
    });
    for (const [nth, wider] of (yield* this.#search(stuck)).entries()) {
      const { line: { required }, narrow } = stuck[nth]!;
      if (isEvidence(wider)) required[required.indexOf(narrow)] = wider.scope;
    }
    for (const { mechanism, searched } of this.#lines) {
      const { required = [], further = [] } = scopesOfMechanism(mechanism) ?? {};
      for (const scope of [...required, ...further]) {
        if (searched.has(scope) || whyNotIn(scope, this.design)) continue;
        this.#growth.offer(mechanism, scope, [...searched.values()]);
      }
    }
  }

  /** Searches rounds of larger scopes, until one is violated or no scope fits the work that is left. */
  *#growWithin(workLeft: (spent: number) => number): Rounds<void> {
    let spent = 0;
    while (!this.#isViolated) {
      const jobs = this.#growth.take(ROUND, workLeft(spent)).map((one) => ({
        line: this.#lines.find(({ mechanism }) => mechanism === one.mechanism)!,
        job: { scope: one.scope, maxStates: this.#maxStates, limits: limitsOf(one) },
      }));
      if (jobs.length === 0) return;
      for (const { work } of yield* this.#search(jobs)) spent += work;
    }
  }

  *#search(jobs: readonly { line: Line; job: ScopeJob }[]): Rounds<readonly SearchedScope[]> {
    const results = (yield jobs.map(({ job }) => job)) as readonly SearchedScope[];
    for (const [nth, result] of results.entries()) {
      const { mechanism, searched } = jobs[nth]!.line;
      searched.set(result.scope, result);
      // More work does not help a scope that has too many states.
      const canGoOn = result.states <= this.#maxStates && scopesOfMechanism(mechanism);
      if (canGoOn) this.#growth.note(mechanism, result);
    }
    return results;
  }
}

/** A caller of the library may have no types. */
function assertAreOptions(
  { mechanisms = [], maxStates = 1, seconds = 1 }: DesignSearchOptions,
): void {
  if (!Array.isArray(mechanisms)) throw new UsageError("mechanisms must be a list of names");
  for (const [name, value] of Object.entries({ maxStates, seconds })) {
    if (!Number.isFinite(value) || value <= 0) {
      throw new UsageError(`${name} must be a number above 0`);
    }
  }
}

const scopesOfMechanism = (name: string): MechanismScopes | undefined =>
  Object.hasOwn(MECHANISM_SCOPES, name) ? MECHANISM_SCOPES[name] : undefined;

function* simulate(runs: number): Rounds<readonly SimulatedSeeds[]> {
  const seedsOf = (job: number) =>
    Array.from({ length: SEEDS_PER_JOB }, (_, nth) => job * SEEDS_PER_JOB + nth + 1);
  const all = Array.from({ length: runs / SEEDS_PER_JOB }, (_, job) => ({ seeds: seedsOf(job) }));
  const results = (yield all) as readonly SimulatedSeeds[];
  const thrown = results.find(({ failed }) => failed?.error)?.failed;
  if (thrown) throw new UsageError(`${thrown.error} (with seed ${thrown.seed} of the swarm)`);
  return results;
}

/**
 * Checks a design in this thread.
 *
 * @throws {UsageError} For an unknown name, or if a rule or an invariant of the design throws.
 */
export function searchDesign(
  design: DefinedDesign,
  options: DesignSearchOptions = {},
): DesignResult {
  const search = new DesignSearch(design, options);
  const rounds = search.rounds();
  let round = rounds.next();
  while (!round.done) {
    round = rounds.next(round.value.map((job) => DESIGN_TASK.run(job, search.subject, () => {})));
  }
  return round.value;
}

/** Like {@link searchDesign}, on all cores and with a line of progress. */
export async function searchDesignFile(
  design: DesignFile,
  options: DesignSearchOptions,
  io: Io,
): Promise<DesignResult> {
  const search = new DesignSearch(design, options);
  const { show, done } = progressLine(io);
  const threads = threadsFor(search.subject, show);
  try {
    const rounds = search.rounds();
    let round = rounds.next();
    while (!round.done) {
      round = rounds.next(await Array.fromAsync(threads.run(DESIGN_TASK, round.value)));
    }
    return round.value;
  } finally {
    done();
    await threads.close();
  }
}
