/**
 * The facts of a model state. A state is described by the few events that would lead to it. Each
 * part requests its events only when an invariant first uses the part, so the model checker can
 * memoize a check on the little state that the check reads.
 *
 * @module
 */
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import { concernsAllVolumes, FactStore } from "./fact_store.ts";
import { type Facts, PART_NAMES, type PartName } from "./facts.ts";
import type { Naming } from "./naming.ts";
import type { Part, PartType } from "./part.ts";
import { Recording } from "./recording.ts";
import { Clock, orderedMoment } from "./time.ts";
import { type Line, TREE_KINDS, Volumes } from "./volumes.ts";

/** The events that describe a state. */
export type Summary =
  & {
    /**
     * The events that build the tree, in order. They may include events for any part that has no
     * function of its own. Returning the same array for the same log avoids building it again.
     */
    history(): readonly TraceEvent[];
  }
  & {
    readonly [
      /**
       * The events for one part, replacing those in `history`. `key` is the part's segment or
       * instance.
       */
      N in PartName
    ]?: (key: string, volume: string, checked: Line) => readonly TraceEvent[];
  };

/** The first line index of a part's own events, which follow the history. */
const PART_INDEX = 2 ** 20;
/** The first line index of the checked step, which follows the events of all parts. */
const STEP_INDEX = 2 ** 21;

interface Tree {
  readonly volumes: Volumes;
  readonly lines: readonly Line[];
}

function place(volumes: Volumes, events: readonly TraceEvent[], firstIndex: number): Line[] {
  return events.map((event, i) => {
    volumes.clock.now = orderedMoment(firstIndex + i, 0);
    return volumes.place(event);
  });
}

class StateStore extends FactStore {
  readonly #summary: Summary;
  readonly #history: readonly Line[];
  readonly #step: readonly Line[];

  constructor({ volumes, lines }: Tree, summary: Summary, step: readonly TraceEvent[]) {
    super(volumes);
    this.#summary = summary;
    this.#history = lines;
    this.#step = place(volumes, step, STEP_INDEX);
    this.moveTo(this.#step.at(-1)!);
  }

  protected override initialise(part: Part, type: PartType, volume: Naming, key: string): void {
    const { kinds, number, keyOf, isShared } = type;
    if (kinds.length === 0) return;
    const { line: current, volumes } = this;
    const own = this.#summary[PART_NAMES[number]!]?.(key, volume.name, current);
    const past = own === undefined ? this.#history : place(volumes, own, PART_INDEX);
    for (const line of [...past, ...this.#step]) {
      const { event } = line;
      if (!kinds.includes(event.kind as EventKind) || keyOf && keyOf(event) !== key) continue;
      if (!isShared && line.volume !== volume && !concernsAllVolumes(event)) continue;
      this.moveTo(line);
      part.apply(event, line);
    }
    this.moveTo(current);
  }
}

/** Provides the facts for the states of one system. Each call invalidates earlier results. */
export class StateFacts {
  readonly #recording = new Recording();
  readonly #clock = new Clock();
  readonly #initial: readonly TraceEvent[];
  readonly #trees = new WeakMap<readonly TraceEvent[], Tree>();

  /** `header` has the lines that every trace of the system begins with. */
  constructor(header: readonly TraceEvent[]) {
    for (const event of header) this.#recording.take(event);
    this.#initial = header.filter(({ kind }) => kind !== "trace" && kind !== "declares");
  }

  /** The facts before the last of `events`, which occur in the state, for each affected volume. */
  at(summary: Summary, events: readonly TraceEvent[]): Facts[] {
    const history = summary.history();
    const isReusable = !events.some(({ kind }) => TREE_KINDS.has(kind));
    let tree = isReusable ? this.#trees.get(history) : undefined;
    if (tree === undefined) {
      const volumes = new Volumes(this.#recording, this.#clock);
      tree = { volumes, lines: place(volumes, [...this.#initial, ...history], 1) };
      if (isReusable) this.#trees.set(history, tree);
    }
    const store = new StateStore(tree, summary, events);
    return store.volumesOf(store.line).map((volume) => store.factsOf(volume));
  }

  /** The facts about one volume of a state, between two steps. */
  of(summary: Summary, volume?: string): Facts {
    return this.at(summary, [{ kind: "x-state", ...volume !== undefined && { volume } }])[0]!;
  }
}
