/**
 * One run: resets a store, takes a schedule, heals, reads everything, and checks the history.
 *
 * @module
 */
import { FIRST_VOLUME, History, type HistoryEvent } from "../../../spec/history/mod.ts";
import { historyReport, violationOf } from "../../check/check_history.ts";
import { type FileReport, type InvariantReport, violatedIn } from "../../check/report.ts";
import type { Connection } from "../protocol/connection.ts";
import { CLAIMED_RULES } from "./claims.ts";
import { Operator } from "./operator.ts";
import type { Miss } from "./session.ts";
import { type Mechanism, MECHANISMS } from "../scenarios/scenario.ts";
import { ALONE, type Seat } from "./crowd.ts";
import { type Fault, FAULTS } from "../scenarios/faults.ts";
import { faultsIn, type Schedule, whyUnsupported } from "../scenarios/schedule.ts";

/** The inputs that fully determine a run in virtual time. */
export interface Plan {
  readonly seed: number;
  readonly steps: Schedule;
}

/** The names of the files that the reports of a run refer to. */
export const HISTORY_FILE = "history.jsonl";
export const TRACE_FILE = "events.trace";

/** A run of a plan. Its history can be read even if {@link execute} throws. */
export class Run {
  history: readonly HistoryEvent[] = [];
  /** The steps that did not happen. */
  readonly misses: (Miss & { readonly step: string })[] = [];
  /** How many transactions with an append were acknowledged. */
  commits = 0;
  /** The mechanisms that the run exercised. Failover needs an `ok` request or a new writer. */
  exercised: readonly Mechanism[] = [];
  /** How often each fault happened. */
  faults: ReadonlyMap<Fault, number> = new Map();
  /** The verdicts on what the clients saw. */
  values: FileReport | undefined;
  /** The trace that the adapter passed along, and the verdicts of the monitor on it. */
  protocol: { readonly trace: string; readonly report: FileReport } | undefined;

  /** @param logs A folder for the logs of the store. */
  constructor(readonly plan: Plan, readonly logs: string) {}

  /** The violated rules: first those of the client history, then those of the protocol. */
  get violated(): InvariantReport[] {
    return [this.values, this.protocol?.report].flatMap((one) => one ? violatedIn(one) : []);
  }

  /**
   * @param wantsEvents Whether the monitor checks the protocol events that an adapter offers.
   * @param seat The run's share of the machine, if other runs are beside it.
   * @throws {AdapterError} If the adapter cannot reset, hangs, dies or breaks the protocol.
   */
  async execute(connection: Connection, wantsEvents: boolean, seat: Seat = ALONE): Promise<void> {
    const { seed, steps } = this.plan;
    connection.claimMachine = () => seat.claim();
    const events = wantsEvents && connection.can("events");
    const reset = await connection.call("reset", {
      volume: FIRST_VOLUME,
      seed,
      logs: this.logs,
      events,
      faults: [...new Set(faultsIn(steps).map((fault) => FAULTS[fault].request))],
    });
    if (reset.outcome !== "ok") {
      throw connection.error(`cannot reset: ${reset.error ?? reset.outcome}`);
    }
    const operator = new Operator(connection, seed, seat);
    this.history = operator.clients.history;
    await operator.begin();
    for (const step of steps) {
      const reason = whyUnsupported(step, connection.store);
      const miss = reason ? { isUnsupported: true, reason } : await operator.take(step);
      if (miss !== undefined) this.misses.push({ step, ...miss });
      if (operator.claims.hasStalled) break;
    }
    await operator.finish();
    this.commits = operator.clients.commits.values().reduce((sum, count) => sum + count, 0);
    this.faults = operator.nodes.faults;
    this.exercised = exercisedBy(operator);
    this.values = valuesReport(operator);
    if (events) this.protocol = await monitored(connection);
  }
}

function exercisedBy({ clients: { history }, nodes: { writers, faults } }: Operator): Mechanism[] {
  const done = history.filter(({ type, f }) => type === "ok" && f !== "txn");
  const has = (...verbs: readonly string[]) => done.some(({ f }) => verbs.includes(f!));
  const evidence: Record<Mechanism, boolean> = {
    "quorum writes": faults.size > 0,
    "ordered commit": true,
    failover: has("failover") || writers.size > 1,
    backtrack: has("backtrack") || done.some(({ f, mark }) => f === "clone" && mark),
    clones: has("clone"),
  };
  return MECHANISMS.filter((mechanism) => evidence[mechanism]);
}

function valuesReport({ clients, claims }: Operator): FileReport {
  const history = new History();
  clients.history.forEach((event, i) => history.add(event, i + 1));
  const report = historyReport(history, HISTORY_FILE);
  const broken = [...claims.broken.values()].map((claim, i): InvariantReport => ({
    id: claim.rule,
    code: claim.rule,
    ...CLAIMED_RULES[claim.rule],
    verdict: "violated",
    checks: 0,
    violations: 1,
    unknowns: 0,
    violation: violationOf(claim, report.invariants.length + i),
  }));
  if (broken.length === 0) return report;
  return { ...report, verdict: "violated", invariants: [...report.invariants, ...broken] };
}

async function monitored(connection: Connection): Promise<Run["protocol"]> {
  const { events } = await connection.call("events", {});
  if (events === undefined) return undefined;
  const { checkTrace } = await import("../../check/check_trace.ts");
  const trace = `${events.join("\n")}\n`;
  const report = (await checkTrace(trace, { file: TRACE_FILE })).files[0]!;
  if (report.error) {
    throw connection.error(`sent events that are no trace: ${report.error.message}`);
  }
  return { trace, report };
}
