/**
 * Follows the steps of a cluster for the charts of the five mechanisms: who is in which state, and
 * which transitions were taken.
 *
 * @module
 */
import { ActorNetwork, type ActorStep } from "../../../checker/mod.ts";
import {
  NO_LSN,
  pages,
  type PagesContext,
  type PagesEvent,
  type ProtocolStep,
  type SegmentContext,
  volumesPointingAt,
} from "../../../model/mod.ts";
import { arrowFor, pageView, recordView } from "../chart/views.ts";
import type { Occupant, Occupants } from "../stage.ts";
import { takenIn } from "./actor_frame.ts";
import type { TreeRecord } from "./log_tree.ts";

/** The one page of each volume that the view of a page shows. */
const FOLLOWED_PAGE = "p1.0";

/** A state's id, and an actor, a record or a page that is in that state. */
export type Occupancy = readonly [state: string | undefined, occupant: Occupant];

export class ChartActivity {
  readonly #taken = new Set<string>();
  /**
   * The cluster has no `pages` machine, because its segments hold whole logs. This one is given the
   * cluster's commits, backtracks, clones and deletions.
   */
  readonly #pages = new ActorNetwork((step) => this.#followPages(step));

  constructor() {
    this.#pages.spawn("pages", pages(Infinity));
  }

  /** Notes the transitions of a step, and what the step did to some records of its volume. */
  follow(step: ProtocolStep, records: readonly TreeRecord[]): void {
    for (const id of takenIn(step)) this.#taken.add(id);
    if (step.machine !== "segment") return;
    const { before, event, after } = step;
    const change = { before: before.context, event: event.type, after: after.context };
    for (const { record } of records) {
      const arrow = arrowFor(recordView, record.lsn, change);
      if (arrow) this.#taken.add(arrow.id);
    }
  }

  /** Gives a new volume the followed page, so that a clone shares it even if no commit wrote it. */
  createPage(volume: string): void {
    this.tellPages({ type: "apply", from: volume, page: FOLLOWED_PAGE, lsn: NO_LSN });
  }

  /** Tells the `pages` machine what a volume has done. */
  tellPages(event: PagesEvent): void {
    if (event.type === "apply" && event.page !== FOLLOWED_PAGE) return;
    this.#pages.give("pages", event);
  }

  #followPages({ before, event, after }: ActorStep): void {
    const change = { before: before.context, event: event.type, after: after.context };
    for (const physical of Object.keys(before.context.contents)) {
      const arrow = arrowFor(pageView, physical, change);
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
    const table: PagesContext = this.#pages.local("pages")!.context;
    const all: Occupancy[] = [
      ...actors,
      ...records.map((one) => recordOn(segments, one)),
      ...Object.keys(table.contents).map((physical): Occupancy => [
        pageView.stateOf(table, physical),
        { label: volumesPointingAt(table, physical).join("+") },
      ]),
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
