/**
 * Treats the parallel regions of a machine as variables of a state vector. A step has the same
 * effect in all states that agree on the regions it reads, so XState computes it once for all of
 * them. This module only records where XState reads a region.
 *
 * @module
 */
import { and, type AnyStateMachine, type AnyStateNode, type StateValue } from "xstate";
import { matchesEventType, nodesFrom } from "../chart_parts.ts";
import { builtIn, changed, type Untyped } from "./observed_machine.ts";

/** One child of a parallel state, and the combinations of active states within it, numbered. */
export class Region {
  /** All states within the region, active or not. */
  readonly nodes: ReadonlySet<AnyStateNode>;
  readonly states: { readonly nodes: readonly AnyStateNode[]; readonly value: StateValue }[] = [];
  readonly #numbers = new Map<string, number>();

  constructor(readonly root: AnyStateNode) {
    this.nodes = new Set(nodesFrom(root).slice(1));
  }

  /** The region's part of a snapshot's state value; undefined if the region is not active. */
  valueIn({ value }: Untyped): StateValue | undefined {
    for (const key of this.root.path) {
      if (typeof value !== "object" || !Object.hasOwn(value, key)) return undefined;
      value = value[key];
    }
    return value;
  }

  /** The number of the region's state in a snapshot. */
  numberIn(snapshot: Untyped): number {
    const nodes = snapshot._nodes.filter((node: AnyStateNode) => this.nodes.has(node));
    const text = nodesText(nodes);
    if (!this.#numbers.has(text)) {
      this.#numbers.set(text, this.states.push({ nodes, value: this.valueIn(snapshot)! }) - 1);
    }
    return this.#numbers.get(text)!;
  }
}

/** The regions of one machine. */
export class Regions {
  readonly all: readonly Region[];
  readonly #regionOf = new Map<AnyStateNode, Region>();
  readonly #onRead: (region: Region) => void;

  /**
   * @param machine A copy of the machine, which is modified to report its reads.
   * @param onRead Called before anything happens that depends on the state of a region.
   */
  constructor(machine: AnyStateMachine, onRead: (region: Region) => void) {
    this.all = regionsBelow(machine.root);
    this.#onRead = onRead;
    if (this.all.length === 0) return;
    for (const region of this.all) {
      for (const node of [region.root, ...region.nodes]) this.#regionOf.set(node, region);
    }
    for (const node of nodesFrom(machine.root)) this.#watchState(node);
    this.#watchMachine(machine);
  }

  /** The regions that are active in a snapshot. */
  activeIn(snapshot: Untyped): Region[] {
    return this.all.filter((region) => region.valueIn(snapshot) !== undefined);
  }

  /** Wraps a snapshot so that `stateIn` records a read of each region that it names. */
  watched(snapshot: Untyped): Untyped {
    if (this.all.length === 0) return snapshot;
    const watch = (node: AnyStateNode | undefined, value: Untyped): StateValue => {
      this.#read(node);
      if (typeof value !== "object") return value;
      return new Proxy(value, { get: (_, key: string) => watch(node?.states[key], value[key]) });
    };
    const matches = (wanted: StateValue) =>
      snapshot.matches.call({ value: watch(snapshot.machine.root, snapshot.value) }, wanted);
    return { ...snapshot, matches };
  }

  #read(node: AnyStateNode | undefined): void {
    const region = this.#regionOf.get(node!);
    if (region) this.#onRead(region);
  }

  /**
   * Makes entering or leaving `node` count as a read of its region, and tracks `stateIn` in its
   * guards. Entering a final state also reads every region that has a final state.
   */
  #watchState(node: AnyStateNode): void {
    const ending = node.type !== "final"
      ? []
      : this.all.filter(({ nodes }) => [...nodes].some(({ type }) => type === "final"));
    const read = builtIn(() => void this.#read(node));
    node.entry = [read, builtIn(() => void ending.forEach(this.#onRead)), ...node.entry];
    node.exit = [read, ...node.exit];
    for (const transition of [...node.transitions.values(), node.always ?? []].flat()) {
      if (transition.guard === undefined) continue;
      const guard: Untyped = and([transition.guard as Untyped]);
      const check = (snapshot: unknown, ...rest: unknown[]) =>
        guard.check(this.watched(snapshot), ...rest);
      Object.assign(transition, { guard: changed(guard, { check }) });
    }
  }

  /** Makes each event, even a raised one, count as a read of every region that can handle it. */
  #watchMachine(machine: AnyStateMachine): void {
    const { getTransitionData, getStateNodeById } = machine;
    const patterns = this.all.map(({ nodes }) =>
      [...nodes].flatMap(({ transitions }) => [...transitions.keys()])
    );
    machine.getTransitionData = (snapshot, event) => {
      this.all.forEach((region, i) => {
        if (patterns[i]!.some((pattern) => matchesEventType(pattern, event))) this.#onRead(region);
      });
      return getTransitionData.call(machine, snapshot, event);
    };
    // `stateIn("#id")` looks up its state through `getStateNodeById`.
    machine.getStateNodeById = (id) => {
      const node = getStateNodeById.call(machine, id);
      this.#read(node);
      return node;
    };
  }
}

/** A snapshot whose regions are in the states with these numbers. */
export function withRegions(
  snapshot: Untyped,
  regions: readonly Region[],
  numbers: ArrayLike<number>,
): Untyped {
  let { value } = snapshot;
  const _nodes = nodesOutside(regions, snapshot);
  regions.forEach(({ root, states }, i) => {
    const state = states[numbers[i]!]!;
    _nodes.push(...state.nodes);
    value = replaced(value, root.path, state.value);
  });
  return { ...snapshot, value, _nodes, tags: new Set(_nodes.flatMap(({ tags }) => tags)) };
}

/** The active states of a snapshot that lie outside the given regions. */
export function nodesOutside(regions: readonly Region[], { _nodes }: Untyped): AnyStateNode[] {
  return _nodes.filter((node: AnyStateNode) => !regions.some(({ nodes }) => nodes.has(node)));
}

/**
 * The innermost regions that can be separate variables. A region with an `always` within or above
 * it is excluded, because XState tries `always` transitions after every step, in entry order.
 */
function regionsBelow(node: AnyStateNode): Region[] {
  if (node.always) return [];
  const isApart = node.parent?.type === "parallel" && node.type === "compound" &&
    nodesFrom(node).every(({ type, always }) => type !== "parallel" && !always);
  return isApart ? [new Region(node)] : Object.values(node.states).flatMap(regionsBelow);
}

function replaced(value: Untyped, [key, ...rest]: readonly string[], part: StateValue): StateValue {
  return key === undefined ? part : { ...value, [key]: replaced(value[key], rest, part) };
}

/** A text for a set of states, independent of their order. */
export function nodesText(nodes: readonly AnyStateNode[]): string {
  return nodes.map(({ order }) => order).sort((one, other) => one - other).join();
}
