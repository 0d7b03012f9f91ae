/**
 * Verifies a user's machine from any test runner.
 *
 * @module
 */
import {
  type Machine,
  type MachineReport,
  type StateOf,
  type System,
  verifyMachine,
  type VerifyMachineOptions,
} from "../../checker/mod.ts";
import { hasFindings, machineText } from "../reports/machine.ts";
import { PLAIN } from "../cli/terminal.ts";

/**
 * Explores a machine as {@link verifyMachine} does, and returns the report if every property holds.
 *
 * @throws {Error} If a property is violated or unknown, an error ends the machine, or the search is
 * incomplete. The message is the report, with shortest counterexamples.
 */
export function assertMachine<Subject extends Machine | System>(
  machine: Subject,
  options: VerifyMachineOptions<StateOf<Subject>> & {
    /** If true, dead ends and unused states and transitions also fail. */
    readonly strict?: boolean;
  } = {},
): MachineReport {
  const { strict, ...rest } = options;
  const report = verifyMachine(machine, rest);
  if (report.verdict === "holds" && !(strict && hasFindings(report))) return report;
  throw new Error(machineText(report, { style: PLAIN, width: 100, all: true, isTest: true }));
}
