import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { groupOf, layoutOf } from "../quorum/volume.ts";
import { recovery } from "../recovery/recovery.ts";
import type { RecoveryContext, RecoveryEvent } from "../recovery/recovery_state.ts";
import type { RecoveryAnswer, SegmentReport } from "../segment/messages.ts";
import { play } from "../testing/machines.ts";
import { EIGHT_SEGMENTS } from "../testing/small_volumes.ts";
import { membership } from "./membership.ts";
import {
  isReadable,
  type MembershipContext,
  type MembershipEvent,
  segmentSet,
} from "./membership_state.ts";

const SIX = ["a1", "a2", "b1", "b2", "c1", "c2"];
const of = (names: string) => segmentSet(names.split(" "));
const ABCDEF = segmentSet(SIX);
const ABCDEG = of("a1 a2 b1 b2 c1 c3");
const ABCD = of("a1 a2 b1 b2");

type Change = "suspect" | "complete" | "reverse" | "giveUp" | "takeBack" | "repair";
type Memberships = MembershipContext["configuration"]["memberships"];

const asks = (type: Change, seenEpoch: number, ...to: Memberships): MembershipEvent[] => [
  { type, seenEpoch, to },
];

const NOTHING: SegmentReport = {
  scl: 0n,
  records: [],
  collected: 0n,
  annulled: [],
  epoch: 1,
  truncationEpoch: 1,
};
const FIRST: SegmentReport = { ...NOTHING, records: [{ lsn: 1n, prev: 0n }] };

/** Segments report their contents, and then completion of the change is requested. */
const completes = (
  seenEpoch: number,
  to: Memberships[number],
  reports: Readonly<Record<string, SegmentReport>> = {},
): MembershipEvent[] => [
  ...Object.entries(reports).map(([from, report]) => ({ type: "reported", from, report }) as const),
  ...asks("complete", seenEpoch, to),
];

/** The given segments enter an epoch, each holding either the first record or no records. */
const enter = (membership: number, having: string, lacking = ""): MembershipEvent[] => [
  ...entering(membership, having, FIRST),
  ...entering(membership, lacking, NOTHING),
];
const entering = (membership: number, names: string, report: SegmentReport) =>
  names.split(" ").filter(Boolean).map((from) =>
    ({ type: "entered", from, membership, report }) as const
  );

const machine = membership({ pg: "p1", members: SIX, placement: EIGHT_SEGMENTS });
const after = (...events: readonly MembershipEvent[]) => {
  const { value, context } = play(machine, ...events);
  const { epoch, configuration, requiredLsns } = context as MembershipContext;
  return { state: value, epoch, stands: configuration.memberships.length, requiredLsns };
};

const begins = asks("suspect", 1, ABCDEF, ABCDEG);
const joint = [...begins, ...enter(2, "c1 c2", "a1 a2")];

describe("a membership change takes effect only when enough segments hold its epoch and the group's data", () => {
  it("a membership change takes effect only once a write quorum has entered its epoch", () => {
    const waiting = after(...begins, ...enter(2, "c1 c2", "a1"));
    assertEquals([waiting.state, waiting.epoch], ["stable", 1]);
    assertEquals(after(...joint), { state: "joint", epoch: 2, stands: 2, requiredLsns: [1n] });
  });

  it("a membership change counts each segment once, and only for the proposed epoch", () => {
    const can = (event: MembershipEvent) => play(machine, ...begins).can(event);
    assertEquals([can(enter(2, "a1")[0]!), can(enter(1, "a1")[0]!)], [true, false]);
    assertEquals(play(machine, ...begins, ...enter(2, "a1")).can(enter(2, "a1")[0]!), false);
  });

  it("a membership change waits for specific segments that its request names, even after a write quorum", () => {
    const asked = { ...begins[0]!, awaited: of("a1 b2") } as MembershipEvent;
    assertEquals(after(asked, ...enter(2, "a1 a2 b1 c1 c2")).state, "stable");
    assertEquals(after(asked, ...enter(2, "a1 a2 b1 c1 c2 b2")).state, "joint");
  });

  it("a membership change request with a stale epoch is ignored", () => {
    const all = enter(3, "a1 a2 b1 b2 c1 c2");
    assertEquals(after(...joint, ...asks("reverse", 1, ABCDEF), ...all).state, "joint");
    assertEquals(after(...joint, ...asks("reverse", 2, ABCDEF), ...all).state, "stable");
  });

  it("a replacement completes only when the new segment has every possibly durable record", () => {
    const all = enter(3, "a1 a2 b1 b2 c1 c2 c3");
    const ends = (reports?: Readonly<Record<string, SegmentReport>>) =>
      after(...joint, ...completes(2, ABCDEG, reports), ...all).state;
    assertEquals(ends({ c3: NOTHING }), "joint");
    assertEquals(ends(), "joint", "it does not answer");
    assertEquals(ends({ c3: { ...NOTHING, annulled: [{ from: 0n, to: 2n }] } }), "stable");
    const done = after(
      ...joint,
      ...completes(2, ABCDEG, { c3: FIRST }),
      ...enter(3, "a1 a2 b1 c1"),
    );
    assertEquals([done.state, done.epoch, done.stands], ["stable", 3, 1]);
  });

  it("a replacement segment needs a copy of the data blocks if the old members have garbage-collected", () => {
    const report = { ...NOTHING, records: [{ lsn: 2n, prev: 1n }] };
    const begun = [
      ...begins,
      ...entering(2, "c1", { ...report, collected: 1n }),
      ...entering(2, "c2 a1 a2", report),
    ];
    assertEquals(after(...begun).requiredLsns, [2n]);
    const ends = (scl: bigint, records: SegmentReport["records"] = []) => {
      const asked = completes(2, ABCDEG, { c3: { ...NOTHING, scl, records } });
      return after(...begun, ...asked, ...enter(3, "a1 a2 b1 c1")).state;
    };
    const { records } = report;
    assertEquals([ends(0n, records), ends(1n)], ["joint", "joint"]);
    assertEquals([ends(1n, records), ends(2n)], ["stable", "stable"]);
  });

  it("completing a replacement needs a write quorum of both the old and the new membership", () => {
    const asked = [...joint, ...completes(2, ABCDEG, { c3: FIRST })];
    const halfway = [...asked, ...enter(3, "a1 a2 c2 c1")];
    assertEquals(after(...halfway).state, "joint", "three of the new one");
    assertEquals(after(...halfway, ...enter(3, "c3")).state, "stable");
  });

  it("a replacement completes only when a write quorum of the new members knows the volume epoch", () => {
    const aware = { ...NOTHING, epoch: 2, truncationEpoch: 2 };
    const fenced = [...begins, ...entering(2, SIX.join(" "), aware)];
    const ends = (names: string) => {
      const reports = Object.fromEntries(names.split(" ").map((copy) => [copy, aware]));
      const all = enter(3, "", "a1 a2 b1 b2 c1 c2 c3");
      return after(...fenced, ...completes(2, ABCDEG, reports), ...all).state;
    };
    assertEquals(ends("a1 a2 b1"), "joint");
    assertEquals(ends("a1 a2 b1 c2"), "joint", "c2 is to leave");
    assertEquals(ends("a1 a2 b1 c3"), "stable");
  });

  it("a replacement can be reversed, even while another replacement is in progress", () => {
    const back = after(...joint, ...asks("reverse", 2, ABCDEF), ...enter(3, "a1 a2 b1 b2"));
    assertEquals([back.state, back.epoch, back.stands], ["stable", 3, 1]);
    const H = of("a1 a2 b1 b3 c1 c2");
    const GH = of("a1 a2 b1 b3 c1 c3");
    const twice = [
      ...joint,
      ...asks("suspect", 2, ABCDEF, ABCDEG, H, GH),
      ...enter(3, "a1 a2 b1 c1"),
    ];
    assertEquals([after(...twice).state, after(...twice).stands], ["jointTwice", 4]);
    const once = after(
      ...twice,
      ...asks("reverse", 3, ABCDEF, ABCDEG),
      ...enter(4, "a1 a2 b1 c1"),
    );
    assertEquals([once.state, once.epoch, once.stands], ["joint", 4, 2]);
  });

  it("a segment can be discarded only if it is not a member and no replacement is in progress", () => {
    const discard = (segment: string) => ({ type: "discard", segment }) as const;
    const can = (segment: string, ...events: readonly MembershipEvent[]) =>
      play(machine, ...events).can(discard(segment));
    assertEquals([can("c2"), can("c2", ...joint), can("c3", ...joint)], [false, false, false]);
    const done = [
      ...joint,
      ...completes(2, ABCDEG, { c3: FIRST }),
      ...enter(3, "a1 a2 b1 c1"),
    ];
    assertEquals([can("c2", ...done), can("c3", ...done)], [true, false]);
    const GH = of("a1 a2 b1 b3 c1 c3");
    const again = [...done, ...asks("suspect", 3, ABCDEG, GH)];
    assertEquals([can("b3", ...done), can("b3", ...again)], [true, false], "it is asked for");
    const repaired = can("c2", ...again, ...enter(4, "a1 a2 b1 c1"));
    assertEquals(repaired, false, "another fault is not repaired");
  });
});

describe("a group removes or readmits an AZ only when its new quorum holds the data, and can back out", () => {
  const leaving = [...asks("giveUp", 1, ABCDEF, ABCD), ...enter(2, "a1 b1", "a2 b2")];
  const spread = { a1: FIRST, b1: FIRST, a2: FIRST, b2: NOTHING };
  const given = [...leaving, ...completes(2, ABCD, spread)];
  const away = [...given, ...enter(3, "a1 a2 b1 b2")];
  const coming = [...away, ...asks("takeBack", 3, ABCD, ABCDEF), ...enter(4, "a1 a2 b1")];

  it("an AZ is removed only when each record is on three of the four remaining segments", () => {
    assertEquals(after(...leaving).state, "leaving");
    const few = completes(2, ABCD, { a1: FIRST, b1: FIRST });
    assertEquals(after(...leaving, ...few, ...enter(3, "a1 a2 b1 b2")).state, "leaving");
    const { state, epoch, stands } = after(...given, ...enter(3, "a1 a2 b1"));
    assertEquals([state, epoch, stands], ["leaving", 2, 2], "three of six are no write quorum");
    assertEquals(after(...away).state, "degraded");
  });

  it("a removed AZ rejoins only when its segments have the records written in the meantime", () => {
    assertEquals(after(...coming).state, "returning");
    const backWith = (reports: Readonly<Record<string, SegmentReport>>) =>
      after(...coming, ...completes(4, ABCDEF, reports), ...enter(5, "a1 a2 b1 c1"));
    assertEquals(backWith({ c1: FIRST }).state, "returning");
    assertEquals(backWith({ c1: FIRST, c2: FIRST }), {
      state: "stable",
      epoch: 5,
      stands: 1,
      requiredLsns: [1n],
    });
  });

  it("both the removal and the return of an AZ can be reversed before they complete", () => {
    const kept = after(...leaving, ...asks("reverse", 2, ABCDEF), ...enter(3, "a1 a2 b1 b2"));
    assertEquals([kept.state, kept.epoch], ["stable", 3]);
    const gone = after(...coming, ...asks("reverse", 4, ABCD), ...enter(5, "a1 a2 b1 b2"));
    assertEquals([gone.state, gone.epoch, gone.stands], ["degraded", 5, 1]);
  });
});

describe("a group that lost an AZ and one more segment is repaired once, from a surviving read quorum", () => {
  const REPAIRED = of("a1 a2 b1 b3 c3 c4");
  const placement = { ...EIGHT_SEGMENTS, c4: { segment: "c4", az: "C", kind: "full" } } as const;
  const group = membership({ pg: "p1", members: SIX, placement });
  const stateAfter = (...events: readonly MembershipEvent[]) => play(group, ...events).value;
  const asked = asks("repair", 1, ABCDEF, REPAIRED);
  const repairing = [...asked, ...enter(2, "b1", "a1 a2")];

  it("a repair after AZ+1 begins on a read quorum of the old members, without counting new segments", () => {
    assertEquals(stateAfter(...asked, ...enter(2, "b1", "a1 b3 c3 c4")), "stable");
    assertEquals(stateAfter(...repairing), "repairing");
  });

  it("a repair after AZ+1 ends only when every new segment has the surviving records", () => {
    const ends = (c4: SegmentReport) =>
      stateAfter(
        ...repairing,
        ...completes(2, REPAIRED, { b3: FIRST, c3: FIRST, c4 }),
        ...enter(3, "a1 a2 b1"),
      );
    assertEquals([ends(NOTHING), ends(FIRST)], ["repairing", "stable"]);
  });

  it("the other half of a partition cannot start a second repair of the same group", () => {
    const [rival] = asks("repair", 1, ABCDEF, of("a3 a4 b2 b4 c1 c2"));
    const ends = [
      ...completes(2, REPAIRED, { b3: FIRST, c3: FIRST, c4: FIRST }),
      ...enter(3, "a1 a2 b1"),
    ];
    for (const events of [repairing, [...repairing, ...ends]]) {
      assertEquals(play(group, ...events, rival!).context.proposal, null);
    }
  });
});

const jointConfig = {
  membership: 2,
  configuration: { memberships: [ABCDEF, ABCDEG], writes: "every" },
} as const;
const RECORD = { lsn: 1n, prev: 0n, pg: "p1", cpl: true };

const answer = (
  records: RecoveryAnswer["records"],
  annulled: RecoveryAnswer["annulled"] = [],
): RecoveryAnswer => ({
  pg: "p1",
  records,
  scl: 0n,
  collected: 0n,
  truncationEpoch: 1,
  annulled,
  inBlocks: [],
});

describe("during a membership change, a recovery counts only up-to-date segments of one membership", () => {
  const isRead = (names: string, last: RecoveryAnswer, truncationEpoch = 1) => {
    const copies = names.split(" ");
    const answers = Object.fromEntries(copies.map((copy) => [copy, answer([])]));
    return isReadable(
      { ...answers, [copies.at(-1)!]: last },
      {
        ...jointConfig,
        newMembers: { settled: ABCDEF, requiredLsns: [1n], requiredScl: 0n, truncationEpoch },
      },
      EIGHT_SEGMENTS,
    );
  };

  it("a read quorum does not count a new segment that lacks a required record", () => {
    assertEquals(isRead("a1 a2 c3", answer([])), false);
    assertEquals(isRead("a1 a2 c3", answer([RECORD])), true);
    assertEquals(isRead("a1 a2 c2", answer([])), true, "an older member tells that it has nothing");
  });

  it("a read quorum counts a new segment that knows that a required record was annulled", () => {
    assertEquals(isRead("a1 a2 c3", answer([], [{ from: 0n, to: 2n }])), true);
    assertEquals(isRead("a1 a2 c3", answer([], [{ from: 1n, to: 2n }])), false);
  });

  it("a read quorum does not count a new segment that lacks the last recovery's truncation", () => {
    assertEquals(isRead("a1 a2 c3", answer([RECORD]), 2), false);
    assertEquals(isRead("a1 a2 c3", { ...answer([RECORD]), truncationEpoch: 2 }, 2), true);
  });

  it("a read quorum must lie within one membership, not across the old and the new members", () => {
    assertEquals(isRead("a1 c2 c3", answer([RECORD])), false);
  });
});

describe("a recovery that learns of a membership change continues safely with the new members", () => {
  const groups = {
    p1: groupOf(layoutOf("threeCopies", 0)),
  };
  const machine = recovery({ groups, lal: 1n, placement: EIGHT_SEGMENTS });
  const after = {
    membership: 2,
    configuration: {
      memberships: [of("a1 b1 c1"), of("a1 b1 c2")],
      writes: "every",
    },
  } as const;
  const newMembers = {
    settled: of("a1 b1 c1"),
    requiredLsns: [],
    requiredScl: 0n,
    truncationEpoch: 1,
  };
  const each = <T extends string>(type: T, names: string) =>
    names.split(" ").map((from) => ({ type, from, epoch: 2 }));
  const answers = (names: string, membership = 1) =>
    names.split(" ").map((from) =>
      ({ type: "answer", from, epoch: 2, membership, answer: answer([]) }) as const
    );
  const told: RecoveryEvent = { type: "learn", pg: "p1", ...after, newMembers };
  const asked = (names: string, membership = 1): RecoveryEvent[] => [
    ...each("fenced", names),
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

  it("a recovery that learns of new members fences them too, in the same volume epoch", () => {
    assertEquals(run(...asked("a1 c1")).state, "truncating");
    const again = run(...asked("a1 c1"), told);
    assertEquals([again.state, again.context.epoch], ["fencing", 2]);
    assertEquals(run(...asked("a1 c1"), told, ...asked("a1 c1", 2)).state, "fencing");
    assertEquals(run(...asked("a1 c1"), told, ...asked("a1 c1 c2", 2)).state, "truncating");
  });

  it("a recovery ignores answers to requests from an older membership epoch", () => {
    assertEquals(run(told, ...asked("a1 c1 c2", 1)).state, "collecting");
  });

  it("a recovery that restarts with new members does not revive records that it already annulled", () => {
    const events = [...asked("a1 c1"), told, ...each("fenced", "a1 c1 c2")];
    const late = {
      type: "answer",
      from: "c2",
      epoch: 2,
      membership: 2,
      answer: answer([RECORD]),
    } as const;
    const { context } = run(...events, ...answers("a1", 2), late, { type: "compute" });
    assertEquals([context.recovered.vdl, context.sentTruncations.length], [0n, 1]);
    assertEquals(Object.keys(context.recovered.responders), ["a1", "c2"]);
  });
});
