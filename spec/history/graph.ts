/**
 * A directed graph with labelled edges, and the search for its short cycles.
 *
 * @module
 */
import { Column } from "./column.ts";

/** An edge of a cycle. */
export interface Link {
  readonly from: number;
  readonly label: number;
}

/** The label of an edge that adds nothing to the length of a cycle. Other labels are 1 to 7. */
export const FREE = 0;

const LABEL_BITS = 3;
const NONE = -1;
/** The free edge from a node to the next node. All nodes share it, because it is very common. */
const TO_NEXT = 0;

/** Limits on the search for short cycles. They decide which cycles are shown, not whether any is. */
const MAX_COMPONENTS = 40;
const MAX_STARTS = 25;
const MAX_VISITS = 1_000_000;

/** A strongly connected component with more than one node. */
interface Component {
  /** The mark that its nodes have in `#lowest`. */
  readonly mark: number;
  readonly firstNode: number;
  readonly size: number;
}

/** A graph whose nodes are numbered from 0. Its memory is used again after {@link reset}. */
export class Graph {
  /** Adjacency lists: each node's latest edge, and for each edge the node's previous edge. */
  readonly #latest = new Column();
  readonly #previous = new Column();
  /** For each edge: its target, and in the lowest bits its label. */
  readonly #targets = new Column();
  /** Tarjan's low link of each node, and then the mark of its component. */
  readonly #lowest = new Column();
  /** When a search for a cycle has reached each node, and from which node. */
  readonly #reached = new Column();
  readonly #parents = new Column();
  readonly #stack = new Column();
  readonly #waiting = new Column();
  /** The number of nodes that all searches have reached. */
  #visits = 0;

  /** Replaces the graph by one without edges. */
  reset(nodes: number): void {
    this.#latest.reset(nodes, NONE);
    this.#previous.reset(TO_NEXT + 1, NONE);
    this.#targets.reset(TO_NEXT + 1, FREE);
  }

  /** Adds a node, and returns its number. */
  add(): number {
    return this.#latest.push(NONE);
  }

  /** Adds an edge. Of two cycles of one length, the search prefers that with later edges. */
  link(from: number, to: number, label: number): void {
    this.#previous.push(this.#latest.get(from));
    this.#latest.set(from, this.#targets.push((to << LABEL_BITS) + label));
  }

  /** Adds a free edge from a node to the node with the next number. It must be the node's first edge. */
  linkToNext(from: number): void {
    this.#latest.set(from, TO_NEXT);
  }

  /** One short cycle from each of the first strongly connected components. */
  cycles(): Link[][] {
    const components = this.#components().sort((a, b) => a.firstNode - b.firstNode);
    if (components.length === 0) return [];
    this.#reached.reset(this.#latest.length);
    this.#parents.reset(this.#latest.length);
    return components.slice(0, MAX_COMPONENTS).map((component) => this.#shortCycle(component));
  }

  #target(from: number, edge: number): number {
    return edge === TO_NEXT ? from + 1 : this.#targets.get(edge) >>> LABEL_BITS;
  }

  #label(edge: number): number {
    return this.#targets.get(edge) & (2 ** LABEL_BITS - 1);
  }

  /** Tarjan's algorithm. The stack has each node of the path, its index, and its next edge. */
  #components(): Component[] {
    const size = this.#latest.length;
    const stack = this.#stack;
    const found: Component[] = [];
    this.#lowest.reset(size);
    this.#waiting.reset();
    this.#visits = 0;
    stack.reset();
    // Most edges lead to later nodes, so starting from the last node keeps the stack shallow.
    for (let root = size - 1; root >= 0; root--) {
      if (this.#lowest.get(root) === 0) this.#enter(root);
      while (stack.length > 0) {
        if (this.#descend()) continue;
        const index = stack.pop();
        const node = stack.pop();
        if (this.#lowest.get(node) !== index) continue;
        const component = this.#close(node, size + 1 + node);
        if (component.size > 1) found.push(component);
      }
    }
    return found;
  }

  #enter(node: number): void {
    this.#visits++;
    this.#lowest.set(node, this.#visits);
    this.#waiting.push(node);
    this.#stack.push(node);
    this.#stack.push(this.#visits);
    this.#stack.push(this.#latest.get(node));
  }

  /** Takes the next edge off the stack and follows it and the rest. Returns true at a new node. */
  #descend(): boolean {
    const stack = this.#stack;
    const node = stack.get(stack.length - 3);
    for (let edge = stack.pop(); edge !== NONE; edge = this.#previous.get(edge)) {
      const target = this.#target(node, edge);
      const lowest = this.#lowest.get(target);
      if (lowest === 0) {
        stack.push(edge);
        this.#enter(target);
        return true;
      }
      if (lowest < this.#lowest.get(node)) this.#lowest.set(node, lowest);
    }
    return false;
  }

  /** Marks the component whose root is `root`. A mark is greater than every low link. */
  #close(root: number, mark: number): Component {
    let firstNode = root;
    let size = 0;
    let node;
    do {
      node = this.#waiting.pop();
      this.#lowest.set(node, mark);
      firstNode = Math.min(firstNode, node);
      size++;
    } while (node !== root);
    return { mark, firstNode, size };
  }

  /** The shortest of the cycles through the first nodes of a component. */
  #shortCycle({ mark, firstNode, size }: Component): Link[] {
    const lengthOf = (cycle: Link[]) => cycle.filter(({ label }) => label !== FREE).length;
    const limit = this.#visits + MAX_VISITS;
    let best = this.#shortestCycle(firstNode, mark);
    let start = firstNode;
    for (let left = Math.min(size, MAX_STARTS) - 1; left > 0; left--) {
      if (this.#visits > limit || lengthOf(best) <= 2) break;
      do start++; while (this.#lowest.get(start) !== mark);
      const cycle = this.#shortestCycle(start, mark);
      if (lengthOf(cycle) < lengthOf(best)) best = cycle;
    }
    return best;
  }

  /** Breadth-first search within a component, from a node back to that node. */
  #shortestCycle(start: number, mark: number): Link[] {
    const queue = this.#waiting;
    const began = this.#visits;
    const isNew = (node: number) =>
      this.#lowest.get(node) === mark && this.#reached.get(node) <= began;
    queue.reset();
    this.#spread(start, isNew, true);
    queue.push(start);
    for (let i = 0; isNew(start); i++) this.#spread(queue.get(i), isNew, false);
    const cycle: Link[] = [];
    let to = start;
    do {
      const from = this.#parents.get(to);
      let edge = this.#latest.get(from);
      while (this.#target(from, edge) !== to) edge = this.#previous.get(edge);
      cycle.push({ from, label: this.#label(edge) });
      to = from;
    } while (to !== start);
    return cycle.reverse();
  }

  /** Queues the new nodes behind the free or the other edges of a node, and behind free edges. */
  #spread(source: number, isNew: (node: number) => boolean, isFree: boolean): void {
    const stack = this.#stack;
    stack.reset(1, source);
    for (let wantsFree = isFree; stack.length > 0; wantsFree = true) {
      const node = stack.pop();
      for (let edge = this.#latest.get(node); edge !== NONE; edge = this.#previous.get(edge)) {
        const target = this.#target(node, edge);
        if ((this.#label(edge) === FREE) !== wantsFree || !isNew(target)) continue;
        this.#visits++;
        this.#reached.set(target, this.#visits);
        this.#parents.set(target, node);
        this.#waiting.push(target);
        stack.push(target);
      }
    }
  }
}
