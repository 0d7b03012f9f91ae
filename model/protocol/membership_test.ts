import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { groupOf, layoutOf, sixCopies, sixWithTails, threeCopies } from "./layout.ts";
import type { MembershipEvent, RecoveryEvent } from "./messages.ts";
import { recovery } from "./recovery.ts";
import type { RecoveryContext } from "./recovery_state.ts";
import type { RecoveryAnswer, SegmentReport } from "./segment_state.ts";
import { placementFor } from "../hosting/nodes.ts";
import type { SegmentSet } from "./terms.ts";
import { play } from "../search/testing/machines.ts";
import { segmentSet } from "./configuration.ts";
import { isCaughtUp, isMadeUp, NOTHING_REQUIRED, withReport } from "./handover.ts";
import { membership } from "./membership.ts";

const of = (names: string) => segmentSet(names.split(" ").filter(Boolean));
const SIX = of("a1 a2 b1 b2 c1 c2");
const REPLACED = of("a1 a2 b1 b2 c1 c3");
const REPAIRED = of("a1 a2 b1 b3 c3 c4");
const FOUR = of("a1 a2 b1 b2");
const placement = placementFor({ groups: { p1: sixCopies } });

const NOTHING: SegmentReport = {
  scl: 0n,
  lsns: [],
  hidden: [],
  collected: 0n,
  annulled: [],
  epoch: 1,
  truncationEpoch: 1,
};
const FIRST: SegmentReport = { ...NOTHING, lsns: [1n] };

describe("a segment is caught up once it has all that a read quorum of the old members has reported", () => {
  const requiring = (...reports: SegmentReport[]) => reports.reduce(withReport, NOTHING_REQUIRED);

  it("a new segment needs every log record that any old member has reported", () => {
    const required = requiring(FIRST, { ...NOTHING, lsns: [3n] });
    const has = (...lsns: bigint[]) => isCaughtUp({ ...NOTHING, lsns }, required);
    assertEquals([has(1n), has(3n), has(1n, 3n)], [false, false, true]);
  });

  it("a new segment needs no log record that it knows to be annulled", () => {
    const annuls = (from: bigint) =>
      isCaughtUp({ ...NOTHING, annulled: [{ from, to: 2n }] }, requiring(FIRST));
    assertEquals([annuls(0n), annuls(1n)], [true, false]);
  });

  it("a new segment needs the hidden records that a forward backtrack may bring back", () => {
    const annulled = [{ from: 0n, to: 2n, hidden: true }] as const;
    const hiding = (...hidden: bigint[]) => ({ ...NOTHING, annulled, hidden });
    const has = (report: SegmentReport) => isCaughtUp(report, requiring(hiding(1n)));
    assertEquals([has(hiding()), has(hiding(1n))], [false, true]);
  });

  it("a new segment needs the data blocks if an old member has garbage-collected its log", () => {
    const required = requiring(FIRST, { ...NOTHING, collected: 1n, lsns: [2n] });
    const has = (scl: bigint, ...lsns: bigint[]) => isCaughtUp({ ...NOTHING, scl, lsns }, required);
    assertEquals([has(0n, 2n), has(1n), has(1n, 2n)], [false, false, true]);
  });

  it("a new segment is not taken to have a log record only because its log links past it", () => {
    const required = requiring({ ...NOTHING, lsns: [1n, 2n] });
    assertEquals(isCaughtUp({ ...NOTHING, scl: 4n, lsns: [1n, 4n] }, required), false);
  });

  it("a new segment needs the latest volume epoch and truncation, even if no record is in a log", () => {
    const required = requiring({ ...NOTHING, collected: 1n, truncationEpoch: 2, epoch: 3 });
    const knows = (epoch: number, truncationEpoch: number) =>
      isCaughtUp({ ...NOTHING, scl: 1n, epoch, truncationEpoch }, required);
    assertEquals([knows(3, 1), knows(2, 2), knows(3, 2)], [false, false, true]);
  });
});

describe("new members take over once the segments that are caught up make up for the segments that leave", () => {
  const cases: readonly [string, SegmentSet, SegmentSet, enough: string, tooFew: string][] = [
    [
      "replacing a segment needs only its newcomer to be caught up",
      SIX,
      REPLACED,
      "c3",
      "a1 a2 b1",
    ],
    [
      "replacing a segment needs no newcomer if four others are caught up",
      SIX,
      REPLACED,
      "a1 a2 b1 c1",
      "a1 a2 b1 c2",
    ],
    [
      "repairing three segments needs all three newcomers to be caught up",
      SIX,
      REPAIRED,
      "b3 c3 c4",
      "a1 b3 c3",
    ],
    [
      "giving up an AZ needs three of the four other segments to be caught up",
      SIX,
      FOUR,
      "a1 a2 b1",
      "a1 b1 c1 c2",
    ],
    ["taking an AZ back needs one of its segments to be caught up", FOUR, SIX, "c1", "a1 a2 b1"],
  ];
  for (const [says, old, next, enough, tooFew] of cases) {
    it(`in a protection group of six, ${says}`, () => {
      assert(isMadeUp(old, next, of(enough), placement));
      assert(!isMadeUp(old, next, of(tooFew), placement));
    });
  }

  it("tail segments do not make up for a full segment", () => {
    const withTails = placementFor({ groups: { p1: sixWithTails } });
    const next = of("a1 a2 b1 b2 c2 c3");
    assert(!isMadeUp(SIX, next, of("a1 a2 b1 b2 c2"), withTails));
    assert(isMadeUp(SIX, next, of("c3"), withTails));
  });
});

describe("each change of a protection group's members takes a new epoch, which a read quorum must enter", () => {
  const machine = membership({ pg: "p1", members: Object.keys(SIX), placement });
  const propose = (seenEpoch: number, ...to: SegmentSet[]): MembershipEvent => ({
    type: "propose",
    seenEpoch,
    to,
  });
  const enter = (membership: number, names: string): MembershipEvent[] => [
    ...names.split(" ").map((from) =>
      ({ type: "entered", from, membership, report: FIRST }) as const
    ),
    { type: "adopt" },
  ];
  const reports = (from: string, report: SegmentReport, membership = 2) =>
    ({ type: "reported", from, membership, report }) as const;
  const caughtUp = (names: string, membership: number) =>
    names.split(" ").map((from) => reports(from, FIRST, membership));
  const after = (...events: readonly MembershipEvent[]) => {
    const { value, context } = play(machine, ...events);
    return `${typeof value === "string" ? value : "stable"} in epoch ${context.epoch}`;
  };
  const begins = propose(1, SIX, REPLACED);
  const joint = [begins, ...enter(2, "a1 b1 c1")];

  it("a membership change takes effect once three of the six old members have entered its epoch", () => {
    assertEquals(after(...joint), "joint in epoch 2");
    assertEquals(after(begins, ...enter(2, "a1 a1 b1 c3")), "sealing in epoch 1");
    assertEquals(after(begins, ...enter(1, "a1 b1 c1")), "sealing in epoch 1");
  });

  it("a membership change can be reversed, but not by a request with a stale epoch", () => {
    const reversed = (seen: number) => after(...joint, propose(seen, SIX), ...enter(3, "a1 a2 b1"));
    assertEquals([reversed(1), reversed(2)], ["joint in epoch 2", "stable in epoch 3"]);
  });

  it("replacing a segment completes only when the new segment has reported the old members' records", () => {
    const ends = (report: SegmentReport) =>
      after(...joint, reports("c3", report), propose(2, REPLACED), ...enter(3, "a1 a2 b1"));
    assertEquals([ends(NOTHING), ends(FIRST)], ["joint in epoch 2", "stable in epoch 3"]);
  });

  it("members that current writes need not reach cannot take over a protection group", () => {
    assertEquals(
      after(...joint, ...caughtUp("a1 a2 b1 b2", 2), propose(2, FOUR)),
      "joint in epoch 2",
    );
  });

  it("a new segment must catch up again after a second fault has changed the plan", () => {
    const again = [...joint, reports("c3", FIRST), propose(2, SIX, REPLACED, REPAIRED)];
    assertEquals(
      after(...again, ...enter(3, "a1 a2 b1"), propose(3, REPLACED)),
      "joint in epoch 3",
    );
  });

  const shrinking = [
    ...[propose(1, SIX, FOUR), ...enter(2, "a1 b1 c1")],
    ...[...caughtUp("a1 a2 b1", 2), propose(2, FOUR)],
  ];
  const shrunk = [...shrinking, ...enter(3, "a1 a2 b1")];
  const canDiscard = (segment: string, ...events: readonly MembershipEvent[]) =>
    play(machine, ...events).can({ type: "discard", segment });

  it("members take over a protection group only once a read quorum of them has entered the epoch", () => {
    assertEquals(after(...shrinking, ...enter(3, "b2 c1 c2")), "sealing in epoch 2");
    assertEquals(after(...shrinking, ...enter(3, "b1 b2 c1")), "stable in epoch 3");
  });

  it("a handover that is not adopted can be withdrawn, but not replaced by another handover", () => {
    const stuck = [...shrinking, ...enter(3, "b2 c1 c2")];
    assertEquals(after(...stuck, propose(2, SIX), { type: "adopt" }), "stable in epoch 3");
    assert(!play(machine, ...stuck).can(propose(2, REPLACED)));
  });

  it("a segment can be deleted only if it is outside its protection group and no change is under way", () => {
    const held = [...shrunk, ...caughtUp("a1 a2 b1", 3)];
    assertEquals([canDiscard("c1", ...held), canDiscard("a1", ...held)], [true, false]);
    assert(!canDiscard("c1", ...shrinking.slice(0, -1)));
  });

  it("a former member is deleted only once a write quorum has reported from the new epoch", () => {
    assert(!canDiscard("c1", ...shrunk, ...caughtUp("a1 a2", 3)));
    assert(!canDiscard("c1", ...shrunk, ...caughtUp("a1 a2 b1", 2)));
  });

  it("tail segments do not count towards the write quorum that lets a former member be deleted", () => {
    const placement = placementFor({ groups: { p1: sixWithTails } });
    const withTails = membership({ pg: "p1", members: Object.keys(SIX), placement });
    const next = of("a1 a2 b1 b2 c2 c3");
    const replaced = [
      ...[propose(1, SIX, next), ...enter(2, "a1 b1 c1"), reports("c3", FIRST)],
      ...[propose(2, next), ...enter(3, "a1 a2 b1")],
    ];
    const can = (names: string) =>
      play(withTails, ...replaced, ...caughtUp(names, 3)).can({ type: "discard", segment: "c1" });
    assertEquals([can("a1 a2 b1 b2 c2"), can("a1 b1 c3")], [false, true]);
  });

  it("a segment that was told to delete itself returns only once it has entered the new epoch", () => {
    const returning: MembershipEvent[] = [
      ...[...shrunk, ...caughtUp("a1 a2 b1", 3)],
      { type: "discard", segment: "c1" },
      propose(3, FOUR, SIX),
    ];
    assertEquals(after(...returning, ...enter(4, "a1 a2 c2")), "sealing in epoch 3");
    assertEquals(after(...returning, ...enter(4, "a1 a2 c1")), "joint in epoch 4");
  });
});

const RECORD = { lsn: 1n, prev: 0n, pg: "p1", cpl: true };

const answer = (records: RecoveryAnswer["records"]): RecoveryAnswer => ({
  pg: "p1",
  records,
  scl: 0n,
  collected: 0n,
  truncationEpoch: 1,
  annulled: [],
  hidden: [],
  inBlocks: [],
});

describe("a recovery that learns of a membership change continues safely with the new members", () => {
  const groups = {
    p1: groupOf(layoutOf(threeCopies, 0)),
  };
  const machine = recovery({
    groups,
    lal: 1n,
    placement: placementFor({ groups: { p1: threeCopies } }),
  });
  const after = {
    membership: 2,
    configuration: {
      memberships: [of("a1 b1 c1"), of("a1 b1 c2")],
      writes: "every",
    },
  } as const;
  const each = <T extends string>(type: T, names: string, membership = 2) =>
    names.split(" ").map((from) => ({ type, from, epoch: 2, membership }));
  const answers = (names: string, membership = 1) =>
    names.split(" ").map((from) =>
      ({ type: "answer", from, epoch: 2, membership, answer: answer([]) }) as const
    );
  const told: RecoveryEvent = { type: "learn", pg: "p1", ...after };
  const asked = (names: string, membership = 1): RecoveryEvent[] => [
    ...each("fenced", names, membership),
    ...answers(names, membership),
    { type: "compute" },
  ];
  const run = (...events: readonly RecoveryEvent[]) => {
    const { value, context } = play(
      machine,
      { type: "start", epoch: 2 },
      ...events,
    );
    return { state: value, context: context as RecoveryContext };
  };

  it("a recovery that learns of new members also fences them against the old writer, in the same epoch", () => {
    assertEquals(run(...asked("a1 c1")).state, "truncating");
    const again = run(...asked("a1 c1"), told);
    assertEquals([again.state, again.context.epoch], ["fencing", 2]);
    assertEquals(run(...asked("a1 c1"), told, ...asked("a1 c1", 2)).state, "fencing");
    assertEquals(run(...asked("a1 c1"), told, ...asked("a1 c1 c2", 2)).state, "truncating");
  });

  it("during a membership change, a recovery waits for a read quorum of the old members", () => {
    const stateAfter = (names: string) =>
      run(told, ...each("fenced", "a1 b1"), ...answers(names, 2), { type: "compute" }).state;
    assertEquals([stateAfter("a1 c2"), stateAfter("a1 c1")], ["collecting", "truncating"]);
  });

  it("a recovery ignores replies to requests from an older membership epoch", () => {
    const all = "a1 c1 c2";
    assertEquals(run(told, ...each("fenced", all, 1)).state, "fencing");
    assertEquals(run(told, ...each("fenced", all), ...asked(all, 1)).state, "collecting");
    const { context } = run(told, ...asked(all, 2), ...each("truncated", all, 1));
    assertEquals(context.truncatedSegments, {});
  });

  it("a recovery that has opened the volume is in one state, whichever members replied", () => {
    const openedBy = (names: string) =>
      run(...asked(names), ...each("truncated", names, 1), { type: "open" });
    assertEquals(openedBy("a1 c1").state, { open: "clean" });
    assertEquals(openedBy("a1 c1"), openedBy("b1 c1"));
  });

  it("a recovery that restarts with new members does not revive log records that it already annulled", () => {
    const events = [...asked("a1 c1"), told, ...each("fenced", "a1 c1 c2")];
    const late = {
      type: "answer",
      from: "c2",
      epoch: 2,
      membership: 2,
      answer: answer([RECORD]),
    } as const;
    const { context } = run(...events, ...answers("a1 c1", 2), late, { type: "compute" });
    assertEquals([context.recovered.vdl, context.sentTruncations.length], [0n, 1]);
    assertEquals(Object.keys(context.recovered.responders), ["a1", "c1", "c2"]);
  });
});
