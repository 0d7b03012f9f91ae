/**
 * The operator's end of a connection: it waits, sends requests and records them, and keeps the
 * clients at work meanwhile. Several of its waits may overlap.
 *
 * @module
 */
import { type Effect, Health, type HistoryEvent } from "../../../spec/history/mod.ts";
import type { Reply, Requests } from "../api/adapter.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { gistOf } from "./answers.ts";
import type { Clients } from "./clients.ts";
import type { CpuShare } from "./concurrent_runs.ts";
import type { RecordingClient } from "./recording_client.ts";

/** A request that is recorded in the history. */
export interface RecordedRequest {
  /** The name of the request. */
  readonly f: string;
  readonly fields: object;
  /** For a fault: what it does to its node. */
  readonly effect?: Effect;
  /** The request that the adapter gets, if the history has it under another name or with other fields. */
  readonly sent?: readonly [op: keyof Requests, fields: object];
}

/** The fraction of a timeout after which the operator retries a request. */
export const RETRY = 0.2;

/** The fraction of a timeout for which the operator waits for a store whose nodes are all dead. */
const PATIENCE_WITHOUT_NODES = 0.05;

/** The number of timeouts without progress after which nodes that may have given up are revived. */
export const TIMEOUTS_BEFORE_REVIVAL = 3;

/** The number of timeouts after which a hopeless wait ends. A revival comes first. */
const TIMEOUTS_IF_HOPELESS = TIMEOUTS_BEFORE_REVIVAL + 1;

/** The requests of one run. All times are in milliseconds, on the clock of the connection. */
export class OperatorSession {
  /** The health of the nodes, by the requests that are recorded so far. */
  readonly health: Health;
  /** Sends single transactions, and keeps the history. */
  readonly recorder: RecordingClient;
  /** How often each fault, and each operation, has happened. */
  readonly happened = new Map<string, number>();
  /** True once the store has missed a deadline that it declares. */
  hasStalled = false;
  /** How long the store takes to replace its writer, once the run has shown that. */
  measuredTakeover: number | undefined;
  /** Called whenever a recorded request is sent. */
  onAction: ((action: RecordedRequest) => void) | undefined;
  /** A time at which the present wait must end, if it is in the future. */
  alarm = -Infinity;
  /** The gists of the errors with which the store has stalled in earlier runs. */
  lastingErrors: ReadonlySet<string> = new Set();
  /** Returns true once nobody needs the result of the run. Waits for progress then end at once. */
  isCut: () => boolean = () => false;
  readonly #cpuShare: CpuShare;
  /** The processes of the history that have an open request of the operator. */
  readonly #busy = new Set<string>();
  /** The one wait for replies, which overlapping waits share. */
  #waiting: Promise<void> | undefined;

  /** @param hasOverlaps True if the schedule runs operations inside each other. */
  constructor(
    readonly connection: AdapterConnection,
    readonly clients: Clients,
    cpuShare: CpuShare,
    hasOverlaps: boolean,
  ) {
    const { consistency, nodes, instances, fixedLeader, tolerates, recoverySeconds } =
      connection.store;
    const { arbiters, bucket, connections, feed } = connection.store;
    const placed = { nodes, instances, ...arbiters.length > 0 && { arbiters } };
    const declared = { consistency, ...placed, fixedLeader, tolerates, recoverySeconds };
    const backtracksOnline = bucket && connections || hasOverlaps;
    this.recorder = clients.recorder;
    this.recorder.record({
      type: "claims",
      claims: {
        ...declared,
        ...backtracksOnline && { backtracksOnline },
        ...clients.readers && { feed },
      },
    });
    this.health = new Health(declared);
    this.#cpuShare = cpuShare;
  }

  /** The timeout of a client. */
  get timeout(): number {
    return this.connection.store.timeoutSeconds * 1000;
  }

  /** How long the store may take to recover. */
  get recovery(): number {
    return this.connection.store.recoverySeconds * 1000;
  }

  /** How long the store takes to replace its writer, or a guess. */
  get takeover(): number {
    return this.measuredTakeover ?? this.timeout / 2;
  }

  /** How long to wait for progress now. A store may reject requests while it has no quorum. */
  get patience(): number {
    if (this.health.hasQuorum) return this.recovery;
    return this.health.areAllDead ? PATIENCE_WITHOUT_NODES * this.timeout : this.timeout;
  }

  /** May a read on the writer lack a commit that was acknowledged before the read began? */
  get mayReadStale(): boolean {
    return this.connection.store.consistency !== "strict-serializable";
  }

  /** Counts a fault or an operation that has happened. */
  count(action: string): void {
    this.happened.set(action, (this.happened.get(action) ?? 0) + 1);
  }

  /**
   * Has `patience` passed since a time? The full time to recover counts only while other runs
   * leave the store enough processor time, because a verdict depends on it.
   */
  isOverdue(since: number, patience: number): boolean {
    const { now } = this.connection;
    if (now - since < this.#shortened(patience)) return false;
    if (this.#shortened(patience) < this.recovery) return true;
    const alone = now - this.#cpuShare.reserve();
    return Math.max(alone, this.#cpuShare.idleTimeSince(since)) >= patience;
  }

  /**
   * A wait is hopeless if no server runs and the operator starts none, or if the store returns an
   * error that has already lasted for a whole recovery time in an earlier run.
   */
  #shortened(patience: number): number {
    if (this.isCut()) return 0;
    const { error = "", hasExited } = this.recorder.answers.last ?? {};
    const isHopeless = hasExited && this.health.faulty.size === 0 ||
      this.lastingErrors.has(gistOf(error));
    return isHopeless ? Math.min(patience, TIMEOUTS_IF_HOPELESS * this.timeout) : patience;
  }

  /** Runs the workload for `duration`, or until `isDone`. Returns whether `isDone` became true. */
  async work(duration: number, isDone = () => false): Promise<boolean> {
    const { connection } = this;
    const deadline = connection.now + duration;
    while (!isDone()) {
      const { now } = connection;
      if (now >= deadline) return false;
      this.clients.work();
      const untilAlarm = this.alarm > now ? this.alarm - now : Infinity;
      this.#waiting ??= connection.wait(Math.min(untilAlarm, this.clients.longestRest))
        .finally(() => this.#waiting = undefined);
      await this.#waiting;
    }
    return true;
  }

  /** Runs the workload for a time that may be shorter than a tick. */
  async pause(duration: number): Promise<void> {
    this.alarm = this.connection.now + duration;
    await this.work(duration);
  }

  /**
   * Repeats `attempt` while it returns false. Returns its result, or undefined once `patience` has
   * passed.
   *
   * @param rescue Called after each failed attempt, with the time at which the wait began. If it
   * returns true, the wait begins anew.
   */
  async retry<T>(
    patience: () => number,
    attempt: () => Promise<T | undefined | false>,
    rescue?: (since: number) => Promise<boolean>,
  ): Promise<T | undefined> {
    let since = this.connection.now;
    let allowed = patience();
    for (;;) {
      const result = await attempt();
      if (result !== false) return result;
      // A store whose quorum has just returned gets its whole time to recover.
      if (patience() > allowed) since = this.connection.now;
      allowed = patience();
      // If the time runs out during `rescue`, try once more: the store may have recovered meanwhile.
      const isLate = this.connection.now - since >= this.#shortened(allowed);
      if (await rescue?.(since)) since = this.connection.now;
      else if (isLate && this.isOverdue(since, allowed)) return undefined;
      await this.work(Math.min(RETRY * this.timeout, allowed));
    }
  }

  /** Waits until no transaction is open on `volume`, or on any volume if none is given. */
  async drain(volume?: string): Promise<void> {
    await this.work(Infinity, () => !this.recorder.isBusy(volume));
  }

  /** Sends a request without recording it. The clients work until it is answered. */
  async ask<Name extends "writer" | "inspect" | "release" | "get-version">(
    op: Name,
    fields: Requests[Name],
  ): Promise<Reply> {
    let reply: Reply | undefined;
    this.connection.send(op, fields, (answer) => reply = answer);
    await this.work(Infinity, () => reply !== undefined);
    this.recorder.answers.add(op, reply!);
    return reply!;
  }

  /** Sends a request, and records it in the history. The clients work until it is answered. */
  async act<Name extends keyof Requests>(f: Name, fields: Requests[Name]): Promise<Reply> {
    const [reply] = await this.actAtOnce([{ f, fields }]);
    return reply!;
  }

  /** Like {@link act}, for a request that the history has as `f`, with the fields `recorded`. */
  async actAs<Name extends keyof Requests>(
    f: string,
    recorded: object,
    op: Name,
    fields: Requests[Name],
  ): Promise<Reply> {
    const [reply] = await this.actAtOnce([{ f, fields: recorded, sent: [op, fields] }]);
    return reply!;
  }

  /** Sends requests concurrently, records them, and returns the replies in order. */
  async actAtOnce(actions: readonly RecordedRequest[]): Promise<Reply[]> {
    const replies = new Map<RecordedRequest, Reply>();
    for (const action of actions) this.#send(action, (reply) => replies.set(action, reply));
    await this.work(Infinity, () => replies.size === actions.length);
    return actions.map((action) => replies.get(action)!);
  }

  #send(action: RecordedRequest, onReply: (reply: Reply) => void): void {
    const { f, fields, effect, sent: [op, sent] = [f, fields] } = action;
    const process = this.#freeProcess();
    const request = { process, f, ...fields, ...effect && { effect } };
    this.#busy.add(process);
    this.recorder.record({ type: "invoke", ...request });
    const end = this.health.begin({ type: "invoke", ...request });
    this.onAction?.(action);
    this.connection.send(op as never, sent as never, (reply) => {
      const { outcome, error, object } = reply;
      const type = outcome === "unsupported" ? "failed" : outcome;
      this.#busy.delete(process);
      this.recorder.answers.add(op, reply);
      this.recorder.answers.last = reply;
      end(
        type,
        this.recorder.record({ type, ...request, ...error && { error }, ...object && { object } }),
      );
      onReply(reply);
    });
  }

  /** Records a fault that has begun without a request of its own. */
  noteFault(f: string, node: string, effect: Effect, call?: string): void {
    const request = { process: this.#freeProcess(), f, node, effect, ...call && { call } };
    this.recorder.record({ type: "invoke", ...request });
    const end = this.health.begin({ type: "invoke", ...request });
    end("ok", this.recorder.record({ type: "ok", ...request }));
  }

  #freeProcess(): string {
    let process = "operator";
    for (let nth = 2; this.#busy.has(process); nth++) process = `operator ${nth}`;
    return process;
  }

  /** For each node whose server has ended by itself, how it has ended, if the adapter can tell. */
  async exits(): Promise<ReadonlyMap<string, string>> {
    const { nodes = [] } = this.connection.can("inspect") ? await this.ask("inspect", {}) : {};
    return new Map(nodes.flatMap(({ name, exit }) => exit === undefined ? [] : [[name, exit]]));
  }

  /**
   * Records that the operator has waited in vain for the store's whole recovery time, or until the
   * wait was hopeless. The checker decides whether that is a violation.
   */
  async giveUp(
    { error, ...what }:
      & Pick<HistoryEvent, "awaited" | "volume" | "mark" | "nodes" | "reader">
      & { readonly error?: string | undefined },
  ): Promise<void> {
    const waited = this.#shortened(this.recovery);
    const exits = await this.exits();
    const event: HistoryEvent = {
      type: "timeout",
      ...what,
      ...error && { error },
      ...waited < this.recovery && { seconds: waited / 1000 },
      ...exits.size > 0 && { exits: Object.fromEntries(exits) },
    };
    this.recorder.record(event);
    this.hasStalled ||= this.health.isStall(event);
  }
}
