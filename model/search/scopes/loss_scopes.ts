/**
 * Scopes in which a change of members overlaps with a recovery, or repairs a group after the loss
 * of its write quorum. Each scope leaves out moves, because the whole state space is too large to
 * search.
 *
 * @module
 */
import type { Scopes } from "../bounded_system.ts";
import { type Bounds, type MembershipBounds, ONCE, ONE_COMMIT, tiny } from "../bounds.ts";
import type { SegmentId } from "../../protocol/terms.ts";
import { sixCopies, sixWithTails } from "../../protocol/layout.ts";

const replacedBy = (newcomers: Readonly<Record<SegmentId, SegmentId>>) =>
  Object.entries(newcomers).map(([suspect, newcomer]) => ({ suspect, newcomer }));

const WITHOUT_C = replacedBy({ b2: "b3", c1: "c3", c2: "c4" });
const WITHOUT_A = replacedBy({ a1: "a3", a2: "a4", b1: "b4" });

/** The moves that deliver record 1 to some segments, from the writer or from a peer. */
const firstRecordTo = (...segments: readonly SegmentId[]) =>
  segments.flatMap((segment) => [`${segment}.stores.1`, `${segment}.learns.1`]);

/** The names of the given moves for each of the given segments. */
const movesOf = (segments: string, ...moves: readonly string[]) =>
  segments.split(" ").flatMap((segment) => moves.map((move) => `${segment}.${move}`));

/** Bounds for one membership change that begins and completes. */
const ONE_CHANGE: MembershipBounds = {
  replacements: [],
  transitions: 2,
  steps: "merged",
  reversals: false,
  discards: false,
};

const one: Bounds = { ...tiny, workload: ONE_COMMIT, lal: 1n };
const six: Bounds = { ...one, volume: { groups: { p1: sixCopies } } };
const replacing = { ...ONE_CHANGE, replacements: replacedBy({ c1: "c2" }) };

/** The first recovery annuls a record and tells only c2. The second recovery keeps the record. */
const truncatedLate: Bounds = {
  ...six,
  membership: { ...ONE_CHANGE, replacements: replacedBy({ c1: "c3" }) },
  recovery: {
    attempts: 2,
    writer: "dead",
    workload: [[{ pg: "p1", commits: "T2" }]],
    missedBy: [["a1", "a2", "c3"], ["c2", "c3"]],
  },
  leftOut: [
    // Only a1 has the first record. The record is written back to c1, which forwards the record
    // to c3.
    ...movesOf("a2 b1 b2", "stores.1"),
    ...movesOf("c1 c2 c3", "stores", "acks"),
    ...movesOf("a1 a2 b1 b2 c1 c2", "learns", "truncates.like"),
    ...movesOf("a1 b2 c2 c3", "takes"),
    ...movesOf("c3", "learns.3", ...movesOf("learns.1.from", "a1", "a2", "b1", "b2", "c2")),
    // Only c2 has the first truncation, and c1 has no truncation.
    ...movesOf("b1 b2", "truncates.at.epoch.2"),
    ...movesOf("c3.truncates.like", "a2", "b1", "b2"),
    ...movesOf("b1 c3", "answers"),
    ...["c1.truncates", "b2.enters.epoch.3", "a1.acks.1"],
    // The next writer continues only if the first record survives.
    ...movesOf("a1 a2 b1 b2", "stores.2"),
  ],
};

export const lossScopes: Scopes<Bounds> = {
  "recovery-joint-alive": {
    summary: "A segment is replaced while the volume is recovered and its old writer lives.",
    bounds: {
      ...one,
      membership: replacing,
      recovery: { ...ONCE, writer: "alive", absent: ["a1"] },
      leftOut: firstRecordTo("b1", "c1"),
    },
  },
  "recovery-joint-apart": {
    summary: "A segment is replaced while a recovery runs, which may never learn of it.",
    bounds: {
      ...one,
      membership: { ...replacing, steps: "apart" },
      recovery: { ...ONCE, writer: "alive", absent: ["c2"] },
      leftOut: [
        ...firstRecordTo("b1", "c1"),
        ...["c1.takes", "c1.truncates", "c1.enters.membership.3"],
        ...["c2.enters.membership", "b1.enters.membership.2"],
      ],
    },
  },
  "replacement-overruled": {
    summary:
      "A segment is replaced after a recovery has kept a record that an earlier one annulled.",
    bounds: {
      ...one,
      membership: replacing,
      recovery: { ...ONCE, attempts: 2, missedBy: [["b1", "c2"], ["a1", "c2"]] },
      leftOut: [...firstRecordTo("a1", "c1"), "c2.stores"],
    },
  },
  "replacement-truncated-late": {
    summary: "A truncation that was overruled reaches a newcomer after it has replaced a segment.",
    bounds: truncatedLate,
  },
  "replacement-collected": {
    summary: "An overruled truncation reaches a newcomer, when a member has collected the record.",
    bounds: {
      ...truncatedLate,
      background: "merged",
      leftOut: [
        ...truncatedLate.leftOut!,
        ...movesOf("a2 b1 b2 c1 c2 c3", "collects"),
        ...movesOf("a2 b1 c1", "takes.a.baseline"),
      ],
    },
  },
  "az-given-up-recovery": {
    summary: "A volume is recovered while its group is about to go on without an AZ.",
    bounds: {
      ...six,
      membership: { ...ONE_CHANGE, az: "C", transitions: 1 },
      recovery: { ...ONCE, absent: ["c1", "c2"] },
      leftOut: [
        ...firstRecordTo("b1", "b2"),
        ...movesOf("a1 a2 c1 c2", "learns"),
        ...movesOf("a1 a2 b1 b2", "truncates.like"),
        "a2.answers",
      ],
    },
  },
  "az-given-up-too-late": {
    summary: "Three of the four segments that are to go on alone catch up, and are then destroyed.",
    bounds: {
      ...six,
      destroyed: [["a1", "a2", "b1"]],
      destroyedBefore: 3,
      membership: { ...ONE_CHANGE, az: "C", steps: "apart", reversals: true, revisions: true },
      leftOut: [
        // The commit is on a1, a2, b1 and c1.
        ...movesOf("b2 c2", "stores"),
        ...movesOf("a1 a2 b1 b2 c1 c2", "learns", "acks.1.of"),
        // The segments that will be destroyed begin the change.
        ...movesOf("b2 c1 c2", "enters.membership.2"),
      ],
    },
  },
  "az-taken-back-late": {
    summary: "An empty volume takes back an AZ whose segments have a discard on its way to them.",
    bounds: {
      ...six,
      workload: [],
      faults: { azs: 0, copies: 1 },
      membership: { ...ONE_CHANGE, az: "C", transitions: 4, discards: "late" },
      leftOut: movesOf("a1 a2 b1 b2", "crashes"),
    },
  },
  "tails-skip": {
    summary: "Tails skip to a baseline, while two of the three full segments may lack a record.",
    bounds: {
      ...tiny,
      volume: { groups: { p1: sixWithTails } },
      background: "merged",
      leftOut: [
        // The first record goes to a1 and the tails, and the second to the full segments.
        ...movesOf("b1 c1", "stores.1", "learns.2", "collects", "takes"),
        ...movesOf("a2 b2 c2", "stores.2", "learns", "stages", "takes.a.baseline.at.1"),
        ...movesOf("a1", "learns", "takes"),
        // The full segments get the first record from c2, and the tails a baseline from a1.
        ...movesOf("b1 c1", ...movesOf("learns.1.from", "a1", "a2", "b1", "b2", "c1")),
        ...movesOf("a2 b2 c2", ...movesOf("takes.a.baseline.at.2.from", "b1", "c1")),
        "c2.takes",
      ],
    },
  },
  "empty-disk": {
    summary: "A node returns with an empty disk, and the volume is recovered.",
    bounds: { ...one, destroyed: [["a1"]], emptyDisks: true, recovery: ONCE },
  },
  "repair-by-halves": {
    summary: "A partition leaves two read quorums, and each tries to repair the group.",
    bounds: {
      ...six,
      membership: { ...ONE_CHANGE, repairs: [WITHOUT_C, WITHOUT_A] },
      leftOut: [
        ...firstRecordTo("c1", "c2"),
        ...["a3", "a4", "b3", "b4", "c3", "c4"].map((newcomer) => `${newcomer}.stores`),
        ...movesOf("b2.c1.c2 a1.a2.b1", "at.epoch.2").map((end) =>
          `membership.repairs.without.${end}`
        ),
      ],
    },
  },
  "az-plus-one": {
    summary:
      "An AZ and one more disk are destroyed: repair, recovery, a read, and the next commit.",
    bounds: {
      ...six,
      workload: [[{ pg: "p1", page: "x", commits: "T1" }]],
      destroyed: [["b2", "c1", "c2"]],
      membership: { ...ONE_CHANGE, repairs: [WITHOUT_C] },
      recovery: { ...ONCE, workload: [[{ pg: "p1", commits: "T2" }]], absent: ["a1", "a2"] },
      reads: { pages: { x: "p1" } },
      leftOut: [...firstRecordTo("a1", "a2"), "b1.answers", "reader.opens", "reader.announces"],
    },
  },
  "az-plus-one-during-change": {
    summary: "A disk is destroyed, and at any moment of its replacement a whole AZ is destroyed.",
    bounds: {
      ...six,
      destroyed: [["c1"], ["a1", "a2"]],
      membership: { ...ONE_CHANGE, replacements: replacedBy({ c1: "c3" }) },
      leftOut: [...movesOf("a1 a2 b1 b2 c1 c2", "learns"), "a2.stores", "c3.stores"],
    },
  },
  "az-plus-one-idle": {
    summary: "An empty volume loses a disk, an AZ and a newcomer in any order, and is repaired.",
    bounds: {
      ...six,
      workload: [],
      destroyed: [["c1"], ["a1", "a2"], ["c3"]],
      membership: {
        ...ONE_CHANGE,
        replacements: replacedBy({ c1: "c3" }),
        repairs: [
          replacedBy({ a1: "a3", a2: "a4", c1: "c4" }),
          replacedBy({ a1: "a3", a2: "a4", c3: "c4" }),
        ],
        transitions: 4,
      },
    },
  },
};
