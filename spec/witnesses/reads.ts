/**
 * Witnesses of reads.
 *
 * @module
 */
import { all, derive, type Facts, given, some } from "../monitor/mod.ts";
import { vdlOf } from "./queries.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

const latestOf = ({ log, pages }: Facts, page: string) =>
  derive(log.tip(), (tip) => pages.versionAt(page, tip));

/** The last record up to which a segment holds all records of its group. */
function sclOf(facts: Facts, seg: string): bigint {
  let scl = 0n;
  given(
    facts.groups.homeOf(seg),
    (pg) =>
      given(facts.log.tip(), (tip) =>
        facts.log.each(0n, tip, (record) => {
          if (facts.disk(seg).holds(record) !== true) return false;
          scl = record.lsn;
          return true;
        }, pg)),
  );
  return scl;
}

export const readWitnesses: readonly WitnessDefinition[] = [
  {
    id: "older-version-read-from-a-copy",
    summary: "A segment answers with a page as of a point, and has a later record of it.",
    scopes: ["reads-twice", "reads-background", "reads-narrow", "replica-narrow"],
    on: "read",
    seen: (facts, { seg, page, at }) =>
      seg !== undefined &&
      given(latestOf(facts, page), (last) => last.lsn > at! && facts.disk(seg).holds(last)),
  },
  {
    id: "view-shows-what-was-before",
    summary: "What is read through a read view lacks a record that VDL has passed since.",
    scopes: ["reads", "reads-twice", "reads-two-groups", "reads-narrow", "reads-two-pages"],
    on: "read",
    seen: ({ pages, promises: { lastVdl } }, { view, page, lsn, at }) =>
      view !== undefined && lsn! <= at! && lastVdl &&
      given(pages.versionAt(page, lastVdl), (version) => version.lsn > at!),
  },
  {
    id: "answer-below-the-read-point",
    summary:
      "A segment answers whose group has no record at the read point: its last one lies below.",
    scopes: ["reads-two-groups"],
    on: "read",
    seen: (facts, { seg, at }) =>
      seg !== undefined && sclOf(facts, seg) > 0n && sclOf(facts, seg) < at!,
  },
  {
    id: "dirty-page-stays",
    summary: "A cached page is read without its last record, which VDL has not reached.",
    scopes: ["reads", "reads-twice", "reads-narrow", "undo-reads"],
    on: "read",
    seen: (facts, { view, page, lsn, at }) =>
      view !== undefined && lsn! <= at! &&
      given(latestOf(facts, page), (last) => last.lsn > vdlOf(facts)),
  },
  {
    id: "collected-and-read",
    summary: "A segment answers with a block of which it has collected the log.",
    scopes: ["reads-background", "scrub-recovery"],
    on: "read",
    seen: (facts, { seg }) =>
      seg !== undefined && given(facts.blocks(seg).collected(), (upto) => upto?.lsn! > 0n),
  },
  {
    id: "old-writer-reads-while-the-next-one-recovers",
    summary: "A segment that has not heard of the next epoch answers the old writer.",
    scopes: ["reads-takeover"],
    on: "read",
    seen: (facts, { vepoch }) =>
      vepoch === 1 &&
      some(
        facts.groups.names(),
        (pg) =>
          given(
            facts.groups.get(pg),
            ({ segments }) => some(segments, (seg) => facts.epochs(seg).hasReached(2)),
          ),
      ),
  },
  {
    id: "page-read-after-a-recovery",
    summary: "The next writer reads a page with a record that the one before it wrote.",
    scopes: ["undo-reads", "scrub-recovery"],
    on: "read",
    seen: ({ recoveries }, { seg, lsn }) =>
      recoveries.hasAnnulled && seg !== undefined && lsn! > 0n,
  },
  {
    id: "page-read-with-its-undo",
    summary: "A page is read with the record that takes back a change of it.",
    scopes: ["undo-reads"],
    on: "read",
    seen: ({ log }, { lsn }) =>
      given(log.record(lsn!), (record) => record?.write.undoes !== undefined),
  },
  {
    id: "commit-beside-a-read-view",
    summary: "A commit is acknowledged while a read view is open.",
    scopes: ["reads-idle-view"],
    on: "commit-acked",
    seen: ({ views }) => [...views.instances()].length > 0,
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
    seen: (facts, { result, lsn }) => result === "dropped" && lsn > 0n && lsn === vdlOf(facts),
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
    seen: (facts, { seg, at }) => seg !== undefined && at! > 0n && sclOf(facts, seg) === at,
  },
  {
    id: "read-point-given-up",
    summary: "An instance that reads raises its PGMRPL.",
    scopes: ["reads-narrow"],
    on: "pgmrpl",
    seen: (_, event) => event.lsn > 0n,
  },
];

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
    holds: (facts) =>
      given(
        facts.log.tip(),
        (tip) => facts.log.each(vdlOf(facts), tip, ({ write }) => write.page === undefined) ?? true,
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
    holds: (facts) =>
      all(
        facts.groups.names(),
        (pg) =>
          given(facts.groups.get(pg), ({ segments }) =>
            all(segments, (seg) => {
              const scl = sclOf(facts, seg);
              const vdl = facts.promises.lastVdl;
              return !vdl || scl === 0n || scl >= vdl.lsn ||
                given(facts.log.lastOfGroup(pg, vdl), (last) => last!.lsn > scl);
            })),
      ),
  },
];
