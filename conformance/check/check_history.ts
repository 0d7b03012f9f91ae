/**
 * Checks a client history, and reports the result in the same format as for a trace.
 *
 * @module
 */
import {
  type Anomaly,
  checkHistory,
  History,
  HistoryError,
  readEvents,
  RULES,
  type RuleVerdict,
} from "../../spec/history/mod.ts";
import { inflated } from "../../traces/mod.ts";
import { reasonOf, UsageError } from "../cli/command.ts";
import {
  type FileReport,
  type InvariantReport,
  type ReportedViolation,
  worstOf,
} from "./report.ts";
import type { InvariantSelection } from "./selection.ts";

/** The size limit of a history, below V8's maximum string length. Unit: characters. */
const MAX_BYTES = 500_000_000;

/**
 * Checks a history in JSON or EDN, optionally gzipped. Parse errors are returned in the report.
 *
 * @throws {UsageError} If the options select invariants, which apply only to traces.
 */
export async function checkHistoryBytes(
  bytes: ReadableStream<Uint8Array>,
  { file = "history", only, except, invariants = [] }: InvariantSelection & {
    readonly file?: string;
  },
): Promise<FileReport> {
  if (only || except || invariants.length > 0) {
    await bytes.cancel();
    throw new UsageError(`${file} is a client history; invariants can be chosen only for a trace`);
  }
  const history = new History();
  try {
    readEvents(await textOf(bytes), (event, line) => history.add(event, line));
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    const { line } = error;
    const report = { file, triggered: false, events: 0, invariants: [] };
    const message = `${file}:${line}: ${error.message}`;
    return { ...report, verdict: "unreadable", error: { message, line }, isHistory: true };
  }
  return historyReport(history, file);
}

async function textOf(bytes: ReadableStream<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder();
  let text = "";
  try {
    for await (const chunk of inflated(bytes)) {
      text += decoder.decode(chunk, { stream: true });
      if (text.length > MAX_BYTES) throw new Error("a history may have 500 MB at most");
    }
  } catch (error) {
    throw new HistoryError(text.split("\n").length, `cannot read on: ${reasonOf(error)}`);
  }
  return text;
}

/** Checks a parsed history and builds its report. */
export function historyReport(history: History, file: string): FileReport {
  const verdicts = checkHistory(history);
  const anomalies = verdicts.flatMap(({ anomaly }) => anomaly ?? []);
  const invariants = verdicts.map((verdict) => ruleReport(verdict, anomalies));
  const triggered = verdicts.some(({ verdict }) => verdict !== "not-applicable");
  const { unknown } = history.transactions;
  return {
    file,
    verdict: triggered ? worstOf(invariants) : "unknown",
    triggered,
    isHistory: true,
    events: history.events,
    ...unknown > 0 && { unpromised: { unknown, async: 0 } },
    invariants,
  };
}

function ruleReport(
  { rule, verdict, checks, violations, anomaly }: RuleVerdict,
  anomalies: readonly Anomaly[],
): InvariantReport {
  const isUnknown = verdict === "unknown";
  const reason = "after this anomaly there is no commit order to check against";
  return {
    id: rule,
    code: rule,
    ...RULES[rule],
    verdict,
    checks,
    violations,
    unknowns: isUnknown ? checks : 0,
    ...anomaly && { violation: violationOf(anomaly, anomalies.indexOf(anomaly)) },
    ...isUnknown && { undecided: { line: anomalies[0]!.operations.at(-1)!.line, reason } },
  };
}

/** Converts an anomaly to a violation. The excerpt lists the operations involved. */
export function violationOf(
  { name, why, operations, given, so }: Omit<Anomaly, "rule">,
  rank: number,
): ReportedViolation {
  const excerpt = { ...operations.at(-1)!, before: operations.slice(0, -1), after: [] };
  return { rank, ...excerpt, why: `${name}: ${why}`, given, so };
}
