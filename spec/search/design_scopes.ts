/**
 * The small scopes in which each mechanism of a design is checked.
 *
 * @module
 */
import { type Bounds, forkScopes, type Mechanism, storageScopes } from "../../model/mod.ts";
import type { EventKind } from "../../traces/mod.ts";
import type { DefinedDesign } from "../designs/definition.ts";
import { type Design, replacedRules, type Rule } from "../designs/design.ts";
import { mutants } from "../mutants/catalogue.ts";
import { type Mutant, SWARM } from "../mutants/mutant.ts";
import { simulatedMutants } from "../mutants/simulated.ts";

/** The scopes that give one line of the report on a design. */
export interface ScopeSet {
  /** The scopes, the smallest first. */
  readonly scopes: readonly string[];
  /** The events that some scope must reach. A design that never commits violates nothing. */
  readonly reaches: readonly EventKind[];
}

/** The scopes of each mechanism. They take any shape of group. */
export const MECHANISM_SCOPES: Readonly<Record<Mechanism, ScopeSet>> = {
  "quorum-write": { scopes: ["one-commit"], reaches: ["commit-acked"] },
  "ordered-commit": {
    scopes: ["two-of-three-each", "mtr", "reads-two-groups"],
    reaches: ["commit-acked"],
  },
  failover: {
    scopes: ["recovery-mid-mtr", "failover-narrow", "recovery"],
    reaches: ["commit-acked", "promote"],
  },
  backtrack: {
    scopes: ["backtrack-collected", "backtrack-branches"],
    reaches: ["commit-acked", "backtrack"],
  },
  clone: { scopes: ["clone", "fork"], reaches: ["commit-acked", "inherit"] },
  backup: { scopes: ["backup-backtrack"], reaches: ["commit-acked", "restore"] },
};

/** Can a design run in a scope? One that replaces or destroys segments names those of its own shape. */
export function takesDesign(scope: string, { shape }: Design): boolean {
  const all: Record<string, { bounds: Bounds }> = { ...storageScopes, ...forkScopes };
  const { membership, destroyed } = all[scope]?.bounds ?? {};
  return scope !== SWARM && (shape === undefined || !(membership ?? destroyed));
}

/** The mutants that replace a rule, or any rule of a machine. */
function mutantsOf(name: string): Mutant[] {
  const isNamed = ({ rule }: Rule) =>
    `${rule.replace("newWriter.", "writer.")}.`.startsWith(`${name}.`);
  return [...mutants, ...simulatedMutants].filter((one) => replacedRules(one).some(isNamed));
}

/** The scopes that are known to catch a bug in a rule. If none is known, those of its whole machine. */
function scopesOfRule(rule: string): string[] {
  const own = mutantsOf(rule);
  return (own.length > 0 ? own : mutantsOf(rule.split(".")[0]!)).map(({ scope }) => scope);
}

/**
 * The scopes of each mechanism, and `other-scopes` if the design's rules need more. A rule may run in
 * a scope without making a difference there, as one that empties a queue which is always empty.
 */
export function scopeSetsOf(design: DefinedDesign): Readonly<Record<string, ScopeSet>> {
  const usual = Object.values(MECHANISM_SCOPES).flatMap(({ scopes }) => scopes);
  const needed = new Set(design.replaces.flatMap(scopesOfRule));
  const scopes = [...needed].filter((one) => !usual.includes(one) && takesDesign(one, design));
  return {
    ...MECHANISM_SCOPES,
    ...scopes.length > 0 && { "other-scopes": { scopes, reaches: [] } },
  };
}

/** Has a rule a mutant that no scope of the design would catch? */
export function needsSimulation(rule: string, design: Design): boolean {
  return mutantsOf(rule).some(({ scope }) => !takesDesign(scope, design));
}
