/**
 * Hints on the mistakes in a store's file that would look like a failure. A history cannot tell such
 * a mistake from a bug of the store, so the report asks the user to rule it out.
 *
 * @module
 */
import { faultNamed } from "../../testbed/faults/mod.ts";
import { requestFaultNamed } from "../../testbed/faults/of_requests.ts";
import type { Failure } from "../result.ts";

/** What the file must do for a rule to hold when there is no fault. */
const WITHOUT_FAULTS: Readonly<Record<string, string>> = {
  "clones-are-isolated":
    "`transact` must use the `volume` in its third argument, and `clone` must have ended when it " +
    "returns",
  "backtrack-restores-mark":
    "`mark` and `backtrack` must use their `volume` and `mark`, and must have ended when they return",
};

const OF_TRANSACTIONS =
  "`transact` must run its operations in order as one transaction, wait for the commit, and " +
  "return each list in the order of its appends";

/** The mistakes in a store's file that could explain a failure's first rule. */
export function storeFileHints(failure: Failure): string[] {
  const { rules: [rule], values, unprovoked, chain, steps, endOfSchedule } = failure;
  const violation = values.invariants.find(({ id }) => id === rule)?.violation;
  if (violation === undefined || rule === "store-makes-progress" || failure.crash) return [];
  const hints: string[] = [];
  const hasNoFault = !chain.some((link) => faultNamed(link) ?? requestFaultNamed(link)) &&
    violation.line <= endOfSchedule;
  if (hasNoFault || unprovoked.includes(rule!)) {
    hints.push(`No fault came first. ${WITHOUT_FAULTS[rule!] ?? OF_TRANSACTIONS}.`);
  }
  if (steps.some((step) => /^during .*%/.test(step))) {
    hints.push(
      "An interrupted operation is called again, and must cope with what it has left behind.",
    );
  }
  if (rule === "failed-never-appears") {
    hints.push("`transact` may throw a `Rejected` only if the transaction can never take effect.");
  }
  return hints;
}
