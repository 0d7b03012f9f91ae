import { assertEquals, assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import type { AnyMachineSnapshot } from "xstate";
import { globalStateOf } from "../../checker/system.ts";
import type { Bounds } from "../bounds.ts";
import { segment } from "../segment/segment.ts";
import { segmentLocations } from "../segment/segment_locations.ts";
import type { SegmentEvent } from "../segment/segment_state.ts";
import { storageSystem, writerConfig } from "../system.ts";
import { onlyHearing, withExplicitMessages } from "../testing/explicit_network.ts";
import { answers, play } from "../testing/machines.ts";
import { type LocalView, Names, reachableSets } from "../testing/reachable.ts";
import { writer } from "../writer/writer.ts";
import { deliverAck, deliverGossip, deliverRecord } from "./network.ts";

const records = (count: number) =>
  Array.from({ length: count }, (_, i) => [{ pg: "1", commits: `T${i + 1}` }]);
const tiny: Bounds = {
  volume: { groups: { "1": "threeCopies" } },
  workload: records(2),
  lal: 10n,
  faults: { azs: 0, copies: 0 },
  steps: "merged",
  background: false,
};
const crashes = { azs: 0, copies: 1 };
const apart: Bounds = { ...tiny, steps: "apart" };

/** A system, and the copies that are heard of. */
interface Case {
  readonly summary: string;
  readonly bounds: Bounds;
  readonly heard: string[];
}

const cases: Case[] = [
  { summary: "steps merged", bounds: tiny, heard: ["a1", "b1", "c1"] },
  {
    summary: "steps merged, with crashes",
    bounds: { ...tiny, faults: crashes },
    heard: ["a1", "b1"],
  },
  {
    summary: "steps merged, three records, with crashes",
    bounds: { ...tiny, workload: records(3), faults: crashes },
    heard: ["a1"],
  },
  {
    summary: "steps merged, four records",
    bounds: { ...tiny, workload: records(4) },
    heard: ["a1"],
  },
  {
    summary: "steps merged, in the background",
    bounds: { ...tiny, background: true },
    heard: ["a1", "b1"],
  },
  {
    summary: "steps apart, one record, collected while a peer lacks it",
    bounds: { ...apart, workload: records(1), background: true },
    heard: ["a1", "b1", "c1"],
  },
  {
    // What the writer allocated last tells that it knew of other records before.
    summary: "steps merged, an MTR that LAL keeps waiting",
    bounds: { ...tiny, lal: 2n, workload: [[{ pg: "1" }, { pg: "1" }], [{ pg: "1" }]] },
    heard: ["a1", "b1", "c1"],
  },
  {
    summary: "steps merged, two groups",
    bounds: {
      ...tiny,
      volume: { groups: { "1": "threeCopies", "2": "threeCopies" } },
      workload: [[{ pg: "1" }], [{ pg: "2" }], [{ pg: "1" }]],
    },
    heard: ["a1", "b1", "a2"],
  },
  {
    summary: "steps apart, one record, with crashes",
    bounds: { ...apart, workload: records(1), faults: crashes },
    heard: ["a1", "b1", "c1"],
  },
  {
    // A copy may persist 2, acknowledge it, and only then learn 1 from a peer.
    summary: "steps apart, two records, with crashes",
    bounds: { ...apart, faults: crashes },
    heard: ["a1", "b1"],
  },
  {
    summary: "steps apart, three records, with crashes",
    bounds: { ...apart, workload: records(3), faults: crashes },
    heard: ["a1"],
  },
  {
    summary: "steps apart, in the background",
    bounds: { ...apart, background: true },
    heard: ["a1", "b1"],
  },
  {
    summary: "steps apart, commits that LAL keeps waiting",
    bounds: { ...apart, workload: records(3), lal: 1n },
    heard: ["a1", "b1"],
  },
];

/** How many there are in one set and not in the other. */
const beyond = (one: ReadonlySet<string>, other: ReadonlySet<string>) => one.difference(other).size;

/** What is on its way is kept in two forms: it is not looked at. */
const look: LocalView = (
  { value, context: { sentAcks: _, sentRecords: __, ...context } },
) => [value, context];

describe("a network in which a later acknowledgement takes the place of an earlier one", () => {
  for (const { summary, bounds, heard } of cases) {
    it(`reaches the same states as one that keeps every message: ${summary}`, () => {
      const system = storageSystem(summary, bounds);
      const names = new Names();
      const merged = reachableSets(onlyHearing(system, heard), look, names);
      const kept = reachableSets(withExplicitMessages(system, heard), look, names);
      assertGreater(kept.size, merged.size, "messages tell nothing apart");
      assertEquals(beyond(merged.states, kept.states), 0, "states that messages do not reach");
      assertEquals(beyond(kept.states, merged.states), 0, "states that only messages reach");
      assertEquals(beyond(merged.steps, kept.steps), 0, "steps that messages do not make");
    });
  }
});

describe("a message", () => {
  const config = writerConfig(tiny);
  const allocate = { type: "allocate" };
  const wrote = play(writer(config), { type: "open" }, allocate, allocate);
  const [one, two] = wrote.context.log;
  const store = (record: unknown) => ({ type: "store", record, epoch: 1 }) as SegmentEvent;
  const place = segmentLocations(tiny)[0]!;
  const nothing = play(segment);
  const crash: SegmentEvent = { type: "crash" };

  /** What a move delivers to whom, with these copies. */
  function plan(move: ReturnType<typeof deliverAck>, copies: Record<string, AnyMachineSnapshot>) {
    const states: Record<string, AnyMachineSnapshot> = {
      writer: wrote,
      a1: nothing,
      b1: nothing,
      c1: nothing,
      ...copies,
    };
    return move.plan(globalStateOf((actor) => states[actor]!));
  }
  const acked = (lsn: bigint, scl: bigint) => [
    { to: "writer", event: { type: "ack", segment: "a1", pg: "1", epoch: 1, lsn, scl } },
  ];

  it("from the writer brings a record of its log, and no other", () => {
    const sent = (move: ReturnType<typeof deliverRecord>) =>
      plan(move, {})!.flatMap(({ event }) =>
        answers(writer(config), [{ type: "open" }, allocate, allocate], event)
      );
    const arrived = [{ type: "receive", record: two, epoch: 1 }];
    assertEquals(sent(deliverRecord(place, 2n, "receive")), arrived);
    assertEquals(sent(deliverRecord(place, 3n, "receive")), []);
  });

  it("acknowledges with the SCL of the copy, also when the copy crashed since", () => {
    const both = [store(one), store(two)];
    assertEquals(plan(deliverAck(place, 1n), { a1: play(segment, ...both) }), acked(1n, 2n));
    assertEquals(plan(deliverAck(place, 1n), { a1: play(segment, ...both, crash) }), acked(1n, 2n));
    assertEquals(plan(deliverAck(place, 2n), { a1: play(segment, store(two)) }), acked(2n, 0n));
  });

  it("acknowledges nothing that is in memory only", () => {
    const a1 = play(segment, { type: "receive", record: one, epoch: 1 });
    assertEquals(plan(deliverAck(place, 1n), { a1 }), undefined);
  });

  it("of gossip comes from a peer that has sorted the record, also when the peer crashed since", () => {
    const learns = (...events: SegmentEvent[]) =>
      plan(deliverGossip(place, "b1", 2n), { b1: play(segment, ...events) });
    const event = { type: "gossip", from: "b1", record: two, truncationEpoch: 1 };
    assertEquals(learns(store(two)), [{ to: "a1", event }]);
    assertEquals(learns(store(two), crash), [{ to: "a1", event }]);
    assertEquals(
      learns({ type: "receive", record: two!, epoch: 1 }, { type: "persist" }),
      undefined,
    );
  });

  it("of gossip is asked for by a copy that is up and lacks the record", () => {
    assertEquals(plan(deliverGossip(place, "b1", 2n), { a1: play(segment, crash) }), undefined);
    assertEquals(
      plan(deliverGossip(place, "b1", 2n), { a1: play(segment, store(two)) }),
      undefined,
    );
  });
});
