/**
 * Witnesses of reads, and of blocks that are damaged.
 *
 * @module
 */
import type { View } from "../view.ts";
import type { RefutedClaim, WitnessDefinition } from "../witness.ts";

export const readWitnesses: readonly WitnessDefinition[] = [
  {
    id: "older-version-read-from-a-copy",
    summary: "A segment answers with a page as of a point, and has a later record of it.",
    scopes: ["reads-twice", "reads-background", "reads-narrow", "replica-narrow"],
    on: "read",
    seen: (view, event) =>
      event.seg !== undefined &&
      holdsLaterVersion(view, event.seg, event.page, event.at),
  },
  {
    id: "view-shows-what-was-before",
    summary: "What is read through a read view lacks a record that VDL has passed since.",
    scopes: ["reads", "reads-twice", "reads-two-groups", "reads-narrow", "reads-two-pages"],
    on: "read",
    seen: (view, event) =>
      event.view !== undefined && event.lsn! <= event.at &&
      (view.log.lastOfBlockAt(event.page, view.points.vdl) ?? 0n) > event.at,
  },
  {
    id: "answer-below-the-read-point",
    summary:
      "A segment answers whose group has no record at the read point: its last one lies below.",
    scopes: ["reads-two-groups"],
    on: "read",
    seen: (view, event) =>
      event.seg !== undefined &&
      view.segment(event.seg).scl > 0n && view.segment(event.seg).scl < event.at,
  },
  {
    id: "dirty-page-stays",
    summary: "A cached page is read without its last record, which VDL has not reached.",
    scopes: ["reads", "reads-twice", "reads-narrow", "undo-reads"],
    on: "read",
    seen: (view, event) =>
      event.view !== undefined && event.lsn! <= event.at &&
      (view.log.lastOfBlock(event.page) ?? 0n) > view.points.vdl,
  },
  {
    id: "collected-and-read",
    summary: "A segment answers with a block of which it has collected the log.",
    scopes: ["reads-background", "scrub-recovery"],
    on: "read",
    seen: (view, event) => event.seg !== undefined && view.segment(event.seg).collected > 0n,
  },
  {
    id: "old-writer-reads-while-the-next-one-recovers",
    summary: "A segment that has not heard of the next epoch answers the old writer.",
    scopes: ["reads-recovery", "reads-takeover"],
    on: "read",
    seen: (view, event) => event.vepoch === 1 && view.points.epoch("volume") > 1,
  },
  {
    id: "page-read-after-a-recovery",
    summary: "The next writer reads a page with a record that the one before it wrote.",
    scopes: ["reads-recovery", "reads-after-recovery", "undo-reads", "scrub-recovery"],
    on: "read",
    seen: (view, event) =>
      view.recoveries.vepoch > 0 && event.seg !== undefined &&
      event.lsn !== undefined && event.lsn > 0n,
  },
  {
    id: "page-read-with-its-undo",
    summary: "A page is read with the record that takes back a change of it.",
    scopes: ["undo-reads"],
    on: "read",
    seen: ({ transactions }, { page, lsn }) =>
      Object.values(transactions.facts()).some(({ changes }) =>
        changes.some((change) => change.page === page && change.undone === lsn)
      ),
  },
  {
    id: "commit-beside-a-read-view",
    summary: "A commit is acknowledged while a read view is open.",
    scopes: ["reads-idle-view"],
    on: "commit-acked",
    seen: ({ readViews }) => readViews.instances.length > 0,
  },
  {
    id: "read-view-closed",
    summary: "A read view is closed.",
    scopes: ["reads-narrow", "reads-idle-view", "replica-two-views"],
    on: "read-view",
    seen: (_, event) => event.closed === true,
  },
  {
    id: "page-at-vdl-dropped",
    summary: "A page whose last record is at VDL is dropped from the cache.",
    scopes: ["reads-narrow", "replica-narrow"],
    on: "cache",
    seen: (view, { result, lsn }) => result === "dropped" && lsn > 0n && lsn === view.points.vdl,
  },
  {
    id: "cached-page-outlives-a-crash",
    summary: "A changed page stays in the cache through a recovery.",
    scopes: ["undo-reads"],
    on: "cache",
    seen: (_, { result, lsn }) => result === "kept" && lsn > 0n,
  },
  {
    id: "read-at-scl",
    summary: "A segment answers a read whose point is its SCL.",
    scopes: ["reads-narrow", "replica-narrow"],
    on: "read",
    seen: (view, { seg, at }) => seg !== undefined && at > 0n && view.segment(seg).scl === at,
  },
  {
    id: "read-point-given-up",
    summary: "An instance that reads raises its PGMRPL.",
    scopes: ["reads-narrow"],
    on: "pgmrpl",
    seen: (_, event) => event.lsn > 0n,
  },
];

function holdsLaterVersion(view: View, seg: string, page: string, above: bigint): boolean {
  const lsn = view.log.lastOfBlock(page);
  return lsn !== undefined && lsn > above && view.holds(seg, lsn);
}

export const refutedAboutReads: readonly RefutedClaim[] = [
  {
    id: "page-above-vdl-can-be-dropped",
    summary: "A page can be dropped from the cache if its page LSN is at or above VDL.",
    claimedBy: "the eviction test as S17 §4.2.3 prints it",
    instead:
      "At or below VDL: a dropped page is read again as of VDL (the reasons that S17 §4.2.3 " +
      "gives; S18 §3.1).",
    scope: "reads-twice",
    path: ["volume.creates", "writer.allocates"],
    holds: ({ log, points }) =>
      [...log.blocks].every(([page, last]) =>
        last < points.vdl || log.lastOfBlockAt(page, points.vdl) === last
      ),
  },
  {
    id: "complete-copy-reaches-vdl",
    summary: "A segment that has all that VDL has passed has an SCL at or above VDL.",
    claimedBy: "S17 §4.2.3, where a segment is eligible whose SCL is greater than the read point",
    instead:
      "VDL may be an LSN of another group: SCL is compared with the last record of its own group " +
      "at or below the read point (derived from S17 §4.2.3, S18 §2.2, §3.4).",
    scope: "reads-two-groups",
    path: [
      "volume.creates",
      "writer.allocates",
      "a1.stores.1",
      "b1.stores.1",
      "a2.stores.2",
      "b2.stores.2",
      "a1.acks.1",
      "b1.acks.1",
      "a2.acks.2",
      "b2.acks.2",
    ],
    holds: (view) =>
      view.config.groups.flatMap(({ members }) => members).every(({ segment }) => {
        const { vdl } = view.points;
        const missing = view.firstMissing(segment);
        return missing !== undefined && missing.lsn <= vdl ||
          view.chainEnd(segment) === undefined ||
          view.segment(segment).scl >= vdl;
      }),
  },
];
