/**
 * The views: charts of things that have no machine of their own. The state of a view is computed
 * from the context of a machine, and decides nothing. A test checks that the arrows of a view are
 * exactly the changes that the machine makes.
 *
 * @module
 */
import { createMachine } from "xstate";
import { holds, isAnnulled, isHidden, type Lsn, type SegmentContext } from "../../../model/mod.ts";
import { chartOf, type ChartState, type ChartTransition } from "./chart.ts";

/** A chart of one item in the context of a machine. */
export interface View<Context, Item> {
  /** The states of the item, and the events of the machine that move the item between them. */
  readonly root: ChartState;
  /** The id of an item's state; undefined if the context says nothing about the item. */
  stateOf(context: Context, item: Item): string | undefined;
}

const record = createMachine({
  id: "record",
  description: "One log record on one segment.",
  meta: { isView: true },
  initial: "visible",
  states: {
    visible: {
      description: "In the log. Reads see it.",
      on: {
        truncate: [
          { target: "hidden", description: "a backtrack undoes it" },
          { target: "erased", description: "a failover drops it, if no client was told" },
        ],
      },
    },
    hidden: {
      description: "Undone, but kept on disk. No new writer sees it.",
      on: {
        truncate: [
          { target: "visible", description: "a backtrack goes forward again" },
          { target: "erased", description: "a recovery, once the window has passed it" },
        ],
      },
    },
    erased: { description: "Gone for good." },
  },
});

/** The life of one record on one segment. */
export const recordView: View<SegmentContext, Lsn> = {
  root: chartOf(record, "one record (a view)").root,
  stateOf(segment, lsn) {
    const { annulled, hidden } = segment;
    if (!isAnnulled(annulled, lsn)) return holds(segment, lsn) ? "record.visible" : undefined;
    if (!isHidden(annulled, lsn)) return "record.erased";
    return hidden.some((one) => one.lsn === lsn) ? "record.hidden" : undefined;
  },
};

/** Finds the arrow of a view for the change that an event has made to an item, if there is one. */
export function arrowFor<Context, Item>(
  view: View<Context, Item>,
  item: Item,
  { before, event, after }: { before: Context; event: string; after: Context },
): ChartTransition | undefined {
  const source = view.stateOf(before, item);
  const target = view.stateOf(after, item);
  return view.root.states.find(({ id }) => id === source)?.transitions
    .find((arrow) => arrow.event === event && arrow.targets[0] === target);
}
