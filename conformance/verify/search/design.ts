/**
 * Checks a user's design in the small scopes of each mechanism, and against the rules of the proof.
 *
 * @module
 */
import { type Counterexample, explore, type Progress } from "../../../checker/mod.ts";
import { sizeOf } from "../../../model/mod.ts";
import { type Invariant, invariants as allOfStorage } from "../../../spec/mod.ts";
import { tieOfScope } from "../../../spec/proof/mod.ts";
import {
  type DefinedDesign,
  keptBy,
  MECHANISM_SCOPES,
  needsSimulation,
  scopes as allScopes,
  type ScopeSet,
  scopeSetsOf,
  takesDesign,
} from "../../../spec/verification.ts";
import { unknownName, UsageError } from "../../cli/command.ts";
import { blamingDesign, type DesignFile } from "../../check/design_file.ts";
import { formatCount, type Io, PLAIN_PAGE } from "../../cli/terminal.ts";
import { selectBuiltIn, selectOwn, verifyWithOwn } from "./own_invariants.ts";
import {
  type DesignResult,
  type MechanismResult,
  mechanismText,
  type ScopeViolation,
  STATES_FOR_THE_PROOF,
} from "../report/design.ts";
import { withProgress } from "./progress.ts";

/** How a design is checked. */
export interface DesignOptions {
  /** The names of the mechanisms or scopes to check. Default: every mechanism. */
  readonly mechanisms?: readonly string[] | undefined;
  /** The names or codes of the only invariants to check. */
  readonly only?: readonly string[] | undefined;
  /** The most states of each scope. Default: 300,000, or 20,000 with more than four copies. */
  readonly maxStates?: number | undefined;
}

/** What a caller learns while a design is checked. */
export interface DesignObserver {
  /** Runs the search of a scope, and may show its progress. */
  searching<Result>(scope: string, search: (onProgress: (at: Progress) => void) => Result): Result;
  onResult(result: MechanismResult): void;
}

const SILENT: DesignObserver = { searching: (_, search) => search(() => {}), onResult() {} };

/** Is the invariant a promise of durability to clients, and not a rule that serves such a promise? */
const isPromise = ({ property }: Counterexample) => /^D\d/.test(property);

/** Sorts broken promises before broken rules, and short paths before long ones. */
const byImportance = (a: Counterexample, b: Counterexample) =>
  Number(isPromise(b)) - Number(isPromise(a)) || a.path.length - b.path.length;

/** The built-in invariants that are checked with a design, and the design's own. */
function invariantsOfDesign(
  design: DefinedDesign,
  only?: readonly string[],
): { readonly builtIn: readonly Invariant[]; readonly own: readonly Invariant[] } {
  const own = selectOwn(design.adds ?? [], only);
  return { builtIn: selectBuiltIn(own, only) ?? keptBy(design, allOfStorage), own };
}

/** Returns the name of a scope. Throws a {@link UsageError} unless a design can run in that scope. */
export function scopeOfDesign(name: string, design: DefinedDesign): string {
  if (!/^(storage|backups|clones|forks)$/.test(allScopes[name]?.kind ?? "")) {
    throw unknownName("mechanism", name, Object.keys(MECHANISM_SCOPES));
  }
  if (takesDesign(name, design)) return name;
  throw new UsageError(`scope ${name} is written for its own copies and quorums`);
}

/** The scopes of the mechanisms or scopes with some names. Default: all that suit the design. */
function scopeSetsNamed(names: readonly string[], design: DefinedDesign): [string, ScopeSet][] {
  const sets = scopeSetsOf(design);
  if (names.length === 0) return Object.entries(sets);
  return names.map((name) => [
    name,
    Object.hasOwn(sets, name)
      ? sets[name]!
      : { scopes: [scopeOfDesign(name, design)], reaches: [] },
  ]);
}

/** The checks of one design, which collect what they have triggered. */
class DesignSearch {
  /** The codes of the invariants that some search has triggered. */
  readonly triggered = new Set<string>();
  readonly ran = new Set<string>();
  brokenAssumptions: Set<string> | undefined;
  readonly invariants: ReturnType<typeof invariantsOfDesign>;
  readonly #maxStates: number;

  constructor(
    readonly design: DefinedDesign,
    options: DesignOptions,
    readonly observer: DesignObserver,
  ) {
    const isLarge = design.shape !== undefined && sizeOf(design.shape) > 4;
    this.#maxStates = options.maxStates ?? (isLarge ? 20_000 : 300_000);
    this.invariants = invariantsOfDesign(design, options.only);
  }

  /** Searches the scopes of a mechanism, until one of them breaks a promise. */
  check(mechanism: string, { scopes, reaches }: ScopeSet): MechanismResult {
    const { design, invariants: { own } } = this;
    const found = new Map<string, ScopeViolation>();
    const reasons: string[] = [];
    const reached = new Set<string>();
    const triggered = new Set<string>();
    let states = 0;
    design.ran.clear();
    for (const scope of scopes) {
      const { exploration, undecided } = this.#search(scope, reaches);
      states += exploration.states;
      for (const one of exploration.violations) {
        if (!found.has(one.property)) found.set(one.property, { ...one, scope });
      }
      for (const kind of reaches) if (exploration.witnesses[kind]) reached.add(kind);
      for (const [code, count] of Object.entries(exploration.checks)) {
        if (count) triggered.add(code);
      }
      for (const code of undecided.keys()) {
        reasons.push(`${code} needs events that scope ${scope} does not record`);
      }
      if (!exploration.complete) {
        reasons.push(
          `stopped after ${formatCount(this.#maxStates)} states of scope ${scope} (--max-states)`,
        );
      }
      if (allScopes[scope]!.kind === "storage") this.#checkAssumptions(scope);
      if (found.values().some(isPromise)) break;
    }
    for (const code of [...triggered, ...found.keys()]) this.triggered.add(code);
    for (const rule of design.ran) this.ran.add(rule);

    const result = { mechanism, states, violations: [...found.values()].sort(byImportance) };
    if (found.size > 0) return { ...result, verdict: "violated" };
    const unreached = reaches.find((kind) => !reached.has(kind));
    if (unreached) reasons.push(`no run reaches the event ${unreached}`);
    if (triggered.size === 0) reasons.push("no invariant was triggered");
    if (reasons.length > 0) return { ...result, verdict: "incomplete", reason: reasons[0]! };
    const isAffected = design.shape || design.ran.size > 0 ||
      own.some(({ code }) => triggered.has(code));
    return { ...result, verdict: isAffected ? "holds" : "not affected" };
  }

  #search(scope: string, reaches: ScopeSet["reaches"]) {
    const { design, invariants: { builtIn, own } } = this;
    const witnesses = reaches.map((on) => ({
      id: on,
      summary: "",
      scopes: [],
      on,
      seen: () => true,
    }));
    const options = { design, invariants: builtIn, witnesses, maxStates: this.#maxStates };
    return this.observer.searching(
      scope,
      (onProgress) => verifyWithOwn(scope, own, { ...options, allViolations: true, onProgress }),
    );
  }

  /** Notes the rules of the proof that the first states of a scope break. */
  #checkAssumptions(scope: string): void {
    const broken = this.brokenAssumptions ??= new Set();
    const { system, properties } = tieOfScope(scope, this.design);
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
  }
}

/**
 * Checks a design in the scopes of each mechanism.
 *
 * @throws {UsageError} For an unknown name, or if a rule or an invariant of the design throws.
 */
export function searchDesign(
  design: DefinedDesign,
  options: DesignOptions = {},
  observer = SILENT,
): DesignResult {
  const { mechanisms: names = [] } = options;
  const sets = scopeSetsNamed(names, design);
  const search = new DesignSearch(design, options, observer);
  const mechanisms = sets.map(([name, set]) => {
    const result = blamingDesign(design, () => search.check(name, set));
    observer.onResult(result);
    return result;
  });
  const unchecked = [
    ...design.replaces.filter((rule) => !search.ran.has(rule) || needsSimulation(rule, design)),
    ...search.invariants.own.filter(({ code }) => !search.triggered.has(code)).map(({ id }) => id),
  ];
  const violations = mechanisms.flatMap(({ violations }) => violations.slice(0, 1));
  const violation = violations.find(isPromise) ?? violations[0];
  const has = (wanted: string) => mechanisms.some(({ verdict }) => verdict === wanted);
  const isConclusive = has("holds") && !has("incomplete") && unchecked.length === 0;
  const verdict = isConclusive ? "holds" : "unknown";
  return {
    verdict: violation ? "violated" : verdict,
    mechanisms,
    brokenAssumptions: search.brokenAssumptions && [...search.brokenAssumptions],
    unchecked,
    isPartial: names.length > 0,
    violation,
  };
}

/** Finds the counterexample of a design for the explorer, and says how far the search has come. */
export function counterexampleToExplore(design: DesignFile, mechanisms: readonly string[], io: Io) {
  return searchDesign(design, { mechanisms }, {
    searching: (scope, search) => withProgress(scope, io, search),
    onResult: (one) => io.err(mechanismText(one, design, PLAIN_PAGE)),
  }).violation;
}
