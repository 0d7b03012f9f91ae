import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { answers, mail, play } from "../search/testing/machines.ts";
import { acks, commit, configOf, EIGHT_SEGMENTS } from "../search/testing/small_volumes.ts";
import { segmentSet } from "./configuration.ts";
import { groupOf, layoutOf, sixWithTails } from "./layout.ts";
import { segment } from "./segment.ts";
import { reportOf } from "./segment_messages.ts";
import type { Lsn, SegmentKind } from "./terms.ts";
import { writer } from "./writer.ts";

type Events = readonly { readonly type: string }[];

const allocate = { type: "allocate" };
const resend = { type: "resend" };
const rejected = (epoch: number, membership: number) => (
  { type: "rejected", pg: "1", epoch, membership }
);
const members = segmentSet(["a1", "a2", "b1", "b2", "c1", "c3"]);
const configuration = { memberships: [members], writes: "every" };
const learn = { type: "learn", pg: "1", membership: 2, configuration };

const config = configOf([commit("1", "T1"), commit("1", "T2")]);
const machine = writer({ ...config, placement: EIGHT_SEGMENTS });
const WROTE_ONE = [{ type: "open" }, allocate];

/** The state of a region of the open writer. */
const regionAfter = (region: string, ...events: Events) =>
  play(machine, ...events).value.open[region];

describe("the writer sends a record to all six segments, and waits for four", () => {
  const stateAfter = (...events: Events) => regionAfter("quorumWrite", ...WROTE_ONE, ...events);

  it("the writer awaits a quorum until four different segments have acknowledged the record", () => {
    assertEquals(stateAfter(...acks("1", 1n, 1n, "a1 a2 b1 b1")), "awaitingQuorum");
    assertEquals(stateAfter(...acks("1", 1n, 1n, "a1 a2 b1 c2")), "idle");
  });

  it("the writer sends a record again only to the segments that have not acknowledged it", () => {
    assertEquals(mail(machine, [{ type: "open" }], allocate)[0], "store to a1 a2 b1 b2 c1 c2");
    const events = [...WROTE_ONE, ...acks("1", 1n, 1n, "a1 b2")];
    assertEquals(mail(machine, events, resend), ["store to a2 b1 c1 c2"]);
  });

  it("a writer that is rejected for its members learns the new ones, and writes to all of them", () => {
    const learning = [...acks("1", 1n, 1n, "a1"), rejected(1, 2)];
    assertEquals(stateAfter(...learning), "learningMembers");
    assertEquals(stateAfter(...learning, learn), "awaitingQuorum");
    assertEquals(mail(machine, [...WROTE_ONE, ...learning], learn), ["store to a1 a2 b1 b2 c1 c3"]);
  });

  it("a late rejection for members that the writer has since learned changes nothing", () => {
    assertEquals(stateAfter(learn, rejected(1, 2)), "awaitingQuorum");
  });

  it("a rejection from a newer volume epoch deposes the writer, also while it learns members", () => {
    assertEquals(play(machine, ...WROTE_ONE, rejected(2, 1)).value, "deposed");
    assertEquals(play(machine, ...WROTE_ONE, rejected(1, 2), rejected(2, 2)).value, "deposed");
  });

  it("a rejection with both a newer volume epoch and newer members deposes the writer", () => {
    assertEquals(play(machine, ...WROTE_ONE, rejected(2, 2)).value, "deposed");
  });
});

describe("the writer tells a client of its commit only when all earlier records are durable too", () => {
  const WROTE_TWO = [...WROTE_ONE, allocate];
  const [lastAck, ...threeAcks] = acks("1", 1n, 1n, "a1 a2 b1 b2");
  const secondOnQuorum = acks("1", 2n, 0n, "b1 b2 c1 c2");

  it("a commit with four acknowledgements waits while an earlier record has three", () => {
    const plain = writer(configOf([[{ pg: "1" }], commit("1", "T1")]));
    const stateAfter = (...events: Events) =>
      play(plain, ...WROTE_TWO, ...threeAcks, ...events).value.open.orderedCommit;
    assertEquals(stateAfter(), "lackingQuorum");
    assertEquals(stateAfter(...secondOnQuorum), "behindEarlier");
    assertEquals(stateAfter(...secondOnQuorum, lastAck!), "idle");
  });

  it("one acknowledgement releases all commits that waited for it, oldest first", () => {
    assertEquals(answers(machine, [...WROTE_TWO, ...secondOnQuorum, ...threeAcks], lastAck!), [
      { type: "committed", txn: "T1", scn: 1n },
      { type: "committed", txn: "T2", scn: 2n },
    ]);
  });
});

const record = (lsn: Lsn) => ({ lsn, prev: lsn - 1n, pg: "1", cpl: true, page: "x" });
const store = (lsn: Lsn, epoch = 1) => ({ type: "store", record: record(lsn), epoch, from: "w1" });
const fence = { type: "fence", epoch: 2 };
const truncate = { type: "truncate", epoch: 2, ranges: [{ from: 1n, to: 9n }] };

/** The events that take a segment of a group of three online. */
function online(name: string, kind: SegmentKind = "full") {
  const home = { name, pg: "1", kind };
  return [
    { type: "mount", disk: "d1" },
    { type: "probe", home, disk: "d1", since: 1, members: segmentSet(["a1", "b1", "c1"]) },
  ] as const;
}

describe("a segment takes the records of a writer only while it is current", () => {
  const replies = (events: Events, event: { type: string }) =>
    mail(segment, [...online("a1"), ...events], event);

  it("an empty segment takes no record before the control plane has probed it", () => {
    assertEquals(mail(segment, [], store(1n)), []);
    assertEquals(replies([], store(1n)), ["ack to w1"]);
  });

  it("a segment on another disk than the probe names stays empty, and reports the loss", () => {
    const [mount, probe] = online("a1");
    const wiped = [{ ...mount, disk: "d2" }];
    assertEquals(answers(segment, wiped, probe), [{ type: "diskLost" }]);
    assertEquals(mail(segment, [...wiped, probe], fence), []);
  });

  it("a segment acknowledges a repeated record again, but only once the record is on disk", () => {
    const receive = { ...store(1n), type: "receive" };
    assertEquals(replies([store(1n)], store(1n)), ["ack to w1"]);
    assertEquals(replies([receive], receive), ["persist to disk"]);
    assertEquals(replies([receive], { type: "persist" }), ["ack to w1", "sort to disk"]);
  });

  it("a fenced segment answers the old writer with its epochs, also for a record that it has", () => {
    assertEquals(answers(segment, [...online("a1"), store(1n), fence], store(1n)), [
      rejected(2, 1),
    ]);
    assertEquals(replies([store(1n), fence, truncate], store(1n)), ["rejected to w1"]);
  });

  it("a segment answers a write of an older membership epoch with its epochs", () => {
    const events = [...online("a1"), store(1n), { type: "enter", membership: 2 }];
    assertEquals(answers(segment, events, store(1n)), [rejected(1, 2)]);
  });

  it("a segment that crashes while it is fenced is still fenced after its restart", () => {
    const stateAfter = (...events: Events) =>
      play(segment, ...online("a1"), ...events, { type: "crash" }, { type: "restart" }).value;
    assertEquals(stateAfter(fence), { online: "fenced" });
    assertEquals(stateAfter(fence, truncate), { online: "current" });
  });

  it("a segment ignores a discard from before the membership epoch that it is in", () => {
    const entered = play(segment, ...online("a1"), { type: "enter", membership: 3 });
    assertEquals([2, 3].filter((membership) => entered.can({ type: "discard", membership })), [3]);
  });
});

const COLLECTED = [
  store(1n),
  { type: "coalesce" },
  { type: "stage" },
  { type: "collect", pgmrpl: 1n },
];

describe("a segment sends its peers a digest, and they send what it lacks", () => {
  /** The replies of a peer to the digest of a segment. */
  function gossip(asker: Events, peer: Events) {
    const digest = { type: "digest", report: reportOf(play(segment, ...asker).context) };
    return answers(segment, peer, digest) as Events;
  }
  const a1 = online("a1");
  const b1 = online("b1");

  it("a segment polls each of its peers in turn", () => {
    const poll = { type: "poll" };
    const polled = [[], [poll], [poll, poll]].flatMap((past) =>
      mail(segment, [...b1, ...past], poll)
    );
    assertEquals(polled, ["digest to c1", "digest to a1", "digest to c1"]);
  });

  it("a peer sends the records in a gap and those after the end of the log, and no others", () => {
    const replies = gossip([...a1, store(2n)], [...b1, store(1n), store(2n), store(3n)]);
    const offer = (lsn: Lsn) => ({ type: "gossip", record: record(lsn), truncationEpoch: 1 });
    assertEquals(replies, [offer(1n), offer(3n)]);
  });

  it("a peer sends only its truncation to a segment that has missed a recovery", () => {
    assertEquals(gossip([...a1], [...b1, store(1n), truncate]), [truncate]);
  });

  it("a full peer sends a baseline in place of the records that it has collected", () => {
    const { scl, blocks } = play(segment, ...a1, ...gossip([...a1], [...b1, ...COLLECTED])).context;
    assertEquals([scl, blocks], [1n, { x: [1n] }]);
  });

  it("a tail segment skips the records of a baseline, and gives no baseline to a peer", () => {
    const tail = online("c1", "tail");
    const skipped = [...tail, ...gossip([...tail], [...b1, ...COLLECTED])];
    const { scl, blocks } = play(segment, ...skipped).context;
    assertEquals([scl, blocks], [1n, {}]);
    assertEquals(gossip([...a1], skipped), []);
  });
});

it("in a group with tails, the writer allows garbage collection only once all full segments have the log", () => {
  const group = groupOf(layoutOf(sixWithTails, 0));
  const tailed = writer({ ...config, groups: { "1": group } });
  const collects = (segments: string) =>
    mail(tailed, [...WROTE_ONE, ...acks("1", 1n, 1n, segments)], { type: "tellPgmrpl", pg: "1" });
  assertEquals(collects("a1 a2 b1 b2 c2"), []);
  assertEquals(collects("a1 b1 c1"), ["collect to a1 b1 c1"]);
});
