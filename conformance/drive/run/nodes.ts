/**
 * What the operator does to nodes: it injects faults, ends them, and helps a store that is stuck.
 *
 * @module
 */
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Reply } from "../protocol/protocol.ts";
import { type Fault, FAULTS, kills } from "../schedule/faults.ts";
import type { Claims } from "./claims.ts";
import type { Health } from "./health.ts";
import { type Miss, missed, missOf, type Session, unsupported } from "./session.ts";

/** The number of timeouts without progress after which nodes that may have given up are revived. */
const TIMEOUTS_BEFORE_REVIVAL = 3;

/** The nodes of one run. */
export class Nodes {
  /** The nodes that were seen as the writer. */
  readonly writers = new Set<string>();
  /** The last history line at which the first writer was seen, before any other. */
  #firstWriterSeenAt = 0;
  /** How often each fault has happened. */
  readonly faults = new Map<Fault, number>();
  /** The history line at which a fault first hit some storage nodes and spared others. */
  hitSomeAt = Infinity;
  readonly #session: Session;
  readonly #claims: Claims;
  readonly #seed: number;

  constructor(session: Session, readonly health: Health, claims: Claims, seed: number) {
    this.#session = session;
    this.#claims = claims;
    this.#seed = seed;
  }

  /**
   * How long to wait for progress. A store may reject requests while it has no quorum.
   * Unit: milliseconds.
   */
  get patience(): number {
    return this.health.hasQuorum ? this.#session.recovery : this.#session.timeout;
  }

  /** Repeats an action while its outcome is one of `retried`, and returns the last reply. */
  async insist(
    action: () => Promise<Reply>,
    retried: readonly Reply["outcome"][] = ["failed"],
  ): Promise<Reply> {
    let reply: Reply;
    const attempt = async () => {
      reply = await action();
      return !retried.includes(reply.outcome);
    };
    await this.#session.retry(this.patience, attempt, (since) => this.revive(since));
    return reply!;
  }

  // The writer.

  /** Returns the writer's node: false while there is none, undefined if the adapter cannot tell. */
  async writer(): Promise<string | false | undefined> {
    if (!this.#session.connection.can("writer")) return undefined;
    const { outcome, node } = await this.#session.ask("writer", { volume: FIRST_VOLUME });
    if (outcome !== "ok") return false;
    this.writers.add(node!);
    if (this.writers.size === 1) this.#firstWriterSeenAt = this.#session.clients.history.length;
    return node!;
  }

  /** May the writer have changed before a history line? A store may change it by itself. */
  mayHaveNewWriter(line: number): boolean {
    return this.writers.size > 1 && this.#firstWriterSeenAt < line;
  }

  /**
   * Is a node left that could be the writer? Where writers are instances without data, one must be
   * declared or have been the writer.
   */
  get hasWriterLeft(): boolean {
    const { faulty, faultyInstances } = this.health;
    return faultyInstances < Number(this.#session.connection.store.instances) ||
      this.writers.values().some((node) => !faulty.has(node));
  }

  /** Requests a failover once. One client stays with the old writer. */
  async failOver(): Promise<Reply> {
    const writer = await this.writer();
    if (writer) this.#session.clients.stayWith(writer);
    return await this.#session.act("failover", { volume: FIRST_VOLUME });
  }

  /**
   * Requests a failover if the writer is faulty or absent. If the adapter has no `failover`, the
   * store must fail over by itself.
   */
  async replaceFaultyWriter(): Promise<void> {
    const { connection, clients } = this.#session;
    if (!connection.can("failover") || !clients.volumes.includes(FIRST_VOLUME)) return;
    const writer = await this.writer();
    if (!writer || this.health.outOfService.has(writer)) await this.failOver();
  }

  // Faults.

  /** Resolves a node set of a schedule. */
  async select(set: string): Promise<readonly string[]> {
    const { layout, faulty } = this.health;
    const { clients } = this.#session;
    if (set === "all") return [...new Set([...layout.all, ...faulty.keys()])];
    if (set !== "writer") return layout.select(set);
    if (!clients.volumes.includes(FIRST_VOLUME)) return [];
    const writer = await this.#session.retry(this.patience, () => this.writer());
    if (writer === undefined) return [];
    clients.stayWith(writer);
    return [writer];
  }

  /** Injects a fault into those of the named nodes that can have it. */
  async harm(fault: Fault, named: readonly string[]): Promise<Miss | undefined> {
    const { health } = this;
    // The writer may be the only node of its AZ, so two steps may name the same node.
    if (named.length > 0 && named.every((node) => health.faulty.get(node) === fault)) {
      return undefined;
    }
    const nodes = named.filter((node) => health.admits(node, fault));
    if (nodes.length === 0) return missed("no such node is in service");
    if (FAULTS[fault].effect === "data" && !health.canLose(nodes)) {
      return unsupported("the store does not claim to survive that");
    }
    if (FAULTS[fault].request === "partition" && this.#peersOf(fault, nodes).length === 0) {
      return unsupported("the store has too few nodes");
    }
    const line = this.#session.clients.history.length + 1;
    const miss = await this.#inject(fault, nodes);
    if (miss !== undefined) return miss;
    this.faults.set(fault, (this.faults.get(fault) ?? 0) + 1);
    const hit = health.layout.all.filter((node) => named.includes(node));
    const hasSpared = hit.length > 0 && hit.length < health.layout.all.length;
    if (hasSpared) this.hitSomeAt = Math.min(this.hitSomeAt, line);
    return undefined;
  }

  async #inject(fault: Fault, nodes: readonly string[]): Promise<Miss | undefined> {
    const { health } = this;
    const { history } = this.#session.clients;
    const { request } = FAULTS[fault];
    const replies = await this.#session.actOn(nodes, () => request, this.#detailsOf(fault, nodes));
    for (const [i, node] of nodes.entries()) {
      const { outcome } = replies[i]!;
      if (outcome === "ok" || outcome === "unknown") health.harm(node, fault);
      const isKilled = outcome === "ok" && kills(fault);
      if (isKilled && !health.dead.has(node)) health.dead.set(node, history.length);
    }
    return replies.map(missOf).find(Boolean);
  }

  /** Empties the disks of nodes that already count as lost, unless they are wiped. */
  wipe(nodes: readonly string[]): Promise<Miss | undefined> {
    return this.#inject("wipe", nodes.filter((node) => this.health.faulty.get(node) !== "wipe"));
  }

  /** The fields that the request for a fault has besides its node. */
  #detailsOf(fault: Fault, nodes: readonly string[]): object {
    if (fault === "damage") return { seed: this.#seed + this.#session.clients.history.length };
    if (FAULTS[fault].request !== "partition") return {};
    const direction = fault === "block-in" ? "in" : fault === "block-out" ? "out" : "both";
    return { peers: this.#peersOf(fault, nodes), direction };
  }

  /** The storage nodes from which a partition separates `nodes`. */
  #peersOf(fault: Fault, nodes: readonly string[]): string[] {
    const others = this.health.layout.all.filter((node) => !nodes.includes(node));
    // The first of the other nodes is the bridge, which sees both sides.
    return fault === "bridge" ? others.slice(1) : others;
  }

  // Remedies.

  /**
   * Heals nodes, with retries, because a node may be unable to return until the others have, or
   * until there is a new writer. Reports a stall if these are all faulty nodes, and one stays out.
   */
  async heal(named: readonly string[]): Promise<Miss | undefined> {
    const { faulty, damaged, removed } = this.health;
    const { recovery, timeout } = this.#session;
    const nodes = new Set(named);
    const left = () => [...nodes].filter((node) => faulty.has(node));
    const isComplete = left().length === faulty.size;
    const mayRefuse = damaged.union(removed);
    let miss: Miss | undefined;
    const attempt = async () => {
      miss = await this.#tryToHeal(left());
      return miss === undefined;
    };
    // A node cannot be repaired from nodes that have given up.
    const rescue = async (since: number) => {
      const killed = isComplete ? await this.#killSuspects(since, recovery) : [];
      for (const node of killed) nodes.add(node);
      return killed.length > 0;
    };
    await this.#session.retry(isComplete ? recovery : timeout, attempt, rescue);
    if (miss && isComplete) this.#claims.stall(`${left().join(", ")} did not return`, miss.reason);
    // A node that refused to start and was wiped may have to wait until the others are back.
    return !isComplete && left().every((node) => mayRefuse.has(node)) ? undefined : miss;
  }

  async #tryToHeal(nodes: readonly string[]): Promise<Miss | undefined> {
    const { health, health: { faulty, dead, removed } } = this;
    for (const node of nodes) dead.delete(node);
    const misses = (await this.#session.actOn(nodes, (node) => health.remedyOf(node))).map(missOf);
    for (const [i, node] of nodes.entries()) if (!misses[i]) health.recover(node);
    const miss = misses.find(Boolean);
    const left = nodes.filter((node) => faulty.has(node));
    if (miss === undefined) return left.length > 0 ? await this.#tryToHeal(left) : undefined;
    // A damaged or removed node may refuse to start. It is then wiped, for the next attempt.
    await this.wipe(left.filter((node) => faulty.get(node) === "damage" || removed.has(node)));
    await this.replaceFaultyWriter();
    return miss;
  }

  /**
   * Does what an operator would if a store has made no progress since a time: restarts the nodes that
   * have had a disk fault, and wipes and repairs those with a damaged file. Returns whether it did.
   */
  async revive(since: number): Promise<boolean> {
    const killed = await this.#killSuspects(since, this.patience);
    if (killed.length === 0) return false;
    await this.heal(killed);
    return true;
  }

  /** Kills the running nodes that may have given up, once the wait is long. Returns those killed. */
  async #killSuspects(since: number, patience: number): Promise<string[]> {
    const { connection, timeout } = this.#session;
    const { faulty, shaken, damaged } = this.health;
    if (connection.now - since < Math.min(TIMEOUTS_BEFORE_REVIVAL * timeout, patience)) return [];
    const suspects = [...shaken.union(damaged)].filter((node) => !faulty.has(node));
    const toWipe = suspects.filter((node) => damaged.has(node));
    const toCrash = suspects.filter((node) => !damaged.has(node));
    if (connection.can("crash")) await this.#inject("crash", toCrash);
    await this.#inject("wipe", toWipe);
    return suspects.filter((node) => faulty.has(node));
  }
}
