/**
 * Follows the steps of a cluster for the charts of the mechanisms: who is in which state, and
 * which transitions were taken.
 *
 * @module
 */
import type { ProtocolStep, SegmentContext } from "../../../model/mod.ts";
import { arrowFor, recordView } from "../chart/views.ts";
import type { Occupant, Occupants } from "../stage.ts";
import { activeIn, takenIn } from "./actor_frame.ts";
import type { TreeRecord } from "./log_tree.ts";

/** A state's id, and an actor or a record that is in that state. */
export type Occupancy = readonly [state: string | undefined, occupant: Occupant];

export class ChartActivity {
  readonly #taken = new Set<string>();
  /** The active states of the layers on each node. They belong to no volume. */
  readonly #layers = new Map<string, string[]>();

  /** Notes the transitions of a step, and what the step did to some records of its volume. */
  follow(step: ProtocolStep, records: readonly TreeRecord[]): void {
    for (const id of takenIn(step)) this.#taken.add(id);
    if (step.machine === "layers") {
      this.#layers.set(step.actor.split("/")[1]!, activeIn(step.after));
    }
    if (step.machine !== "segment") return;
    if (step.event.type === "destroy") this.#layers.delete(step.actor);
    const { before, event, after } = step;
    const change = { before: before.context, event: event.type, after: after.context };
    for (const { record } of records) {
      const arrow = arrowFor(recordView, record.lsn, change);
      if (arrow) this.#taken.add(arrow.id);
    }
  }

  /** Returns and clears the ids of the transitions that were taken since the last call. */
  takeTransitions(): string[] {
    const taken = [...this.#taken];
    this.#taken.clear();
    return taken;
  }

  /** Lists who is in each state, given the states of the actors, and some records and their segments. */
  occupants(
    actors: readonly Occupancy[],
    records: readonly TreeRecord[],
    segments: readonly SegmentContext[],
  ): Occupants {
    const all: Occupancy[] = [
      ...actors,
      ...records.map((one) => recordOn(segments, one)),
      ...[...this.#layers].flatMap(([label, ids]) => ids.map((id): Occupancy => [id, { label }])),
    ];
    const occupants: Record<string, Occupant[]> = {};
    for (const [state, occupant] of all) {
      if (state !== undefined) occupants[state] = [...occupants[state] ?? [], occupant];
    }
    return occupants;
  }
}

/** The state of a record, by the segments that know the latest truncation. */
function recordOn(segments: readonly SegmentContext[], { record, label }: TreeRecord): Occupancy {
  const latest = Math.max(...segments.map(({ truncationEpoch }) => truncationEpoch));
  const states = segments.filter(({ truncationEpoch }) => truncationEpoch === latest)
    .map((segment) => recordView.stateOf(segment, record.lsn));
  return [recordView.root.states.find(({ id }) => states.includes(id))?.id, { label }];
}
