/**
 * Checks a history against the claims with which it begins: the store must not stall under the faults
 * that it tolerates, and must not commit without a quorum.
 *
 * @module
 */
import type { Anomaly, CitedOperation } from "./citation.ts";
import { type Claims, covers } from "./claims.ts";
import {
  FIRST_VOLUME,
  hasChanged,
  type HistoryEvent,
  isWrite,
  type Outcome,
  type Step,
} from "./event.ts";
import { Health } from "./health.ts";
import type { ClaimedRule } from "./rules.ts";

/** What a stall lacks. The text completes "after this, ... in 20 s". */
function lackOf({ awaited, volume, mark, operation, nodes = [] }: HistoryEvent): string {
  if (awaited === "commit") return `${volume} acknowledged no commit`;
  if (awaited === "read") return `${volume} answered no read`;
  if (awaited === "restore") return `the mark ${mark} could not be restored`;
  if (awaited === "prepared") return "the prepared transaction could not be committed";
  if (awaited === "repeat") return `the interrupted "${operation}" could not be repeated`;
  return `${nodes.join(", ")} did not return`;
}

/** The loss that would explain a stall. The text completes "the store ...". */
function lossOf({ awaited }: HistoryEvent): string {
  if (awaited === "restore") return "has lost a part of its backup";
  return awaited === "prepared" ? "has lost the prepared transaction" : "no longer opens";
}

/** The violations of the claims so far. Only the first violation of a rule is kept. */
export class ClaimCheck {
  readonly anomalies: Map<ClaimedRule, Anomaly> = new Map();
  /** How many commits each rule was checked on. */
  readonly checks: Record<ClaimedRule, number> = {
    "commit-needs-quorum": 0,
    "store-makes-progress": 0,
  };
  readonly #health: Health;
  /** The operator's last request that took effect. */
  #lastAction: CitedOperation | undefined;
  /** The lines of the writer's last commit and last read on each volume. */
  readonly #lastAnswers = { commit: new Map<string, number>(), read: new Map<string, number>() };

  constructor(readonly claims: Claims) {
    this.#health = new Health(claims);
  }

  /** Notes the invocation of an operator's request, and returns the function for its completion. */
  beginAction(event: HistoryEvent): (outcome: Outcome, line: number) => void {
    const end = this.#health.begin(event);
    return (outcome, line) => {
      end(outcome, line);
      const text = `${event.f} ${event.node ?? event.volume ?? ""}`.trim();
      if (outcome === "ok") this.#lastAction = { line, text };
    };
  }

  /** Notes a transaction on the writer that has ended with `ok`. */
  acknowledge(volume: string, steps: readonly Step[], began: number, line: number): void {
    if (!steps.every(isWrite)) this.#lastAnswers.read.set(volume, line);
    if (!steps.some(isWrite)) return;
    this.#lastAnswers.commit.set(volume, line);
    this.checks["store-makes-progress"]++;
    if (!steps.some(hasChanged)) return;
    // A clone may have nodes of its own.
    if (this.#health.dead.size > 0 && volume === FIRST_VOLUME) this.#checkQuorum(began, line);
  }

  #checkQuorum(began: number, line: number): void {
    const { dead, removed } = this.#health;
    const { nodes, tolerates: { wiped } } = this.claims;
    const all = nodes.map(({ name }) => name);
    // A removed node is lost already, so it takes its share of the tolerance as a running node does.
    const down = all.filter((node) => !removed.has(node) && (dead.get(node) ?? Infinity) < began);
    if (down.length === 0) return;
    this.checks["commit-needs-quorum"]++;
    const running = all.filter((node) => !down.includes(node));
    if (!covers(wiped, nodes, running)) return;
    const since = Math.max(...down.map((node) => dead.get(node)!));
    const who = running.length > 0 ? `only ${running.join(", ")}` : "no node";
    this.#report("commit-needs-quorum", {
      name: "commit without a quorum",
      why: `acknowledged while ${who} ran`,
      operations: [
        { line: since, text: `${down.join(", ")} are down` },
        { line, text: `T${line} ok` },
      ],
      given: [
        `T${line} wrote, and ${down.join(", ")} were down from before it began until it ended`,
        `the store declares that it survives the loss of "${wiped}"`,
      ],
      so: ["such a loss can destroy every copy of this commit, unless `crash` did not stop a node"],
    });
  }

  /** Notes that the operator has waited in vain for the store's time to recover. */
  addTimeout(event: HistoryEvent): void {
    if (!this.#health.isStall(event)) return;
    const { error, exits, starts, seconds = this.claims.recoverySeconds } = event;
    const patience = starts === undefined ? `${seconds} s` : `${starts} starts`;
    const ended = Object.entries(exits ?? {}).map(([node, how]) => `${node} has ended with ${how}`);
    this.#report("store-makes-progress", {
      name: "stall",
      why: `after this, ${lackOf(event)} in ${patience}`,
      operations: this.#lastProgress(event),
      given: [
        ...this.#faultsText(),
        ...ended,
        ...error ? `the last error: ${error}`.split("\n").map((line) => line.trim()) : [],
      ],
      so: [`the store ${lossOf(event)}, is stuck, or needs a higher recoverySeconds`],
    });
  }

  #faultsText(): string[] {
    const { outOfService, faulty } = this.#health;
    if (outOfService.size === 0) return ["no fault was in force"];
    const faults = [...outOfService].map((node) =>
      `${node} (${faulty.get(node)?.name ?? "removed"})`
    );
    return [
      `out of service: ${faults.join(", ")}`,
      `the store declares that it commits with "${this.claims.tolerates.down}" down`,
    ];
  }

  /** The operator's last action, and then the last answer of the awaited kind, if that is later. */
  #lastProgress({ awaited, volume = FIRST_VOLUME }: HistoryEvent): CitedOperation[] {
    const cited = this.#lastAction ? [this.#lastAction] : [];
    const isAnswer = awaited === "commit" || awaited === "read";
    const line = isAnswer ? this.#lastAnswers[awaited].get(volume) ?? 0 : 0;
    if (line > (this.#lastAction?.line ?? 0)) {
      cited.push({ line, text: `T${line} ok: the last ${awaited} on ${volume}` });
    }
    return cited.length > 0 ? cited : [{ line: 1, text: "the start" }];
  }

  #report(rule: ClaimedRule, anomaly: Omit<Anomaly, "rule">): void {
    if (!this.anomalies.has(rule)) this.anomalies.set(rule, { rule, ...anomaly });
  }
}
