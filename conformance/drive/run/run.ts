/**
 * One run: resets a store, takes a schedule, heals, reads everything, and checks the history.
 *
 * @module
 */
import { FIRST_VOLUME, History, type Level, RULES } from "../../../spec/history/mod.ts";
import { historyReport, violationOf } from "../../check/check_history.ts";
import { type FileReport, type InvariantReport, violatedIn } from "../../check/report.ts";
import type { Connection, Store } from "../store/connection.ts";
import { Answers } from "./answers.ts";
import { CLAIMED_RULES } from "./claims.ts";
import { Operator } from "./operator.ts";
import type { Miss } from "./session.ts";
import { hasMechanism, type Mechanism, MECHANISMS } from "../schedule/scenario.ts";
import { ALONE, type Seat } from "./crowd.ts";
import { FAULTS, type Hazard } from "../schedule/faults.ts";
import { faultsIn, whyUnsupported, withNamedMaintenance } from "../schedule/schedule.ts";
import { Journal } from "./journal.ts";
import type { Plan } from "../schedule/plan.ts";

/** The names of the files that the reports of a run refer to. */
export const HISTORY_FILE = "history.jsonl";
export const TRACE_FILE = "events.trace";

/** A run of a plan. Its history can be read even if {@link execute} throws. */
export class Run {
  /** Called before each step of a plan that has `seconds`, with the seconds that have passed. */
  onProgress: ((seconds: number) => void) | undefined;
  /** The steps that did not happen. */
  readonly misses: (Miss & { readonly step: string })[] = [];
  /** How many transactions with an append were acknowledged. */
  commits = 0;
  /** The mechanisms that the run exercised. Failover needs an `ok` request or a new writer. */
  exercised: readonly Mechanism[] = [];
  /**
   * For each violated rule, the mechanisms that may have caused it: those that were asked for before
   * the violation, even in vain. Empty if no fault, action or new writer came before it.
   */
  suspects: ReadonlyMap<string, readonly Mechanism[]> = new Map();
  /** The last history line before the restart with which every run ends. */
  endOfSchedule = Infinity;
  /** Why the run cannot pass, even if it violates no rule. */
  doubt: string | undefined;
  /** How the adapter has answered. */
  answers = new Answers();
  /** How often each fault, and each other hazard, happened. */
  faults: ReadonlyMap<Hazard, number> = new Map();
  /** The verdicts on what the clients saw. */
  values: FileReport | undefined;
  /** The trace that the adapter passed along, and the verdicts of the monitor on it. */
  protocol: { readonly trace: string; readonly report: FileReport } | undefined;

  /**
   * @param plan The run names each maintenance operation in it, and removes the steps for which its
   * `seconds` leave no time.
   * @param logs A folder for the logs of the store.
   */
  constructor(public plan: Plan, readonly logs: string, readonly history = new Journal()) {}

  /** Has the writer carried out both an append and a read? If not, the adapter may be at fault. */
  get hasWorked(): boolean {
    return this.answers.works("append") && this.answers.works("read");
  }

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
    const steps = withNamedMaintenance(this.plan.steps, connection.store);
    this.plan = { ...this.plan, steps };
    connection.claimMachine = () => seat.claim();
    const events = wantsEvents && connection.can("events");
    const reset = await connection.call("reset", {
      volume: FIRST_VOLUME,
      seed: this.plan.seed,
      logs: this.logs,
      events,
      faults: [...new Set(faultsIn(steps).map((fault) => FAULTS[fault].request))],
    });
    if (reset.outcome !== "ok") {
      throw connection.error(`cannot reset: ${reset.error ?? reset.outcome}`);
    }
    const operator = new Operator(connection, this.plan, this.history, seat);
    this.answers = operator.clients.answers;
    await operator.begin();
    await this.#takeSteps(operator, connection);
    const hasLostWriter = operator.claims.hasStalled &&
      operator.nodes.writers.values().some((node) => operator.nodes.health.faulty.has(node));
    await operator.finish();
    // Every run ends with a restart, so that restart is no evidence of a fault or a mechanism.
    this.faults = new Map([...operator.nodes.faults, ...operator.hazards]);
    const evidence = { type: "ok", until: Infinity, hasLostWriter: false } as const;
    this.exercised = mechanismsOf(operator, connection.store, evidence);
    this.endOfSchedule = this.history.length;
    await operator.readAfterRestart();
    this.doubt = operator.claims.doubt;
    this.commits = operator.clients.commits.values().reduce((sum, count) => sum + count, 0);
    this.values = valuesReport(operator, connection.store.consistency);
    if (events) this.protocol = await monitored(connection);
    this.suspects = new Map(this.violated.map((rule) => {
      const until = Math.min(this.#endOf(rule), this.endOfSchedule);
      const isProvoked = this.history.actions.some(({ line }) => line <= until) ||
        operator.nodes.mayHaveNewWriter(until);
      const attempts = { type: "invoke", until, hasLostWriter } as const;
      return [rule.id, isProvoked ? mechanismsOf(operator, connection.store, attempts) : []];
    }));
  }

  async #takeSteps(operator: Operator, connection: Connection): Promise<void> {
    const { seconds, ...plan } = this.plan;
    const began = connection.now;
    const taken: string[] = [];
    if (seconds !== undefined) this.plan = { ...plan, steps: taken };
    for (const [i, step] of plan.steps.entries()) {
      const passed = (connection.now - began) / 1000;
      if (passed >= (seconds ?? Infinity)) return;
      if (seconds !== undefined) this.onProgress?.(passed);
      taken.push(step);
      const reason = whyUnsupported(step, connection.store);
      const later = plan.steps.slice(i + 1);
      const miss = reason ? { isUnsupported: true, reason } : await operator.take(step, later);
      if (miss !== undefined) this.misses.push({ step, ...miss });
      if (operator.claims.hasStalled) return;
    }
  }

  /**
   * The history line by which a rule was violated. A stall lasts beyond the line that it cites, and a
   * protocol rule cites a line of the trace.
   */
  #endOf(rule: InvariantReport): number {
    const isCited = rule.id !== "store-makes-progress" && this.values!.invariants.includes(rule);
    return isCited ? rule.violation!.line : Infinity;
  }
}

/** What counts as evidence of a mechanism. */
interface Evidence {
  /** Which events of the operator's requests count. */
  readonly type: "ok" | "invoke";
  /** The last history line that counts. */
  readonly until: number;
  /** True to count failover although there was no new writer. */
  readonly hasLostWriter: boolean;
}

/** The mechanisms of which a run has evidence. */
function mechanismsOf(
  { clients: { history }, nodes }: Operator,
  store: Store,
  { type, until, hasLostWriter }: Evidence,
): Mechanism[] {
  const requests = history.actions.filter((one) => one.type === type && one.line <= until);
  const has = (verb: string) => requests.some(({ f }) => f === verb);
  const evidence: Record<Mechanism, boolean> = {
    "quorum writes": nodes.hitSomeAt < until || has("remove-member"),
    "ordered commit": true,
    failover: has("failover") || nodes.mayHaveNewWriter(until) || hasLostWriter,
    backtrack: has("backtrack") || requests.some(({ f, mark }) => f === "clone" && mark),
    clones: has("clone"),
  };
  return MECHANISMS.filter((mechanism) => evidence[mechanism] && hasMechanism(store, mechanism));
}

/** Checks the history, and adds the broken claims that the history alone does not show. */
function valuesReport({ clients, claims }: Operator, level: Level): FileReport {
  const history = new History();
  for (const [line, event] of clients.history.entries()) history.add(event, line);
  const report = historyReport(history, HISTORY_FILE, level);
  const shown = violatedIn(report).map(({ id }) => id);
  const unshown = [...claims.broken.values()].filter(({ rule }) => !shown.includes(rule));
  if (unshown.length === 0) return report;
  const broken = unshown.map((claim, i): InvariantReport => ({
    id: claim.rule,
    code: claim.rule,
    ...{ ...RULES, ...CLAIMED_RULES }[claim.rule],
    verdict: "violated",
    checks: 0,
    violations: 1,
    unknowns: 0,
    violation: violationOf(claim, report.invariants.length + i),
  }));
  const others = report.invariants.filter(({ id }) => !broken.some((one) => one.id === id));
  // A loss that the history alone does not show would make the levels that it passes misleading.
  const { consistency: _, ...withoutLevels } = report;
  const isLost = unshown.some(({ rule }) => rule === "commit-is-never-lost");
  return {
    ...isLost ? withoutLevels : report,
    verdict: "violated",
    invariants: [...others, ...broken],
  };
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
