/**
 * Witnesses of segments: gossip, lost queues, collection, and damaged blocks.
 *
 * @module
 */
import type { EventOf } from "../../traces/mod.ts";
import type { View } from "../view.ts";
import type { WitnessDefinition } from "../witness.ts";

export const segmentWitnesses: readonly WitnessDefinition[] = [
  {
    id: "hole-closed-by-gossip",
    summary: "A segment fetches a record that lies below one it has.",
    scopes: ["tiny", "pipeline", "small"],
    on: "gossip",
    seen: (view, event) => holdsLaterRecord(view, event),
  },
  {
    id: "incoming-queue-lost",
    summary: "A segment crashes with a record that it received and did not persist.",
    scopes: ["pipeline", "recovery-queues"],
    on: "crash",
    seen: (view, event) => view.segment(event.node).incoming.size > 0,
  },
  {
    id: "log-collected",
    summary: "A segment collects what it has applied and staged.",
    scopes: ["background", "pipeline", "replica-pair", "replica-two-views", "scrub-tails"],
    on: "collect",
    seen: () => true,
  },
  {
    id: "applied-above-staged-log",
    summary: "A segment applies a record while it keeps earlier ones that are applied and staged.",
    scopes: ["undo-collected"],
    on: "coalesce",
    seen: (view, { seg }) => {
      const { applied, staged, collected } = view.segment(seg);
      return staged > collected && applied.has(staged);
    },
  },
  {
    id: "staged-before-applied",
    summary: "A segment applies a record that it has staged already.",
    scopes: ["replica-behind"],
    on: "coalesce",
    seen: (view, { seg, lsn }) => view.segment(seg).staged >= lsn,
  },
  {
    id: "block-repaired",
    summary: "A damaged block is repaired from a peer.",
    scopes: ["scrub", "scrub-tails", "scrub-recovery"],
    on: "scrub",
    seen: (_, event) => event.result === "repaired",
  },
  {
    id: "two-of-three-blocks-damaged",
    summary: "A block is damaged on two segments at once.",
    scopes: ["scrub"],
    on: "damage",
    seen: (view, event) => damagedCopies(view, event.page) === 1,
  },
  {
    id: "segment-restarts-with-its-log",
    summary: "A segment comes back from a crash with the records that it had.",
    scopes: ["outage"],
    on: "restart",
    seen: (view, event) => view.segment(event.node).scl > 0n,
  },
  {
    id: "az-comes-back",
    summary: "An AZ that was down comes back.",
    scopes: ["replacement-outage", "unequal-groups"],
    on: "az-up",
    seen: () => true,
  },
  {
    id: "good-block-scrubbed",
    summary: "A scrub finds nothing wrong with a block.",
    scopes: ["scrub-tails"],
    on: "scrub",
    seen: (_, event) => event.result === "ok",
  },
  {
    id: "record-sorted",
    summary: "A segment sorts a record of the first writer into its log, and its SCL rises.",
    scopes: ["recovery-queues"],
    on: "scl",
    seen: (view) => view.points.epoch("volume") === 0,
  },
];

function holdsLaterRecord(view: View, { seg, lsn }: EventOf<"gossip">): boolean {
  const pg = view.config.groupOf(seg)?.pg;
  return [...view.log.records()].some((record) =>
    record.pg === pg && record.lsn > lsn && view.holds(seg, record.lsn)
  );
}

function damagedCopies(view: View, page: string): number {
  return view.config.groups.flatMap(({ members }) => members)
    .filter(({ segment }) => view.segment(segment).damaged.has(page)).length;
}
