/**
 * What the check of a history says about one rule.
 *
 * @module
 */
import type { Anomaly } from "./citation.ts";
import type { RuleName } from "./rules.ts";

/** The first line on which a history cannot decide a rule, and what it would have to record. */
export interface Doubt {
  readonly line: number;
  readonly reason: string;
}

/** The verdict on one rule. */
export interface RuleVerdict {
  /** The name of the rule. */
  readonly rule: RuleName;
  /** The verdict. */
  readonly verdict: "holds" | "violated" | "unknown" | "not-applicable";
  /** How many values or reads the rule was checked on. */
  readonly checks: number;
  /** How many anomalies were found. A store with one bug usually shows many. */
  readonly violations: number;
  /** The anomaly that is easiest to follow. */
  readonly anomaly?: Anomaly;
  /** Why the verdict is unknown. */
  readonly doubt?: Doubt;
}
