/**
 * The dependency graph of a history at a consistency level. An edge says that one event must come
 * before another, so a cycle is an anomaly.
 *
 * | Level               | Nodes of a transaction | `wr` and `ww` lead to | Real time orders |
 * | ------------------- | ---------------------- | --------------------- | ---------------- |
 * | strict serializable | one                    |                       | everything       |
 * | serializable        | one                    |                       | nothing          |
 * | snapshot isolation  | start, then commit     | the start             | fork points      |
 * | read committed      | start, then commit     | the commit            | fork points      |
 *
 * An `rw` edge leads from a start to a commit, and all other edges leave a commit. A fork point is
 * one node at every level. A transaction commits after the fork point of its branch, but may start
 * before it. The serializable graph has only the transactions on the writer, branch by branch: fork
 * points and replicas follow the commit order, which need not be the serial order.
 *
 * Sources: Adya, "Weak Consistency", 1999, sections 3.2 and 4.3; Cerone and Gotsman, "Analysing
 * Snapshot Isolation", PODC 2016, theorem 9; Kingsbury and Alvaro, "Elle", VLDB 2020, section 4.
 *
 * @module
 */
import { Column } from "./column.ts";
import { FREE, type Graph, type Link } from "./graph.ts";
import type { History } from "./history.ts";
import type { Level } from "./levels.ts";
import type { List } from "./list.ts";
import type { Operation, Operations } from "./operations.ts";

/**
 * Why operation A precedes B: B overwrote A's write (`ww`), B read A's write (`wr`), B wrote what A
 * did not read (`rw`), B began after A ended (`realtime`), or did so on the same replica (`node`).
 */
export type Dependency = typeof DEPENDENCIES[number];

const DEPENDENCIES = ["ww", "wr", "rw", "realtime", "node"] as const;

const labelOf = (kind: Dependency) => DEPENDENCIES.indexOf(kind) + 1;

/** One edge of a cycle. */
export interface Edge {
  readonly from: Operation;
  readonly to: Operation;
  readonly kind: Dependency;
}

/** Builds the dependency graph of one level. */
export class Dependencies {
  readonly #operations: Operations;
  readonly #graph: Graph;
  readonly #level: Level;
  readonly #isCommitted: (transaction: Operation) => boolean;
  /** The number of nodes for each operation. Later nodes are junctions. */
  readonly #width: 1 | 2;

  readonly #hasReplicas: boolean;

  /**
   * Replaces the contents of `graph` by the operations of a history and their order in time.
   *
   * @param hasReplicas False to leave out the reads on replicas.
   */
  constructor(
    history: History,
    level: Level,
    graph: Graph,
    isCommitted: (transaction: Operation) => boolean,
    hasReplicas = true,
  ) {
    this.#hasReplicas = hasReplicas;
    this.#operations = history.operations;
    this.#graph = graph;
    this.#level = level;
    this.#isCommitted = isCommitted;
    this.#width = level === "strict-serializable" || level === "serializable" ? 1 : 2;
    graph.reset(this.#width * history.operations.now);
    if (level === "serializable") return;
    this.#linkBranches();
    for (const { reads } of hasReplicas ? history.sessions.values() : []) {
      const ids = new Column();
      for (const id of reads.toSorted((a, b) => a - b)) ids.push(id);
      this.#linkInTime(ids, "node", () => true, (read) => this.#start(read));
    }
  }

  #commit({ id }: Operation): number {
    return this.#width * (id + 1) - 1;
  }

  #start(operation: Operation): number {
    return this.#width === 1 || operation.isFork ? this.#commit(operation) : 2 * operation.id;
  }

  /** Orders the operations of each branch after its fork point, and in real time. */
  #linkBranches(): void {
    const { branches, now } = this.#operations;
    const forks = new Set(branches.map(({ origin }) => origin?.fork.id));
    const members = branches.map(() => new Column());
    for (let id = 0; id < now; id++) {
      const operation = this.#operations.get(id);
      if (operation.outcome === "failed" || operation.isFork && !forks.has(id)) continue;
      if (!this.#hasReplicas && operation.kind === "replica read") continue;
      const { index, origin } = operation.branch;
      members[index]!.push(id);
      const start = this.#start(operation);
      if (start !== this.#commit(operation)) this.#graph.linkToNext(start);
      if (origin !== undefined && operation.kind !== "replica read") {
        this.#graph.link(this.#commit(origin.fork), this.#commit(operation), labelOf("realtime"));
      }
    }
    for (const ids of members) this.#linkBranchInTime(ids, branches.length > 1);
  }

  /** A replica may lag, so real time orders nothing before its reads. */
  #linkBranchInTime(ids: Column, hasForks: boolean): void {
    const any = () => true;
    const isFork = (operation: Operation) => operation.isFork;
    const onWriter = (operation: Operation) =>
      operation.kind === "replica read" ? undefined : this.#commit(operation);
    if (this.#level === "strict-serializable") this.#linkInTime(ids, "realtime", any, onWriter);
    else if (hasForks) {
      this.#linkInTime(ids, "realtime", any, (one) => one.isFork ? this.#commit(one) : undefined);
      this.#linkInTime(ids, "realtime", isFork, onWriter);
    }
  }

  /**
   * Orders each source before the targets that began after it ended. A chain of junctions, one for
   * each target, keeps the number of edges linear.
   *
   * @param ids The candidates, in ascending order.
   * @param targetOf The node at which an operation is a target, if it is one.
   */
  #linkInTime(
    ids: Column,
    kind: Dependency,
    isSource: (operation: Operation) => boolean,
    targetOf: (operation: Operation) => number | undefined,
  ): void {
    const graph = this.#graph;
    const begins = new Column();
    for (let i = 0; i < ids.length; i++) {
      const operation = this.#operations.get(ids.get(i));
      const target = targetOf(operation);
      if (target === undefined || operation.began < 0) continue;
      const junction = graph.add();
      graph.linkToNext(junction);
      graph.link(junction, target, FREE);
      begins.push(operation.began);
    }
    // Each junction has an edge to the next node, so the chain must end with a node without edges.
    const end = graph.add();
    let next = 0;
    for (let i = 0; i < ids.length; i++) {
      const operation = this.#operations.get(ids.get(i));
      if (!isSource(operation)) continue;
      next = begins.firstAtLeast(operation.id, next);
      const later = begins.length - begins.firstAtLeast(operation.ended, next);
      if (later > 0) graph.link(this.#commit(operation), end - later, labelOf(kind));
    }
  }

  /** Does real time already order two operations? That spares most edges of a long history. */
  #isImplied(from: Operation, to: Operation): boolean {
    return this.#level === "strict-serializable" && from.precedes(to) &&
      to.kind === "transaction" && from.branch === to.branch;
  }

  #link(from: Operation, to: Operation, kind: "ww" | "wr" | "rw"): void {
    if (from.id === to.id || this.#isImplied(from, to)) return;
    const source = kind === "rw" ? this.#start(from) : this.#commit(from);
    const isToStart = kind !== "rw" && this.#level === "snapshot-isolation";
    this.#graph.link(source, isToStart ? this.#start(to) : this.#commit(to), labelOf(kind));
  }

  /** Adds the edges that the order of a list and its reads imply. */
  add(list: List): void {
    const isSerial = this.#level === "serializable";
    const skipped = isSerial ? list.inheritedLength : 0;
    const order = list.longest.map((value) => list.writers.get(value)!.by);
    order.splice(0, skipped);
    for (let i = 1; i < order.length; i++) this.#link(order[i - 1]!, order[i]!, "ww");
    const readersOfAll = [];
    for (const { by, length: whole, isPartial } of list.reads) {
      if (isSerial && (by.kind !== "transaction" || by.branch !== list.branch)) continue;
      if (!this.#hasReplicas && by.kind === "replica read") continue;
      const length = Math.max(0, whole - skipped);
      if (length > 0) this.#link(order[length - 1]!, by, "wr");
      if (isPartial) continue;
      if (length < order.length) this.#link(by, order[length]!, "rw");
      else readersOfAll.push(by);
    }
    const unread = this.#unreadWriters(list, order.at(-1));
    if (order.length > 0) unread.forEach((writer) => this.#link(order.at(-1)!, writer, "ww"));
    if (unread.size > 0) this.#linkToUnread(readersOfAll, unread);
  }

  /** The committed transactions, by id, whose appends to a list come after its longest read. */
  #unreadWriters({ longest, appends }: List, last: Operation | undefined): Map<number, Operation> {
    const unread = new Map<number, Operation>();
    const shown = new Set(longest);
    for (const { by, value } of appends) {
      if (!shown.has(value) && by.id !== last?.id && this.#isCommitted(by)) unread.set(by.id, by);
    }
    return unread;
  }

  /**
   * Orders the readers of a whole list before the unread appends. Their own order is unknown,
   * except that above read committed, a reader that is one of the writers must be the first.
   */
  #linkToUnread(readers: readonly Operation[], writers: ReadonlyMap<number, Operation>): void {
    const graph = this.#graph;
    const first = this.#level !== "read-committed" && readers.find(({ id }) => writers.has(id));
    const junction = first ? this.#commit(first) : graph.add();
    for (const reader of readers) {
      if (!first || reader.id !== first.id) {
        graph.link(this.#start(reader), junction, labelOf("rw"));
      }
    }
    for (const writer of writers.values()) {
      if (!first) graph.link(junction, this.#commit(writer), FREE);
      else if (writer.id !== first.id) graph.link(junction, this.#start(writer), labelOf("rw"));
    }
  }

  /** Some short cycles; none only if the graph is acyclic. */
  cycles(): Edge[][] {
    return this.#graph.cycles().map((links) => this.#edgesOf(links));
  }

  #edgesOf(links: readonly Link[]): Edge[] {
    const labelled = links.filter(({ label }) => label !== FREE);
    const operations = labelled.map(({ from }) =>
      this.#operations.get(Math.floor(from / this.#width))
    );
    return labelled.map(({ label }, i) => ({
      from: operations[i]!,
      to: operations[i + 1] ?? operations[0]!,
      kind: DEPENDENCIES[label - 1]!,
    }));
  }
}
