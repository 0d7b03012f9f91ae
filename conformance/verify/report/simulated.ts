/**
 * Describes what a run of the simulated cluster has violated.
 *
 * @module
 */
import type { Invariant, InvariantStatement } from "../../../spec/mod.ts";
import { type Failure, SIMULATED_PROPERTIES } from "../../../spec/simulation/mod.ts";
import type { Violation } from "../../check/report/violation.ts";
import { ruleNamed } from "./rules.ts";
import { invariantWithCode } from "./scopes.ts";

/** The violation of an invariant, of a rule of the proof, or of a property of the simulator. */
export function violationOf({ property, why }: Failure, own?: readonly Invariant[]): Violation {
  const statements: Readonly<Record<string, string>> = SIMULATED_PROPERTIES;
  const statement = statements[property];
  const invariant: InvariantStatement = statement
    ? { id: property, code: property, statement, source: "" }
    : ruleNamed(property) ?? invariantWithCode(property, own);
  return { invariant, argument: [["Why", why]] };
}
