/**
 * Witnesses of segments: gossip, lost queues, collection, and damaged blocks.
 *
 * @module
 */
import { some } from "../monitor/mod.ts";
import type { WitnessDefinition } from "./witness.ts";
import { gcLsn, recordsOf, segmentsOf } from "./queries.ts";

export const segmentWitnesses: readonly WitnessDefinition[] = [
  {
    id: "hole-closed-by-gossip",
    summary: "A segment fetches a record that lies below one it has.",
    scopes: ["tiny", "pipeline", "small"],
    on: "gossip",
    seen: (facts, { seg, lsn }) =>
      some(
        recordsOf(facts),
        (record) =>
          record.lsn > lsn && record.write.pg === facts.groups.homeOf(seg) &&
          facts.disk(seg).holds(record),
      ),
  },
  {
    id: "incoming-queue-lost",
    summary: "A segment crashes with a record that it received and did not persist.",
    scopes: ["pipeline", "recovery-queues"],
    on: "crash",
    seen: (facts, { node }) =>
      some(
        recordsOf(facts),
        (record) =>
          facts.disk(node).held(record) === false &&
          facts.blocks(node).hasReceived(record) === true,
      ),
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
    seen: (facts, { seg }) => {
      const blocks = facts.blocks(seg);
      const staged = recordsOf(facts).findLast((record) => blocks.hasStaged(record) === true);
      return staged !== undefined && staged.lsn > gcLsn(facts, seg) && blocks.hasApplied(staged);
    },
  },
  {
    id: "staged-before-applied",
    summary: "A segment applies a record that it has staged already.",
    scopes: ["replica-behind"],
    on: "coalesce",
    seen: (facts, { seg }) => facts.blocks(seg).hasStaged(facts.line.position!),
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
    seen: (facts, { page }) =>
      segmentsOf(facts).filter((seg) => facts.blocks(seg).isDamaged(page) === true).length === 1,
  },
  {
    id: "segment-restarts-with-its-log",
    summary: "A segment comes back from a crash with the records that it had.",
    scopes: ["outage"],
    on: "restart",
    seen: (facts, { node }) =>
      some(
        recordsOf(facts),
        (record) => record.groupParent === 0n && facts.disk(node).holds(record),
      ),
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
    seen: (facts) => facts.epochs().current() === 0,
  },
];
