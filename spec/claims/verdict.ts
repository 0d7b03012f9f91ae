/**
 * The results of evaluating claims, as plain data.
 *
 * @module
 */
import type { Violation } from "../monitor/mod.ts";
import type { Claim } from "./claim.ts";

/** How one reading was decided. */
export interface Finding {
  readonly says: string;
  /** Whether the reading is true; null if the evidence cannot decide. */
  readonly isTrue: boolean | null;
  readonly evidence: keyof typeof EVIDENCE;
  /** The evidence, in a few words. */
  readonly found: string;
  /** A shortest path to the witness or counterexample, in the format of `verify --replay`. */
  readonly trail?: string;
  /** Why the end of `trail` refutes the reading. */
  readonly argument?: Pick<Violation, "why" | "given" | "so">;
}

/** How a reading was decided, in words that follow "true" or "false". */
export const EVIDENCE = {
  invariant: "by a search to the end",
  witness: "by a shortest witness",
  counterexample: "by a shortest counterexample",
  enumeration: "by counting",
  measurement: "by the comparison of the models",
  source: "by source alone",
};

/**
 * The verdict on a claim. A design choice is `settled` if the model's reading is true and the
 * alternative is false.
 */
export type ClaimVerdict = "true" | "partly true" | "false" | "settled" | "open";

/** A claim with its verdict. */
export interface ClaimResult extends Omit<Claim, "readings"> {
  readonly verdict: ClaimVerdict;
  readonly findings: readonly Finding[];
}

/** Is this the id of a design choice? */
export function isChoice(id: string): boolean {
  return id.startsWith("c-");
}

/**
 * The heading under which a claim is listed: its document, or one heading for all design choices.
 */
export function headingOf({ id, source }: ClaimResult): string {
  return isChoice(id) ? "Design choices" : `From ${source}`;
}

/**
 * Combines findings into a verdict. A claim is true if all its readings are true, and false if none
 * is true and at least one is refuted.
 */
export function verdictOf(id: string, findings: readonly Pick<Finding, "isTrue">[]): ClaimVerdict {
  const values = findings.map(({ isTrue }) => isTrue);
  if (isChoice(id)) return values[0] === true && values[1] === false ? "settled" : "open";
  if (values.includes(true)) return values.every(Boolean) ? "true" : "partly true";
  return values.includes(false) ? "false" : "open";
}

/**
 * The kinds of evidence for a verdict: `invariant, source`, or `by source alone` if nothing ran.
 */
export function basisOf({ findings }: ClaimResult): string {
  const kinds = new Set(findings.map(({ evidence }) => evidence));
  return kinds.size === 1 && kinds.has("source") ? "by source alone" : [...kinds].join(", ");
}
