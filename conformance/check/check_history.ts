/**
 * Checks a client history, and reports the result in the same format as for a trace.
 *
 * @module
 */
import {
  type Anomaly,
  checkHistory,
  EventReader,
  History,
  HistoryError,
  type Level,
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

/** The size of a piece of text. The garbage collector frees small strings sooner. */
const PIECE_BYTES = 16_384;

/**
 * Checks a history in JSON or EDN, optionally gzipped. If a line cannot be read, the report says
 * why, and has the violations that the rest of the file could not undo.
 *
 * @param onProgress Called now and then with the number of events so far.
 * @throws {UsageError} If the options select invariants, which apply only to traces.
 */
export async function checkHistoryBytes(
  bytes: ReadableStream<Uint8Array>,
  { file = "history", consistency, only, except, invariants = [] }: InvariantSelection & {
    readonly file?: string;
    readonly consistency?: Level | undefined;
  },
  onProgress?: (events: number) => void,
): Promise<FileReport> {
  if (only || except || invariants.length > 0) {
    await bytes.cancel();
    throw new UsageError(`${file} is a client history; invariants can be chosen only for a trace`);
  }
  const history = new History();
  const reader = new EventReader((event, line) => history.add(event, line));
  try {
    for await (const text of textOf(bytes, reader)) {
      reader.write(text);
      onProgress?.(history.events);
    }
    reader.close();
    return historyReport(history, file, consistency);
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
    const { line } = error;
    const message = `${file}:${line}: ${error.message}`;
    return { ...cutOffReport(history, file, consistency), error: { message, line } };
  }
}

/** The violations in the readable part of a history. The other rules get no verdict. */
function cutOffReport(history: History, file: string, level: Level | undefined): FileReport {
  const report = { file, isHistory: true } as const;
  history.isCutOff = true;
  try {
    const { events, invariants: all } = historyReport(history, file, level);
    const invariants = all.filter(({ violation }) => violation !== undefined);
    if (invariants.length > 0) {
      return { ...report, verdict: "violated", triggered: true, events, invariants };
    }
  } catch (error) {
    if (!(error instanceof HistoryError)) throw error;
  }
  return { ...report, verdict: "unreadable", triggered: false, events: 0, invariants: [] };
}

/** The text of a file in pieces. An error of the file is placed on the reader's last line. */
async function* textOf(bytes: ReadableStream<Uint8Array>, reader: EventReader) {
  const decoder = new TextDecoder();
  try {
    for await (const chunk of inflated(bytes)) {
      for (let at = 0; at < chunk.length; at += PIECE_BYTES) {
        yield decoder.decode(chunk.subarray(at, at + PIECE_BYTES), { stream: true });
      }
    }
  } catch (error) {
    throw new HistoryError(reader.lastLine, `cannot read on: ${reasonOf(error)}`);
  }
}

/**
 * Checks a parsed history and builds its report.
 *
 * @throws {HistoryError} If a value is appended to a key twice.
 */
export function historyReport(
  history: History,
  file: string,
  asked?: Level,
): FileReport {
  const { verdicts, level, passesAt, unread, lost } = checkHistory(history, asked);
  const violated = verdicts.filter(({ anomaly }) => anomaly);
  const invariants = verdicts.map((verdict) => ruleReport(verdict, violated.indexOf(verdict)));
  const triggered = verdicts.some(({ verdict }) => verdict !== "not-applicable");
  const { transactions: { unknown }, uninvoked } = history;
  return {
    file,
    verdict: triggered ? worstOf(invariants) : "unknown",
    triggered,
    isHistory: true,
    events: history.events,
    consistency: { level, passesAt, ...uninvoked > 0 && { uninvoked } },
    ...unread > 0 && { unread },
    ...lost > 0 && { lost },
    ...unknown > 0 && { unpromised: { unknown, async: 0 } },
    invariants,
  };
}

function ruleReport(
  { rule, verdict, checks, violations, anomaly, doubt }: RuleVerdict,
  rank: number,
): InvariantReport {
  return {
    id: rule,
    code: rule,
    ...RULES[rule],
    verdict,
    checks,
    violations,
    unknowns: doubt ? 1 : 0,
    ...anomaly && { violation: violationOf(anomaly, rank) },
    ...doubt && { undecided: doubt },
  };
}

/** Converts an anomaly to a violation. The excerpt lists the operations involved. */
function violationOf(
  { name, why, operations, given, so }: Omit<Anomaly, "rule">,
  rank: number,
): ReportedViolation {
  const excerpt = { ...operations.at(-1)!, before: operations.slice(0, -1), after: [] };
  return { rank, ...excerpt, why: `${name}: ${why}`, given, so };
}
