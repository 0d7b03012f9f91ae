/**
 * The operator of a run: takes the steps of a schedule while the clients work, and notices what a
 * history alone does not show: a store that stalls, or that commits without a quorum.
 *
 * @module
 */
import { type Anomaly, FIRST_VOLUME } from "../../../spec/history/mod.ts";
import { Clients, type Transaction } from "./clients.ts";
import type { Connection } from "../protocol/connection.ts";
import { Layout } from "../scenarios/node_sets.ts";
import type { Reply, Requests } from "../protocol/protocol.ts";
import type { Seat } from "./crowd.ts";
import { Health } from "./health.ts";
import { type Fault, FAULTS, isFault, kills } from "../scenarios/faults.ts";
import { withLosableSets } from "../scenarios/schedule.ts";

/** The rules that follow from what a store claims to tolerate. */
export const CLAIMED_RULES = {
  "commit-needs-quorum": {
    statement: "No commit is acknowledged while only nodes run that the store claims it can lose.",
    source: "Verbitski et al., SIGMOD 2017, section 2.1",
  },
  "store-makes-progress": {
    statement: "A store commits under the faults that it claims to tolerate, and after all faults.",
    source: "Verbitski et al., SIGMOD 2017, section 2.1",
  },
} as const;

/** A violation of one of the {@link CLAIMED_RULES}. */
export type BrokenClaim = Omit<Anomaly, "rule"> & { readonly rule: keyof typeof CLAIMED_RULES };

/** Why a step did not happen. */
export interface Miss {
  readonly isUnsupported: boolean;
  readonly reason: string;
}

type Action = Exclude<keyof Requests, "reset" | "transact" | "writer" | "tick" | "events">;

/**
 * The maximum number of transactions per timeout period, so that a fast store's history stays
 * small.
 */
const TRANSACTIONS_PER_TIMEOUT = 100;

/** The fraction of a timeout after which the operator retries a request. */
const RETRY = 0.2;

/** The number of timeouts without a commit after which nodes that may have given up are replaced. */
const TIMEOUTS_BEFORE_REVIVAL = 3;

const missed = (reason: string): Miss => ({ isUnsupported: false, reason });

function missOf({ outcome, error }: Reply): Miss | undefined {
  if (outcome === "ok") return undefined;
  const reason = `the adapter answered "${outcome}"${error ? `: ${error}` : ""}`;
  return { isUnsupported: outcome === "unsupported", reason };
}

/** Drives a store that was just reset. */
export class Operator {
  readonly clients: Clients;
  readonly brokenClaims = new Map<BrokenClaim["rule"], BrokenClaim>();
  /** The nodes that were seen as the writer. */
  readonly writers = new Set<string>();
  /** How often each fault has happened. */
  readonly faults = new Map<Fault, number>();
  readonly #connection: Connection;
  readonly #seat: Seat;
  readonly #seed: number;
  /** The volume of each mark. */
  readonly #marks = new Map<string, string>();
  readonly #volumesMade = new Set([FIRST_VOLUME]);
  #health: Health;
  /** The start of the period in which transactions are being counted. */
  #counted = -Infinity;

  constructor(connection: Connection, seed: number, seat: Seat) {
    this.#connection = connection;
    this.#seat = seat;
    this.#seed = seed;
    this.#health = new Health(new Layout(connection.store.nodes), connection.store.tolerates);
    this.clients = new Clients(connection, seed, (commit) => this.#checkQuorum(commit));
  }

  /** Numbers the nodes starting with the writer, and connects the clients. */
  async begin(): Promise<void> {
    const writer = await this.#retry(this.#recovery, () => this.#writer());
    const { nodes, tolerates } = this.#connection.store;
    this.#health = new Health(new Layout(nodes, writer), tolerates);
    this.clients.connect(FIRST_VOLUME);
  }

  /** Takes a step of the schedule. Returns the reason if the step did not happen. */
  async take(step: string): Promise<Miss | undefined> {
    const [verb = "", word = "", ...words] = withLosableSets(step, this.#connection.store).split(
      " ",
    );
    if (verb === "clients" || verb === "commit" || verb === "wait") {
      await this.#takeWorkloadStep(verb, Number(word));
      return undefined;
    }
    if (verb === "heal") return await this.#heal(await this.#select(word));
    if (isFault(verb)) return await this.#harm(verb, word);
    const volume = word || FIRST_VOLUME;
    if (!this.clients.volumes.includes(volume)) return missed(`there is no volume ${volume}`);
    if (verb === "idle") {
      this.clients.leaveIdle(volume);
      return undefined;
    }
    if (verb === "failover") return missOf(await this.#insist(() => this.#failOver()));
    if (verb === "mark") return await this.#mark(volume, words[0]!);
    if (verb === "backtrack") return await this.#backtrack(volume, words[0]!);
    return await (verb === "clone"
      ? this.#clone(volume, words[0]!, words[1])
      : this.#delete(volume));
  }

  async #takeWorkloadStep(verb: "clients" | "commit" | "wait", count: number): Promise<void> {
    if (verb === "clients") this.clients.active = count;
    else if (verb === "commit") await this.#commit(count);
    else await this.#work(count / 100 * this.#timeout);
  }

  /** Heals every node, commits on every volume, and reads everything. */
  async finish(): Promise<void> {
    const hasStalled = () => this.brokenClaims.has("store-makes-progress");
    await this.#heal([...this.#health.faulty.keys()]);
    if (!hasStalled()) await this.#commit(1);
    this.clients.active = 0;
    // On a slow store, the reads would time out behind the transactions that are still open.
    await this.#work(Infinity, () => !this.clients.isBusy());
    if (this.clients.volumes.includes(FIRST_VOLUME)) await this.#writer();
    for (const volume of this.clients.volumes) {
      const isRead = await this.#readAll(volume, hasStalled() ? this.#timeout : this.#recovery);
      if (!isRead) this.#stall(`${volume} answered no read`);
    }
    await this.#work(Infinity, () => !this.clients.isBusy());
  }

  /** The timeout of a client. Unit: milliseconds. */
  get #timeout(): number {
    return this.#connection.store.timeoutSeconds * 1000;
  }

  get #recovery(): number {
    return this.#connection.store.recoverySeconds * 1000;
  }

  /**
   * Has `patience` passed since a time? The full time to recover counts only while no other run
   * loads the machine, because a verdict depends on it.
   */
  #isOverdue(since: number, patience: number): boolean {
    const { now } = this.#connection;
    if (now - since < patience) return false;
    return patience < this.#recovery || now - this.#seat.claim() >= patience;
  }

  /** Runs the workload for `duration`, or until `isDone`. Returns whether `isDone` became true. */
  async #work(duration: number, isDone = () => false): Promise<boolean> {
    const connection = this.#connection;
    const deadline = connection.now + duration;
    while (!isDone()) {
      const { now } = connection;
      if (now >= deadline) return false;
      if (now >= this.#counted + this.#timeout) {
        this.#counted = now;
        this.clients.allowance = TRANSACTIONS_PER_TIMEOUT;
      }
      this.clients.work();
      await connection.wait();
    }
    return true;
  }

  /**
   * Repeats `attempt` while it returns false. Returns its result, or undefined after `duration`.
   */
  async #retry<T>(duration: number, attempt: () => Promise<T | undefined | false>) {
    const began = this.#connection.now;
    for (;;) {
      const result = await attempt();
      if (result !== false) return result;
      if (this.#isOverdue(began, duration)) return undefined;
      await this.#work(RETRY * this.#timeout);
    }
  }

  /**
   * How long to retry a rejected action. A store may reject actions under faults beyond its
   * tolerance.
   */
  get #patience(): number {
    return this.#health.isTolerated ? this.#recovery : this.#timeout;
  }

  // Requests.

  /** Sends a request, and records it in the history. The clients work until it is answered. */
  async #act<Name extends Action>(f: Name, fields: Requests[Name]): Promise<Reply> {
    const process = "operator";
    this.clients.record({ type: "invoke", process, f, ...fields });
    const reply = await this.#ask(f, fields);
    this.#recordEnd(process, f, fields, reply);
    return reply;
  }

  async #ask<Name extends keyof Requests>(op: Name, fields: Requests[Name]): Promise<Reply> {
    let reply: Reply | undefined;
    this.#connection.send(op, fields, (answer) => reply = answer);
    await this.#work(Infinity, () => reply !== undefined);
    return reply!;
  }

  #recordEnd(process: string, f: string, fields: object, { outcome, error }: Reply): number {
    const type = outcome === "unsupported" ? "failed" : outcome;
    return this.clients.record({ type, process, f, ...fields, ...error && { error } });
  }

  /** Sends one request per node concurrently, records them, and returns the replies in order. */
  async #actOn(
    nodes: readonly string[],
    actionFor: (node: string) => Action,
    details: object = {},
  ): Promise<Reply[]> {
    const replies = new Map<string, Reply>();
    for (const node of nodes) {
      const f = actionFor(node);
      const process = `operator of ${node}`;
      const fields = { node, ...details };
      this.clients.record({ type: "invoke", process, f, ...fields });
      this.#connection.send(f, fields, (reply) => {
        replies.set(node, reply);
        this.#recordEnd(process, f, fields, reply);
      });
    }
    await this.#work(Infinity, () => replies.size === nodes.length);
    return nodes.map((node) => replies.get(node)!);
  }

  /** Repeats an action while it fails. */
  async #insist(action: () => Promise<Reply>): Promise<Reply> {
    let reply: Reply;
    await this.#retry(this.#patience, async () => {
      reply = await action();
      return reply.outcome !== "failed";
    });
    return reply!;
  }

  // Faults.

  /** Returns the writer's node: false while there is none, undefined if the adapter cannot tell. */
  async #writer(): Promise<string | false | undefined> {
    if (!this.#connection.can("writer")) return undefined;
    const { outcome, node } = await this.#ask("writer", { volume: FIRST_VOLUME });
    if (outcome === "ok") this.writers.add(node!);
    return outcome === "ok" && node!;
  }

  async #select(set: string): Promise<readonly string[]> {
    if (set === "all") {
      return [...new Set([...this.#health.layout.all, ...this.#health.faulty.keys()])];
    }
    if (set !== "writer") return this.#health.layout.select(set);
    if (!this.clients.volumes.includes(FIRST_VOLUME)) return [];
    const writer = await this.#retry(this.#patience, () => this.#writer());
    if (writer !== undefined) this.clients.stayWith(writer);
    return writer === undefined ? [] : [writer];
  }

  /** Injects a fault into those nodes of a set that can have it. */
  async #harm(fault: Fault, set: string): Promise<Miss | undefined> {
    const health = this.#health;
    const named = await this.#select(set);
    // The writer may be the only node of its AZ, so two steps may name the same node.
    if (named.length > 0 && named.every((node) => health.faulty.get(node) === fault)) {
      return undefined;
    }
    const nodes = named.filter((node) => health.admits(node, fault));
    if (nodes.length === 0) return missed("no such node is in service");
    if (FAULTS[fault].effect === "data" && !health.canLose(nodes)) {
      return { isUnsupported: true, reason: "the store does not claim to survive that" };
    }
    const miss = await this.#inject(fault, nodes);
    if (miss === undefined) this.faults.set(fault, (this.faults.get(fault) ?? 0) + 1);
    return miss;
  }

  async #inject(fault: Fault, nodes: readonly string[]): Promise<Miss | undefined> {
    const health = this.#health;
    const { request } = FAULTS[fault];
    const replies = await this.#actOn(nodes, () => request, this.#detailsOf(fault, nodes));
    for (const [i, node] of nodes.entries()) {
      const { outcome } = replies[i]!;
      if (outcome === "ok" || outcome === "unknown") health.harm(node, fault);
      const isKilled = outcome === "ok" && kills(fault);
      if (isKilled && !health.dead.has(node)) health.dead.set(node, this.clients.history.length);
    }
    return replies.map(missOf).find(Boolean);
  }

  /** The fields that the request for a fault has besides its node. */
  #detailsOf(fault: Fault, nodes: readonly string[]): object {
    if (fault === "damage") return { seed: this.#seed + this.clients.history.length };
    if (FAULTS[fault].request !== "partition") return {};
    const others = this.#health.layout.all.filter((node) => !nodes.includes(node));
    return {
      // The first of the other nodes is the bridge, which sees both sides.
      peers: fault === "bridge" ? others.slice(1) : others,
      direction: fault === "block-in" ? "in" : fault === "block-out" ? "out" : "both",
    };
  }

  /**
   * Heals nodes, with retries, because a node may be unable to return until the others have, or
   * until there is a new writer.
   */
  async #heal(nodes: readonly string[]): Promise<Miss | undefined> {
    const { faulty, dead } = this.#health;
    const left = () => nodes.filter((node) => faulty.has(node));
    const isComplete = left().length === faulty.size;
    const remedy = (node: string) => kills(faulty.get(node)!) ? "restart" : "heal";
    let miss: Miss | undefined;
    await this.#retry(isComplete ? this.#recovery : this.#timeout, async () => {
      const tried = left();
      for (const node of tried) dead.delete(node);
      const misses = (await this.#actOn(tried, remedy)).map(missOf);
      for (const [i, node] of tried.entries()) if (!misses[i]) faulty.delete(node);
      miss = misses.find(Boolean);
      if (miss === undefined) return true;
      // A damaged node may refuse to start. It is then wiped, and the next attempt repairs it.
      await this.#inject("wipe", left().filter((node) => faulty.get(node) === "damage"));
      await this.#replaceFaultyWriter();
      return false;
    });
    if (miss && isComplete) this.#stall(`${left().join(", ")} did not return`, miss.reason);
    return miss;
  }

  /**
   * Does what an operator would with nodes that may have given up: restarts those that have had a
   * disk fault, and wipes and repairs those with a damaged file.
   */
  async #revive(): Promise<void> {
    const { faulty, shaken, damaged } = this.#health;
    const stuck = [...shaken.union(damaged)].filter((node) => !faulty.has(node));
    if (stuck.length === 0) return;
    await this.#inject("crash", stuck.filter((node) => !damaged.has(node)));
    await this.#inject("wipe", stuck.filter((node) => damaged.has(node)));
    await this.#heal(stuck);
  }

  async #failOver(): Promise<Reply> {
    const writer = await this.#writer();
    if (writer) this.clients.stayWith(writer);
    return await this.#act("failover", { volume: FIRST_VOLUME });
  }

  /**
   * Requests a failover if the writer is faulty or absent. If the adapter has no `failover`, the
   * store must fail over by itself.
   */
  async #replaceFaultyWriter(): Promise<void> {
    if (!this.#connection.can("failover") || !this.clients.volumes.includes(FIRST_VOLUME)) return;
    const writer = await this.#writer();
    if (!writer || this.#health.faulty.has(writer)) await this.#failOver();
  }

  // Commits.

  /**
   * Waits for `count` commits on each volume that is not idle, or only on the first volume during
   * faults. If commits stop, reports a stall, unless the faults exceed the store's tolerance: then
   * it gives up after one timeout.
   */
  async #commit(count: number): Promise<void> {
    const { clients } = this;
    const { active, commits } = clients;
    const volumes = clients.busyVolumes.filter((one) =>
      this.#health.faulty.size === 0 || one === FIRST_VOLUME
    );
    const before = new Map(commits);
    const made = (volume: string) => (commits.get(volume) ?? 0) - (before.get(volume) ?? 0);
    const total = () => volumes.reduce((sum, one) => sum + Math.min(count, made(one)), 0);
    clients.active ||= 1;
    clients.allowance = TRANSACTIONS_PER_TIMEOUT;
    await this.#replaceFaultyWriter();
    let since = this.#connection.now;
    while (total() < count * volumes.length) {
      const old = total();
      const hasCommitted = await this.#work(this.#timeout / 2, () => total() > old);
      if (hasCommitted) {
        since = this.#connection.now;
        clients.allowance = TRANSACTIONS_PER_TIMEOUT;
      } else if (!this.#isOverdue(since, this.#patience)) {
        const waited = this.#connection.now - since;
        if (waited >= TIMEOUTS_BEFORE_REVIVAL * this.#timeout) await this.#revive();
        await this.#replaceFaultyWriter();
      } else {
        const stalled = volumes.find((volume) => made(volume) < count);
        if (this.#health.isTolerated) {
          this.#stall(`${stalled} acknowledged no commit`, clients.lastError);
        }
        break;
      }
    }
    clients.active = active;
  }

  /** Reads every key of a volume. Returns false if `patience` passes without a successful read. */
  async #readAll(volume: string, patience: number): Promise<boolean> {
    const waiting = this.clients.readsOfAll(volume);
    let left = waiting.length;
    let open = 0;
    let due = -Infinity;
    const offer = () => {
      while (waiting.length > 0 && open < this.#connection.store.clients) {
        if (this.#connection.now < due) return;
        const request = waiting.shift()!;
        open++;
        this.clients.run(request, (isOk) => {
          open--;
          if (isOk) left--;
          else {
            waiting.push(request);
            due = this.#connection.now + RETRY * this.#timeout;
          }
        });
      }
    };
    while (left > 0) {
      const old = left;
      const since = this.#connection.now;
      await this.#work(Infinity, () => {
        offer();
        return left < old || this.#isOverdue(since, patience);
      });
      if (left === old) return false;
    }
    return true;
  }

  #lastOperation(): Anomaly["operations"] {
    const { history } = this.clients;
    const index = history.findLastIndex(({ f, type }) => f !== "txn" && type === "ok");
    const { f = "", node = "", volume = "" } = history[index] ?? {};
    return [{ line: Math.max(1, index + 1), text: `${f} ${node}${volume}`.trim() || "the start" }];
  }

  #stall(what: string, error?: string): void {
    if (this.brokenClaims.has("store-makes-progress")) return;
    const { tolerates, recoverySeconds } = this.#connection.store;
    const faults = [...this.#health.faulty].map(([node, fault]) => `${node} (${fault})`).join(", ");
    this.brokenClaims.set("store-makes-progress", {
      rule: "store-makes-progress",
      name: "stall",
      why: `after this, ${what} in ${recoverySeconds} s`,
      operations: this.#lastOperation(),
      given: [
        faults ? `out of service: ${faults}` : "every node is in service",
        ...faults ? [`the store claims to commit with "${tolerates.down}" down`] : [],
        ...error ? [`the last error: ${error}`] : [],
      ],
      so: ["the store is stuck, or needs a higher recoverySeconds in its hello"],
    });
  }

  #checkQuorum({ line: began, request: { volume } }: Transaction): void {
    if (this.#health.dead.size === 0 || volume !== FIRST_VOLUME) return;
    const { all } = this.#health.layout;
    const { wiped } = this.#connection.store.tolerates;
    const running = all.filter((node) => (this.#health.dead.get(node) ?? Infinity) >= began);
    if (running.length === all.length || !this.#health.layout.isWithin(running, wiped)) return;
    if (this.brokenClaims.has("commit-needs-quorum")) return;
    const line = this.clients.history.length;
    const dead = all.filter((node) => !running.includes(node)).join(", ");
    const since = Math.max(
      ...all.map((node) => running.includes(node) ? 0 : this.#health.dead.get(node)!),
    );
    this.brokenClaims.set("commit-needs-quorum", {
      rule: "commit-needs-quorum",
      name: "commit without a quorum",
      why: `acknowledged while ${
        running.length > 0 ? `only ${running.join(", ")}` : "no node"
      } ran`,
      operations: [{ line: since, text: `${dead} are down` }, { line, text: `T${line} ok` }],
      given: [
        `T${line} appended, and ${dead} were down from before it began until it ended`,
        `the store claims to survive the loss of "${wiped}"`,
      ],
      so: ["such a loss can destroy every copy of this commit, unless `crash` did not stop a node"],
    });
  }

  // Volumes.

  /** Retries a volume action while it fails, replacing a faulty writer between attempts. */
  #actOnVolume<Name extends Action>(f: Name, fields: Requests[Name]): Promise<Reply> {
    return this.#insist(async () => {
      const reply = await this.#act(f, fields);
      if (reply.outcome === "failed") await this.#replaceFaultyWriter();
      return reply;
    });
  }

  async #mark(volume: string, mark: string): Promise<Miss | undefined> {
    if (this.#marks.has(mark)) return missed(`${mark} exists`);
    const reply = await this.#actOnVolume("mark", { volume, mark });
    this.#marks.set(mark, reply.outcome === "ok" ? volume : "");
    return missOf(reply);
  }

  /** Reads a volume whose state is about to be discarded, and waits for its open transactions. */
  async #quiesce(volume: string): Promise<void> {
    this.clients.disconnect(volume);
    await this.#readAll(volume, this.#timeout);
    await this.#work(Infinity, () => !this.clients.isBusy(volume));
  }

  /** Backtracks a volume. If the outcome is unknown, the volume is not used again. */
  async #backtrack(volume: string, mark: string): Promise<Miss | undefined> {
    if (this.#marks.get(mark) !== volume) return missed(`${volume} has no mark ${mark}`);
    await this.#quiesce(volume);
    const reply = await this.#actOnVolume("backtrack", { volume, mark });
    this.#checkRestored(mark, reply);
    if (reply.outcome !== "unknown") this.clients.connect(volume);
    return missOf(reply);
  }

  async #clone(volume: string, as: string, mark: string | undefined): Promise<Miss | undefined> {
    if (this.#volumesMade.has(as)) return missed(`${as} exists`);
    if (mark && this.#marks.get(mark) !== volume) return missed(`${volume} has no mark ${mark}`);
    this.#volumesMade.add(as);
    const reply = await this.#actOnVolume("clone", { volume, as, ...mark && { mark } });
    if (mark) this.#checkRestored(mark, reply);
    if (reply.outcome === "ok") this.clients.connect(as);
    return missOf(reply);
  }

  /** A mark that cannot be restored although every node is in service has been lost. */
  #checkRestored(mark: string, { outcome, error }: Reply): void {
    if (outcome !== "failed" || this.#health.faulty.size > 0) return;
    this.#stall(`the mark ${mark} could not be restored`, error);
  }

  async #delete(volume: string): Promise<Miss | undefined> {
    if (this.clients.volumes.length === 1) return missed(`${volume} is the last volume`);
    await this.#quiesce(volume);
    const reply = await this.#actOnVolume("delete", { volume });
    if (/failed|unsupported/.test(reply.outcome)) this.clients.connect(volume);
    return missOf(reply);
  }
}
