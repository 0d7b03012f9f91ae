import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { answers, mail, play } from "../search/testing/machines.ts";
import { acks, commit, configOf } from "../search/testing/small_volumes.ts";
import { clone } from "./clone.ts";
import { groupOf, layoutOf, sixWithTails, threeCopies } from "./layout.ts";
import { segment } from "./segment.ts";
import type { SegmentContext } from "./segment_state.ts";
import type { Lsn } from "./terms.ts";
import { volume } from "./volume.ts";
import { writer } from "./writer.ts";
import { type ForkPoint, pgmrplOf } from "./writer_state.ts";

type Events = readonly { readonly type: string }[];

const point: ForkPoint = {
  at: 1n,
  epoch: 1,
  ranges: [],
  groupEnds: { "1": 1n },
  groups: { "1": groupOf(layoutOf(sixWithTails, 0)) },
  hasWindow: false,
};

describe("a clone pins a point of its source, forks the segments, and opens", () => {
  const begin = { type: "begin", order: { name: "v2", source: "v1" } };
  const pinned = { type: "pinned", point };
  const forked = (segments: string) =>
    segments.split(" ").map((from) => ({ type: "forked", from }));
  const opening = [begin, pinned, ...forked("a1 b1 c1")];

  it("a clone repeats its request to the segments that have not forked", () => {
    assertEquals(mail(clone, [begin, pinned, ...forked("a1 b2 c2")], { type: "resend" }), [
      "fork to v1/a2 v1/b1 v1/c1",
    ]);
  });

  it("a clone starts its volume and ends its pin once its full segments are a write quorum", () => {
    const withTails = [begin, pinned, ...forked("a1 a2 b1 b2 c2")];
    assertEquals(play(clone, ...withTails).value, "forking");
    assertEquals(mail(clone, withTails, forked("c1")[0]!), [
      "unpin to v1/volume",
      "forked to volume",
    ]);
  });

  it("a clone that times out before it has forked ends its pin and gives up its nodes", () => {
    for (const events of [[begin], [begin, pinned]]) {
      const sent = mail(clone, events, { type: "timeout" });
      assertEquals(sent, ["unpin to v1/volume", "deprovision to host"]);
    }
  });

  it("a clone answers a repeated pin with `unpin` only once it no longer needs the pin", () => {
    assertEquals(mail(clone, [begin, pinned], pinned), []);
    for (
      const events of [opening, [...opening, { type: "opened" }], [begin, { type: "timeout" }]]
    ) {
      assertEquals(mail(clone, events, pinned), ["unpin to v1/volume"]);
    }
  });
});

describe("the pin of a clone holds back the garbage collection of its source", () => {
  const machine = writer(configOf([commit("1", "T1"), commit("1", "T2")]));
  const commits = (lsn: Lsn) => [{ type: "allocate" }, ...acks("1", lsn, lsn, "a1 a2 b1 b2")];
  const hold = { type: "hold", clone: "v2" };
  const create = { type: "create", plan: { groups: { "1": threeCopies } } };
  const held = { type: "held", clone: "v2", point };
  const raiseEpoch = { type: "raiseEpoch" };

  it("the writer keeps PGMRPL at the first point that it has pinned, until the release", () => {
    const pinning = [{ type: "open" }, ...commits(1n), hold, ...commits(2n), hold];
    const pgmrplAfter = (...events: Events) => pgmrplOf(play(machine, ...events).context, "1");
    assertEquals(pgmrplAfter(...pinning), 1n);
    assertEquals(pgmrplAfter(...pinning, { ...hold, type: "release" }), 2n);
  });

  it("a writer without a backtrack window pins no point but its VDL", () => {
    const state = play(machine, { type: "open" }, ...commits(1n), ...commits(2n));
    assertEquals([1n, 2n, 3n].filter((at) => state.can({ ...hold, at })), [2n]);
  });

  it("the metadata service hands a pin to the next writer, and takes none from a replaced writer", () => {
    const pinsAfter = (...events: Events) =>
      (answers(volume, [create, ...events], raiseEpoch)[1] as { pins?: object }).pins;
    assertEquals(pinsAfter(held), { v2: 1n });
    assertEquals(pinsAfter(raiseEpoch, held), undefined);
  });

  it("a volume cannot be deleted while it has a pin", () => {
    const isDeletable = (...events: Events) =>
      play(volume, create, ...events).can({ type: "delete" });
    const unpin = { type: "unpin", clone: "v2" };
    assertEquals([isDeletable(held), isDeletable(held, unpin)], [false, true]);
  });
});

describe("a segment shares its log and blocks up to the fork point with a segment of the clone", () => {
  const mount = { type: "mount", disk: "d1" };
  const probe = { type: "probe", home: { name: "a1", pg: "1", kind: "full" }, disk: "d1" };
  const record = (lsn: Lsn) => ({ lsn, prev: lsn - 1n, pg: "1", cpl: true, page: "x" });
  const store = (lsn: Lsn) => ({ type: "store", record: record(lsn), epoch: 1 });
  const written = [mount, probe, store(1n), store(2n), { type: "coalesce" }, { type: "coalesce" }];
  const fork = { type: "fork", clone: "v2", at: 1n, needs: 1n, epoch: 1, ranges: [], members: {} };
  const inherit = () => answers(segment, written, fork)[0] as Events[number];

  it("a segment of a clone inherits the data up to the fork point, but no acknowledgements", () => {
    const { hotLog, scl, blocks, sentAcks }: SegmentContext =
      play(segment, mount, inherit()).context;
    assertEquals([hotLog, scl, blocks, sentAcks], [[record(1n)], 1n, { x: [1n] }, []]);
  });

  it("a segment of a clone on a new disk does not inherit from its source's old disk", () => {
    assertEquals(play(segment, { ...mount, disk: "d2" }, inherit()).value, "empty");
  });

  it("a block that is damaged in the source is damaged in the clone too", () => {
    const [shared] = answers(segment, [...written, { type: "damage", page: "x" }], fork) as Events;
    assertEquals(play(segment, mount, shared!).context.damaged, ["x"]);
  });

  it("a segment does not fork while it lacks a record or a truncation of the fork point", () => {
    assertEquals(mail(segment, written, fork), ["inherit to v2/a1"]);
    assertEquals(mail(segment, [mount, probe, store(2n)], fork), []);
    assertEquals(answers(segment, written, { ...fork, epoch: 2 }), []);
  });

  it("a segment does not fork at a point that it has collected, or that a backtrack has undone", () => {
    const collects = [{ type: "stage" }, { type: "collect", pgmrpl: 2n }];
    const rewinds = { type: "truncate", epoch: 2, ranges: [{ from: 0n, to: 4n }] };
    assertEquals(mail(segment, [...written, ...collects], fork), []);
    assertEquals(answers(segment, [...written, rewinds], { ...fork, needs: 0n }), []);
  });

  it("a running segment of a clone answers a repeated fork, and keeps its own records", () => {
    const running = [mount, inherit(), store(2n)];
    assertEquals(mail(segment, running, inherit()), ["forked to clone"]);
    assertEquals(play(segment, ...running, inherit()).context.scl, 2n);
  });
});
