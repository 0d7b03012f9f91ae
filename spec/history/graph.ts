/**
 * The dependency graph: an edge says that one operation must come before another. A history is
 * strictly serializable exactly if the graph has no cycle. Sources: Adya, "Weak Consistency", 1999,
 * section 3.1; Kingsbury and Alvaro, "Elle", VLDB 2020, section 4.
 *
 * @module
 */
import type { List, Operation } from "./tree.ts";

/**
 * Why operation A precedes B: B overwrote A's write (`ww`), B read A's write (`wr`), B wrote what A
 * did not read (`rw`), or B began after A ended (`realtime`).
 */
export type Dependency = "ww" | "wr" | "rw" | "realtime";

/** One edge of a cycle. */
export interface Edge {
  readonly from: Operation;
  readonly to: Operation;
  readonly kind: Dependency;
  /** The list that shows the dependency; absent for real time. */
  readonly list: List | undefined;
}

const NONE = -1;

const DEPENDENCIES: readonly Dependency[] = ["ww", "wr", "rw", "realtime"];

/** A list of integers outside the heap, which the garbage collector neither scans nor copies. */
class Integers {
  items = new Int32Array(1024);
  length = 0;

  /** Appends an integer, and returns its index. */
  push(item: number): number {
    if (this.length === this.items.length) {
      this.items = new Int32Array(this.items.buffer.transfer(2 * this.items.byteLength));
    }
    this.items[this.length] = item;
    this.length++;
    return this.length - 1;
  }
}

/** Limits on the search for short cycles: the components searched, and the start nodes in each. */
const MAX_COMPONENTS = 40;
const MAX_STARTS = 25;

/**
 * The dependency graph. Nodes are operations and junctions. A junction, such as a point in time,
 * orders many operations before many others with a linear number of edges.
 */
export class Graph {
  readonly #operations: (Operation | undefined)[] = [];
  /**
   * Adjacency lists: each node's latest outgoing edge, and for each edge the node's previous edge.
   */
  readonly #latest = new Integers();
  readonly #previous = new Integers();
  readonly #targets = new Integers();
  /**
   * For each edge: four times the index of its list in `#lists`, plus the index of its dependency.
   */
  readonly #reasons = new Integers();
  readonly #lists: (List | undefined)[] = [undefined];

  /** The id of the next node. */
  get size(): number {
    return this.#latest.length;
  }

  /** Adds a node for an operation, or a junction if none is given. Returns the id of the node. */
  add(operation?: Operation): number {
    this.#operations.push(operation);
    return this.#latest.push(NONE);
  }

  /** Adds an edge, unless it would be a loop. */
  link(from: number, to: number, kind: Dependency, list?: List): void {
    if (from === to) return;
    this.#previous.push(this.#latest.items[from]!);
    this.#latest.items[from] = this.#targets.push(to);
    if (list !== this.#lists.at(-1)) this.#lists.push(list);
    this.#reasons.push(4 * (this.#lists.length - 1) + DEPENDENCIES.indexOf(kind));
  }

  /** One short cycle from each strongly connected component, up to `MAX_COMPONENTS`. */
  cycles(): Edge[][] {
    const components = this.#components().map((nodes) => nodes.sort((a, b) => a - b));
    return components.sort((a, b) => a[0]! - b[0]!).slice(0, MAX_COMPONENTS).map((nodes) => {
      const component = new Set(nodes);
      return nodes.filter((node) => this.#operations[node]).slice(0, MAX_STARTS)
        .map((start) => this.#shortestCycle(start, component))
        .reduce((best, cycle) => cycle.length < best.length ? cycle : best);
    });
  }

  /** The components of more than one node, by Tarjan's algorithm with an explicit stack. */
  #components(): number[][] {
    const { size } = this;
    const order = new Int32Array(size);
    const lowest = new Int32Array(size);
    const unvisited = this.#latest.items.slice(0, size);
    const path: number[] = [];
    const open: number[] = [];
    const found: number[][] = [];
    let count = 0;
    const enter = (node: number) => {
      count++;
      order[node] = count;
      lowest[node] = count;
      path.push(node);
      open.push(node);
    };
    // Most edges lead to later nodes, so starting from the last node keeps the stack shallow.
    for (let root = size - 1; root >= 0; root--) {
      if (order[root] === 0) enter(root);
      while (path.length > 0) {
        const node = path[path.length - 1]!;
        const edge = unvisited[node]!;
        if (edge !== NONE) {
          const target = this.#targets.items[edge]!;
          if (order[target] === 0) enter(target);
          else {
            lowest[node] = Math.min(lowest[node]!, lowest[target]!);
            unvisited[node] = this.#previous.items[edge]!;
          }
          continue;
        }
        path.pop();
        if (lowest[node] !== order[node]) continue;
        if (open[open.length - 1] === node) {
          open.pop();
          lowest[node] = size + 1;
        } else {
          found.push(open.splice(open.lastIndexOf(node)));
          for (const member of found.at(-1)!) lowest[member] = size + 1;
        }
      }
    }
    return found;
  }

  /**
   * Finds a shortest cycle by breadth-first search. A path through junctions counts as one edge.
   */
  #shortestCycle(start: number, component: ReadonlySet<number>): Edge[] {
    const reachedBy = new Map<number, Edge>();
    const passed = new Set<number>();
    const queue = [start];
    for (let i = 0; !reachedBy.has(start); i++) {
      const from = this.#operations[queue[i]!]!;
      for (const edge of this.#edgesFrom(from.id)) {
        const targets = [this.#targets.items[edge]!];
        for (const target of targets) {
          if (!component.has(target) || passed.has(target)) continue;
          passed.add(target);
          const to = this.#operations[target];
          if (to === undefined) {
            for (const next of this.#edgesFrom(target)) targets.push(this.#targets.items[next]!);
            continue;
          }
          const reason = this.#reasons.items[edge]!;
          const kind = DEPENDENCIES[reason % 4]!;
          const list = this.#lists[Math.floor(reason / 4)];
          reachedBy.set(target, { from, to, kind, list });
          queue.push(target);
        }
      }
    }
    const cycle = [reachedBy.get(start)!];
    while (cycle[0]!.from.id !== start) cycle.unshift(reachedBy.get(cycle[0]!.from.id)!);
    return cycle;
  }

  /** The edges that leave a node, newest first: a cycle then prefers data edges to real time. */
  *#edgesFrom(node: number): Iterable<number> {
    for (let edge = this.#latest.items[node]!; edge !== NONE; edge = this.#previous.items[edge]!) {
      yield edge;
    }
  }
}
