/**
 * Verdicts on short traces, for tests.
 *
 * @module
 */
import { locate, TraceValidator } from "../../traces/mod.ts";
import { invariants } from "../invariants/catalogue.ts";
import { type Invariant, Monitor, type MonitorOptions, type Verdict } from "../monitor/mod.ts";

/**
 * Builds a trace that declares `kinds`. Text after a `;` in `kinds` is added to the `trace` line,
 * whose clock defaults to `order`.
 */
export function traceOf(kinds: string, ...lines: readonly string[]): string {
  const [declared, options = ""] = kinds.split(";");
  const clock = options.includes("clock=") ? "" : " clock=order";
  return [`trace version=2${clock}${options}`, `declares kinds=${declared}`, ...lines, ""].join(
    "\n",
  );
}

/** Runs a monitor over a whole trace. Throws a `TraceError` if the input is rejected. */
export function monitorAfter(
  trace: string,
  asked: readonly Invariant[] = invariants,
  options: MonitorOptions = {},
): Monitor {
  const validator = new TraceValidator("trace");
  const monitor = new Monitor(asked, options);
  for (const line of locate(trace)) {
    validator.take(line);
    monitor.take(line);
  }
  validator.finish();
  return monitor;
}

/** The verdicts on a trace. */
export function verdictsOn(...args: Parameters<typeof monitorAfter>): Verdict[] {
  return monitorAfter(...args).finish();
}

/** The verdict on one invariant, by its code. */
export function verdictOn(code: string, trace: string): Verdict["verdict"] {
  const asked = invariants.filter((invariant) => invariant.code === code);
  if (asked.length === 0) throw new Error(`no invariant has the code ${code}`);
  return verdictsOn(trace, asked)[0]!.verdict;
}

/** The codes of the invariants that are violated or unknown, such as `["C2 violated"]`. */
export function alarmsOn(trace: string): string[] {
  return verdictsOn(trace).flatMap(({ invariant, verdict }) =>
    verdict === "violated" || verdict === "unknown" ? [`${invariant.code} ${verdict}`] : []
  );
}
