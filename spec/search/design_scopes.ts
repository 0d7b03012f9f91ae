/**
 * The small scopes in which each mechanism of a design is checked. They take any shape of group.
 *
 * @module
 */
import type { Mechanism } from "../../model/mod.ts";
import type { EventKind } from "../../traces/mod.ts";

/** The scopes that give one line of the report on a design. */
export interface ScopeSet {
  /** The scopes, the smallest first. */
  readonly scopes: readonly string[];
  /** The events that some scope must reach. A design that never commits violates nothing. */
  readonly reaches: readonly EventKind[];
}

/** The scopes of each mechanism. */
export const MECHANISM_SCOPES: Readonly<Record<Mechanism, ScopeSet>> = {
  "quorum-write": { scopes: ["one-commit", "outage"], reaches: ["commit-acked"] },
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
