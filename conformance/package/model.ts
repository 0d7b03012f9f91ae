/**
 * The model of the storage, with its scopes and mutants, and designs of your own. See `docs/library.md`.
 *
 * @module
 */
import type { System } from "../../model/checker/mod.ts";
import { ownRows } from "../verify/report/own_invariants.ts";
import { mutantNamed, scopesNamed } from "../cli/model_names.ts";
import { selectBuiltIn, selectOwn, verifyWithOwn } from "../verify/search/own_invariants.ts";
import type { Invariant } from "../../spec/mod.ts";
import { replayDraw } from "../../spec/simulation/mod.ts";
import * as spec from "../../spec/verification.ts";
import type { TraceEvent } from "../../traces/mod.ts";
import { validDesign } from "../check/design_file.ts";
import { searchDesign } from "../verify/design/search.ts";
import { type DesignDefinition } from "../../spec/verification.ts";

export {
  defineDesign,
  type DesignDefinition,
  type GuardArguments,
} from "../../spec/verification.ts";

/** Bounds within which the model can be explored exhaustively. */
export interface Scope {
  /** The name of the scope, such as `tiny`. */
  readonly name: string;
  /** What can happen in the scope. */
  readonly summary: string;
  /** True if exploring the scope takes minutes or hours. */
  readonly isLarge: boolean;
}

/** The model with one rule broken. */
export interface Mutant {
  /** The name of the mutant, such as `ack-at-three`. */
  readonly name: string;
  /** The bug, in one sentence. */
  readonly summary: string;
  /** The smallest scope in which the mutant is caught. */
  readonly scope: string;
  /** The code of the invariant that catches the mutant. */
  readonly caughtBy: string;
}

/** Every scope. */
export const scopes: readonly Scope[] = Object.entries(spec.scopes)
  .map(([name, { summary, isLarge }]) => ({ name, summary, isLarge }));

/** Every mutant that violates an invariant. */
export const mutants: readonly Mutant[] = spec.mutants
  .map(({ name, summary, scope, caughtBy }) => ({ name, summary, scope, caughtBy }));

/** How a scope is explored. */
export interface ScopeOptions {
  /** The name of a mutant to explore instead of the correct machines. */
  readonly mutant?: string;
  /** The codes or names of the invariants to check. Default: all. */
  readonly only?: readonly string[];
  /** Additional invariants of your own. The search then uses no symmetry reduction. */
  readonly invariants?: readonly Invariant[];
  /** Stops after this many states. */
  readonly maxStates?: number;
}

/** What {@link verifyScope} found. */
export interface ScopeReport {
  /**
   * `unknown` means that the search was incomplete, that no invariant was triggered, or that
   * `undecided` lists an invariant.
   */
  readonly verdict: "holds" | "violated" | "unknown";
  /** Distinct states, with symmetry reduction unless there are invariants of your own. */
  readonly states: number;
  /** Your own invariants that were never triggered, or that ask for what the model does not record. */
  readonly undecided?: readonly { readonly invariant: string; readonly reason: string }[];
  /** A shortest run that violates an invariant: the invariant's code, the moves and the trace. */
  readonly violation?: {
    readonly invariant: string;
    readonly path: readonly string[];
    readonly trace: readonly TraceEvent[];
  };
}

/**
 * Explores a scope completely, or up to the first violation. Throws for an unknown name, and for an
 * invariant of your own that throws or that a search cannot check.
 */
export function verifyScope(scope: string, options: ScopeOptions = {}): ScopeReport {
  const own = selectOwn(options.invariants ?? [], options.only);
  const run = verifyWithOwn(scope, own, {
    mutant: mutantFor(scope, options.mutant),
    invariants: selectBuiltIn(own, options.only),
    ...options.maxStates !== undefined && { maxStates: options.maxStates },
  });
  const { states, complete, checks, violation } = run.exploration;
  if (violation) {
    const { property: invariant, path } = violation;
    const trace = run.counterexample!;
    return { verdict: "violated", states, violation: { invariant, path, trace } };
  }
  const undecided = ownRows(own, checks, run.undecided)
    .filter(({ verdict }) => verdict !== "holds")
    .map((row) => ({ invariant: row.code, reason: row.undecided?.reason ?? "not triggered" }));
  if (undecided.length > 0) return { verdict: "unknown", states, undecided };
  const isConclusive = complete && Object.values(checks).some((count) => count > 0);
  return { verdict: isConclusive ? "holds" : "unknown", states };
}

/** How a design is checked. */
export interface DesignOptions {
  /** The mechanisms or scopes to check, such as `failover`, or `swarm`. Default: every mechanism, and the swarm. */
  readonly mechanisms?: readonly string[];
  /** The codes or names of the invariants to check. Default: all that the design keeps or adds. */
  readonly only?: readonly string[];
  /** The most states of each scope. Default: 2,000,000. */
  readonly maxStates?: number;
  /** For how long the bounds grow, if the default budget is used up earlier. Unit: seconds. */
  readonly seconds?: number;
}

/** What {@link verifyDesign} found. */
export interface DesignReport {
  /** `unknown` means that a mechanism is incomplete, that none is affected, or that `unchecked` is not empty. */
  readonly verdict: "holds" | "violated" | "unknown";
  /** The verdict on each mechanism, by its name. */
  readonly mechanisms: Readonly<
    Record<string, "holds" | "violated" | "incomplete" | "not affected">
  >;
  /** For each mechanism, the largest scopes that were searched completely. */
  readonly bounds: Readonly<Record<string, readonly string[]>>;
  /** The rules of the proof that the design was seen to break. Undefined if it covers none of the scopes. */
  readonly brokenAssumptions: readonly string[] | undefined;
  /** The replaced rules that made no difference in any complete scope, and the added invariants that were never triggered. */
  readonly unchecked: readonly string[];
  /** A shortest counterexample of a scope, or else a run of the swarm. A broken promise of durability is preferred. */
  readonly violation?: ScopeReport["violation"];
}

/**
 * Checks a design as `verify DESIGN.ts` does, but in one thread. Throws for a
 * wrong field, for an unknown name, and if a rule or an invariant of the design throws.
 */
export function verifyDesign(
  definition: DesignDefinition,
  options: DesignOptions = {},
): DesignReport {
  const design = validDesign(definition);
  const { violation, failedRun, mechanisms, isPartial: _, ...result } = searchDesign(
    design,
    options,
  );
  const verdicts = mechanisms.map(({ mechanism, verdict }) => [mechanism, verdict]);
  const bounds = Object.fromEntries(mechanisms.map((one) => [one.mechanism, one.bounds]));
  const report = { ...result, mechanisms: Object.fromEntries(verdicts), bounds };
  if (report.verdict !== "violated") return report;
  if (violation === undefined) {
    const { draw, failure } = failedRun!.outcome;
    const { property: invariant, path } = failure!;
    const { lines: trace } = replayDraw(draw, path, { design, rules: false });
    return { ...report, violation: { invariant, path, trace } };
  }
  const { scope, property: invariant, path, inTerminalState } = violation;
  const trace = spec.traceOfPath(spec.systemOfScope(scope, design), path, inTerminalState);
  return { ...report, violation: { invariant, path, trace } };
}

/** A scope's machines and moves, for the checker and the charts. Throws for an unknown name. */
export function systemOf(scope: string, mutant?: string): System {
  return spec.systemOfScope(scope, mutantFor(scope, mutant));
}

function mutantFor(scope: string, name: string | undefined) {
  const mutant = name === undefined ? undefined : mutantNamed(name);
  scopesNamed([scope], mutant); // rejects an unknown scope, or one without the mutant's machine
  return mutant;
}
