/**
 * What the operator does to nodes: it injects faults, ends them, and helps a store that is stuck.
 *
 * @module
 */
import { FIRST_VOLUME, type Health, kills, losesData } from "../../../spec/history/mod.ts";
import {
  crash,
  type Fault,
  faultNamed,
  needsData,
  requestFieldsOf,
  requestOf,
  wipe,
} from "../faults/of_nodes.ts";
import type { Reply } from "../api/adapter.ts";
import {
  allBut,
  hasRole,
  isRole,
  NodeLayout,
  type NodeSet,
  nodeSetText,
  nodesIn,
  type RoleSet,
} from "../schedule/node_sets.ts";
import { impossible, type Miss, missOf, missOfNodes, unsupported } from "../schedule/miss.ts";
import { isCompound, nodesAtPoint, partsOf, type Step } from "../schedule/step.ts";
import { type OperatorSession, TIMEOUTS_BEFORE_REVIVAL } from "./session.ts";

/** A late message can outlast several elections. It may also outlast its fault, but not by much. */
const LONGEST_DELAY = { takeovers: 3, ofRecovery: 0.2 };

/** What a run counts besides its actions: each change of the writer. */
export const NEW_WRITER = "new-writer";

/** Can a node get a fault now? It has one fault at a time, unless the new fault `follows` the old. */
export function admits({ faulty }: Health, node: string, { name, follows = [] }: Fault): boolean {
  const present = faulty.get(node);
  if (present === undefined) return true;
  const isMild = faultNamed(present.name)?.isMild ?? false;
  return present.name !== name && (isMild || follows.includes(present.effect));
}

/** The nodes that a step names itself, and not in its parts. */
function setIn(step: Step): NodeSet | undefined {
  return isCompound(step) ? nodesAtPoint(step) : step.on;
}

/** A node that the store has named as its writer, and the last history line before that answer. */
export interface SeenWriter {
  readonly node: string;
  readonly line: number;
}

/** What else the operator can do for a store that is stuck. Each returns true if it has changed something. */
interface Remedies {
  /** Repeats the backtracks that may be half done. A server that is restored offline does not start before that. */
  finishBacktracks(): Promise<boolean>;
  /** Undoes what the store may refuse to work with, such as a wrong clock. */
  rescue(): Promise<boolean>;
}

/** The nodes of one run. */
export class Nodes {
  /** The first writer, and each change of writer. */
  readonly seenWriters: SeenWriter[] = [];
  /** The nodes that were seen as the writer. */
  readonly writers = new Set<string>();
  /** The history line at which a fault first hit some storage nodes and spared others. */
  hitSomeAt = Infinity;
  /** How many faults have been requested, with one for each node. */
  faultCount = 0;
  /** The ends of the last exchange of messages that was intercepted. */
  exchange: Pick<Reply, "caller" | "callee"> = {};
  layout: NodeLayout;
  /** The last history line at which the first writer was seen, before any other writer. */
  #firstWriterSeenAt = 0;
  #lastWriter: string | undefined;
  #formerWriter: string | undefined;
  /** The history line at which a second writer was first seen. */
  #newWriterSeenAt = Infinity;
  /** The nodes that were running, and not ready, at the last request for their return. */
  readonly #starting = new Set<string>();
  /** The nodes that each set of roles has last stood for, by its text. */
  readonly #meant = new Map<string, readonly string[]>();
  /** The node that was the writer at the last fault on `writer` or `all-but-writer`. */
  #harmedWriter: string | undefined;
  /** For each node in a partition, the nodes from which it is cut off. */
  readonly #cutOffFrom = new Map<string, readonly string[]>();
  readonly #session: OperatorSession;
  readonly #health: Health;
  readonly #seed: number;
  readonly #remedies: Remedies;

  constructor(session: OperatorSession, seed: number, remedies: Remedies) {
    this.#session = session;
    this.#health = session.health;
    this.#seed = seed;
    this.#remedies = remedies;
    this.layout = new NodeLayout(session.connection.store);
  }

  /** Numbers the nodes, starting with the writer. */
  async begin(): Promise<void> {
    const { connection: { store }, recovery } = this.#session;
    const writer = await this.#session.retry(() => recovery, () => this.writer());
    this.layout = new NodeLayout(store, writer ?? store.fixedLeader);
  }

  /** Repeats an action while its outcome is one of `retried`, and returns the last reply. */
  async insist(
    action: () => Promise<Reply>,
    retried: readonly Reply["outcome"][] = ["failed"],
    patience = () => this.#session.patience,
  ): Promise<Reply> {
    let reply: Reply;
    const attempt = async () => {
      reply = await action();
      return !retried.includes(reply.outcome);
    };
    await this.#session.retry(patience, attempt, (since) => this.revive(since));
    return reply!;
  }

  // The writer.

  /** Returns the writer's node: false while there is none, undefined if the adapter cannot tell. */
  async writer(): Promise<string | false | undefined> {
    if (!this.#session.connection.can("writer")) return undefined;
    const { outcome, node } = await this.#session.ask("writer", { volume: FIRST_VOLUME });
    if (outcome !== "ok") return false;
    if (this.#lastWriter !== undefined && node !== this.#lastWriter) {
      this.#session.count(NEW_WRITER);
      this.#formerWriter = this.#lastWriter;
    }
    const line = this.#session.recorder.history.length;
    if (node !== this.#lastWriter) this.seenWriters.push({ node: node!, line });
    this.#lastWriter = node;
    this.writers.add(node!);
    if (this.writers.size === 1) this.#firstWriterSeenAt = line;
    else this.#newWriterSeenAt = Math.min(this.#newWriterSeenAt, line);
    return node!;
  }

  /**
   * May the writer have changed before a history line? A store may change its writer by itself, but a
   * request that hit the first writer only after that line is the likelier reason.
   */
  mayHaveNewWriter(line: number): boolean {
    if (this.writers.size <= 1 || this.#firstWriterSeenAt >= line) return false;
    const [first] = this.writers;
    const reason = this.#session.recorder.history.actions
      .find(({ f, node }) => f === "failover" || node === first);
    return reason === undefined || reason.line <= line || reason.line > this.#newWriterSeenAt;
  }

  /** Requests a failover once, if possible `to` a node. One client stays with the old writer. */
  async failOver(to?: string): Promise<Reply> {
    const writer = await this.writer();
    if (writer) this.#session.clients.stayWith(writer);
    return await this.#session.act("failover", { volume: FIRST_VOLUME, ...to && { to } });
  }

  /**
   * Requests a failover if the writer is faulty or absent. A store without `failover` must fail over
   * by itself.
   */
  async replaceFaultyWriter(): Promise<void> {
    const { connection, clients } = this.#session;
    if (!connection.can("failover") || !clients.hasVolume(FIRST_VOLUME)) return;
    const writer = await this.writer();
    if (!writer || this.isWriterAway) await this.failOver();
  }

  /** Is the node that was last seen as the writer out of service, and not only by a mild fault? */
  get isWriterAway(): boolean {
    const { faulty, removed } = this.#health;
    const writer = this.#lastWriter ?? "";
    const fault = faulty.get(writer);
    return removed.has(writer) || fault !== undefined && !faultNamed(fault.name)?.isMild;
  }

  /**
   * Records the effects that have changed since their faults began: a faulty node may have become the
   * writer, and a partition is only partial once another node of its side has returned.
   */
  async reassessFaults(): Promise<void> {
    const { faulty, inService } = this.#health;
    for (const [node, { name, effect }] of [...faulty]) {
      const { effectOnWriter = effect, drops } = faultNamed(name) ?? {};
      const peers = drops && effect === "absence" ? this.#cutOffFrom.get(node) : undefined;
      if (peers && inService.some((other) => !peers.includes(other))) {
        this.#session.noteFault(name, node, "network");
      }
      if (effectOnWriter === effect) continue;
      const writer = await this.writer();
      if (!writer || writer === node) this.#session.noteFault(name, node, effectOnWriter);
    }
  }

  // Faults.

  /** The nodes of a set. `all` includes every faulty instance. */
  async select(set: NodeSet): Promise<readonly string[]> {
    const session = this.#session;
    if (set.kind === "all") {
      return [...new Set([...this.layout.all, ...this.#health.faulty.keys()])];
    }
    if (!isRole(set)) return this.layout.select(set);
    if (hasRole(set, "writer")) {
      if (!session.clients.hasVolume(FIRST_VOLUME)) return [];
      const writer = await session.retry(() => session.patience, () => this.writer());
      if (writer === undefined) return [];
      this.#harmedWriter = writer;
      if (!set.isInverted) session.clients.stayWith(writer);
    } else if (hasRole(set, "follower") && session.clients.hasVolume(FIRST_VOLUME)) {
      await this.writer();
    }
    const { caller, callee } = this.exchange;
    const nodes = this.layout.selectByRole(set, {
      ...this.layout.holdersOf(this.#health, this.#lastWriter),
      ...this.#formerWriter && { "former-writer": [this.#formerWriter] },
      ...caller && callee && { caller: [caller], callee: [callee] },
    });
    this.#meant.set(nodeSetText(set), nodes);
    return nodes;
  }

  /** The roles that a numbered node has now, if the writer is known. Its number means nothing in another run. */
  rolesOf(set: NodeSet): RoleSet | undefined {
    if (set.kind !== "node" || this.#lastWriter === undefined) return undefined;
    const [node = ""] = this.layout.select({ ...set, isInverted: false });
    const holders = this.layout.holdersOf(this.#health, this.#lastWriter);
    const kind = (["faulty", "writer", "follower"] as const)
      .find((one) => holders[one]!.includes(node));
    if (kind === undefined) return undefined;
    const roles = nodesIn(
      kind === "writer" ? { kind } : { kind, number: holders[kind]!.indexOf(node) + 1 },
    );
    return set.isInverted ? allBut(roles) : roles;
  }

  /** The nodes that the sets of a step have stood for, by the text of each set. `all` needs no names. */
  namesIn(step: Step): Record<string, readonly string[]> {
    const sets = partsOf(step).flatMap((part) => setIn(part) ?? []);
    const names: Record<string, readonly string[]> = {};
    for (const set of sets) {
      if (set.kind === "all") continue;
      const text = nodeSetText(set);
      const nodes = isRole(set) ? this.#meant.get(text) : this.layout.select(set);
      if (nodes?.length) names[text] = nodes;
    }
    return names;
  }

  /** The nodes of a set that is to be healed. `writer` is the node that was the writer at its fault. */
  async selectToHeal(set: NodeSet): Promise<readonly string[]> {
    if (!isRole(set) || set.roles.length > 1 || !hasRole(set, "writer")) {
      return await this.select(set);
    }
    if (this.#harmedWriter === undefined) return [];
    const others = this.layout.all.filter((node) => node !== this.#harmedWriter);
    const nodes = set.isInverted ? others : [this.#harmedWriter];
    this.#meant.set(nodeSetText(set), nodes);
    return nodes;
  }

  /**
   * Injects a fault into each named node that can have it.
   *
   * @param running A node that is known to run, even if its restart has not been answered.
   */
  async harm(fault: Fault, named: readonly string[], running?: string): Promise<Miss | undefined> {
    const health = this.#health;
    const { storage } = this.layout;
    // A node that is being restarted counts as faulty, and may be killed again.
    const mayBeRunning = (node: string) =>
      node === running || fault.effect === "death" && !health.dead.has(node);
    const hit = storage.filter((node) => named.includes(node));
    // A role may fall on an instance, which has no data.
    const nodes = (needsData(fault) ? hit : named).filter((node) =>
      admits(health, node, fault) || mayBeRunning(node) && health.isBusy(node)
    );
    // The writer may be the only node of its AZ, so two steps may name the same node.
    const hasIt = (node: string) => health.faulty.get(node)?.name === requestOf(fault);
    if (nodes.length === 0 && named.length > 0 && named.every(hasIt)) return undefined;
    if (nodes.length === 0) return impossible("no such node is in service");
    if (losesData(fault.effect) && !health.canLose(nodes, fault.effect)) {
      return unsupported("the store does not declare that it survives this fault");
    }
    if (storage.length - hit.length < (fault.spares ?? 0)) {
      return unsupported("the store has too few nodes");
    }
    const line = this.#session.recorder.history.length + 1;
    const miss = await this.#inject(fault, nodes);
    if (miss !== undefined) return miss;
    this.#session.count(fault.name);
    const hasSpared = hit.length > 0 && hit.length < storage.length && fault.effect !== "none";
    if (hasSpared) this.hitSomeAt = Math.min(this.hitSomeAt, line);
    return undefined;
  }

  async #inject(fault: Fault, nodes: readonly string[]): Promise<Miss | undefined> {
    const { all, storage } = this.layout;
    const others = (fault.isFromStorage ? storage : all).filter((node) => !nodes.includes(node));
    const seed = this.#seed + this.#session.recorder.history.length;
    const { takeover, recovery } = this.#session;
    const delay = Math.min(LONGEST_DELAY.takeovers * takeover, LONGEST_DELAY.ofRecovery * recovery);
    const details = requestFieldsOf(fault, others, seed, delay);
    const { effect, effectOnWriter } = fault;
    const writer = effectOnWriter && await this.writer();
    const effectOn = (node: string) =>
      writer && writer !== node ? effect : effectOnWriter ?? effect;
    this.faultCount += nodes.length;
    for (const node of fault.drops ? nodes : []) this.#cutOffFrom.set(node, others);
    const replies = await this.#session.actAtOnce(nodes.map((node) => (
      { f: requestOf(fault), fields: { node, ...details }, effect: effectOn(node) }
    )));
    return replies.map(missOf).find(Boolean);
  }

  /** Empties the disks of nodes that already count as lost, unless they are empty. */
  wipe(nodes: readonly string[]): Promise<Miss | undefined> {
    return this.#inject(wipe, nodes.filter((node) => !this.#health.erased.has(node)));
  }

  // Remedies.

  /**
   * Heals nodes, with retries, because a node may be unable to return until the other nodes have
   * returned, or until there is a new writer. If all faulty nodes are named, they get the store's
   * recovery time.
   */
  async heal(named: readonly string[]): Promise<Miss | undefined> {
    const { faulty, impaired, removed } = this.#health;
    const session = this.#session;
    const nodes = new Set(named);
    const left = () => [...nodes].filter((node) => faulty.has(node));
    const isComplete = () => left().length === faulty.size;
    const mayRefuse = new Set([...impaired.keys(), ...removed.keys()]);
    let miss: Miss | undefined;
    const attempt = async () => {
      miss = await this.tryToHeal(left());
      return miss === undefined;
    };
    const rescue = async (since: number) => {
      if (!isComplete() || !this.#isStuck(since, session.recovery)) return false;
      if (await this.#remedies.finishBacktracks()) return true;
      // A node that has given up does not return by itself, and no other node can be repaired from it.
      const killed = await this.#killSuspects(left());
      for (const node of killed) nodes.add(node);
      return killed.length > 0 || await this.#remedies.rescue();
    };
    await session.retry(() => isComplete() ? session.recovery : session.timeout, attempt, rescue);
    session.clients.wake();
    if (miss === undefined || left().length === 0) return undefined;
    if (isComplete()) {
      await session.giveUp({ awaited: "return", nodes: left(), error: miss.reason });
      return miss;
    }
    // A node that is not ready, or refused to start and was wiped, may have to wait until the others are back.
    const mayWait = (node: string) => mayRefuse.has(node) || this.#starting.has(node);
    return left().every(mayWait) ? undefined : miss;
  }

  /** The next request that a faulty node needs. A node is added only after a certain removal. */
  #remedyOf(node: string): string {
    const { faulty, erased, removed } = this.#health;
    if (!erased.has(node) || !removed.has(node)) {
      return erased.has(node) || kills(faulty.get(node)!.effect) ? "restart" : "heal";
    }
    return removed.get(node) === "ok" ? "add-member" : "remove-member";
  }

  /** Asks once for the return of some faulty nodes. */
  async tryToHeal(nodes: readonly string[]): Promise<Miss | undefined> {
    const health = this.#health;
    const free = nodes.filter((node) => !health.isBusy(node));
    const replies = await this.#session.actAtOnce(
      free.map((node) => ({ f: this.#remedyOf(node), fields: { node } })),
    );
    for (const [i, node] of free.entries()) {
      if (replies[i]!.isStarting) this.#starting.add(node);
      else this.#starting.delete(node);
    }
    const miss = missOfNodes(free, replies);
    const left = nodes.filter((node) => health.faulty.has(node));
    if (miss === undefined && left.some((node) => health.isBusy(node))) {
      return impossible("another request for the node has not ended");
    }
    if (miss === undefined) return left.length > 0 ? await this.tryToHeal(left) : undefined;
    // A damaged or removed node may refuse to start. It is then wiped, for the next attempt.
    const mayRefuse = (node: string) =>
      (health.impaired.has(node) || health.removed.has(node)) && !this.#starting.has(node);
    await this.#wipeIfTolerated(left.filter((node) => mayRefuse(node) && !health.isBusy(node)));
    await this.replaceFaultyWriter();
    return miss;
  }

  async #wipeIfTolerated(nodes: readonly string[]): Promise<void> {
    if (!this.#session.connection.can("wipe") || !this.#health.canLose(nodes, "erasure")) return;
    await this.wipe(nodes);
  }

  /**
   * Intervenes if a store has made no progress since a time: restarts the nodes that have had a disk
   * fault, wipes and repairs the nodes with bad data, or else lets a subject undo its steps. Returns true if it intervened.
   */
  async revive(since: number): Promise<boolean> {
    // Without a quorum a store need not answer, so its silence shows nothing about any node.
    if (!this.#health.hasQuorum || !this.#isStuck(since, this.#session.patience)) return false;
    const killed = await this.#killSuspects();
    if (killed.length === 0) return await this.#remedies.rescue();
    await this.heal(killed);
    return true;
  }

  /** Has a wait that began at `since` lasted long enough for the operator to step in? Unit: ms. */
  #isStuck(since: number, patience: number): boolean {
    const { connection, timeout } = this.#session;
    return connection.now - since >= Math.min(TIMEOUTS_BEFORE_REVIVAL * timeout, patience);
  }

  /**
   * Kills the running nodes that may have given up, and returns them.
   *
   * @param awaited The nodes that still count as faulty only because they have not returned.
   */
  async #killSuspects(awaited: readonly string[] = []): Promise<string[]> {
    const { connection } = this.#session;
    const { faulty, shaken, impaired } = this.#health;
    const inService = [...shaken.union(impaired)].filter((node) => !faulty.has(node));
    const suspects = [...inService, ...awaited.filter((node) => shaken.has(node))];
    await this.#wipeIfTolerated(suspects.filter((node) => impaired.has(node)));
    // A node with bad data that may not be wiped still gets its restart after a disk fault.
    const toCrash = suspects.filter((node) => shaken.has(node));
    if (connection.can("crash")) await this.#inject(crash, toCrash);
    return suspects.filter((node) => faulty.has(node) && !shaken.has(node));
  }
}
