/**
 * What a trial finds, as plain data.
 *
 * @module
 */
import type { Violation } from "../monitor/mod.ts";
import type { Claim } from "./claim.ts";

/** How one reading was decided. */
export interface Finding {
  readonly says: string;
  /** Null where nothing can tell. */
  readonly isTrue: boolean | null;
  readonly evidence: keyof typeof EVIDENCE;
  /** What was found, in a few words. */
  readonly found: string;
  /** Of a witness or a counterexample: a shortest path, as `verify --replay` takes it. */
  readonly trail?: string;
  /** Why the end of that path refutes the reading. */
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

/** A design choice is `settled` if the reading that the model takes is true, and the other false. */
export type ClaimVerdict = "true" | "partly true" | "false" | "settled" | "open";

/** A claim with its verdict. */
export interface Judgement extends Omit<Claim, "readings"> {
  readonly verdict: ClaimVerdict;
  readonly findings: readonly Finding[];
}

/** Is this the id of a design choice? */
export function isChoice(id: string): boolean {
  return id.startsWith("c-");
}

/** The heading under which a claim is listed: its document, or that of all design choices. */
export function headingOf({ id, source }: Judgement): string {
  return isChoice(id) ? "Design choices" : `From ${source}`;
}

/** A claim is true if all that it says is, and false if nothing is and something is refuted. */
export function verdictOf(id: string, findings: readonly Pick<Finding, "isTrue">[]): ClaimVerdict {
  const values = findings.map(({ isTrue }) => isTrue);
  if (isChoice(id)) return values[0] === true && values[1] === false ? "settled" : "open";
  if (values.includes(true)) return values.every(Boolean) ? "true" : "partly true";
  return values.includes(false) ? "false" : "open";
}

/** What a verdict rests on: `invariant, source`, or `by source alone` where nothing was run. */
export function basisOf({ findings }: Judgement): string {
  const kinds = new Set(findings.map(({ evidence }) => evidence));
  return kinds.size === 1 && kinds.has("source") ? "by source alone" : [...kinds].join(", ");
}
