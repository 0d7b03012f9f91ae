/**
 * A user's machine in a test of any runner.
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
 * Explores a machine as {@link verifyMachine} does, and gives the report if all holds.
 *
 * @throws {Error} with the report as text, shortest counterexamples included, if a property is
 * violated or unjudged, or the search did not end.
 */
export function assertMachine<Subject extends Machine | System>(
  machine: Subject,
  options: VerifyMachineOptions<StateOf<Subject>> & {
    /** True: dead ends, unhandled errors, and unused states and transitions fail, too. */
    readonly strict?: boolean;
  } = {},
): MachineReport {
  const { strict, ...rest } = options;
  const report = verifyMachine(machine, rest);
  if (report.verdict === "holds" && !(strict && hasFindings(report))) return report;
  throw new Error(machineText(report, { style: PLAIN, width: 100, all: true, isTest: true }));
}
