import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { NEW_SEGMENT } from "../../../model/protocol/mod.ts";
import { segmentLines } from "./segment.ts";
import type { RecordedVolume } from "./step.ts";

/** The kinds of the lines of a segment that knows truncation 3, and takes a run of one record. */
function kindsOfGossip(truncationEpoch: number): string[] {
  const run = { prev: 0n, first: 1n, last: 1n };
  const old = { ...NEW_SEGMENT, epoch: 3, truncationEpoch: 3 };
  const event = { type: "gossipRun", from: "b1", run, truncationEpoch } as const;
  const step = { actor: "a1", event, old, now: { ...old, coldLog: [run] }, sent: [] };
  const volume = { disks: { lsnsIn: () => [1n] } } as unknown as RecordedVolume;
  return segmentLines(step, volume).map(({ kind }) => kind);
}

it("a run from a peer with an older truncation, which may hold it hidden, is recorded without its sender", () => {
  assertEquals([kindsOfGossip(3), kindsOfGossip(2)], [["gossip"], ["store"]]);
});

it("a rejected truncation gets no `scl` line, although the segment holds records of two branches", () => {
  const hotLog = [2n, 4n].map((lsn) => ({ lsn, pg: "p1", prev: 0n, cpl: true }));
  const old = { ...NEW_SEGMENT, epoch: 4, scl: 2n, hotLog };
  const event = { type: "truncate", epoch: 2, ranges: [] } as const;
  const volume = { lastRecovery: () => undefined } as unknown as RecordedVolume;
  const kindsWith = (now: typeof old) =>
    segmentLines({ actor: "a1", event, old, now, sent: [] }, volume).map(({ kind }) => kind);
  assertEquals([kindsWith(old), kindsWith({ ...old })], [[], ["scl"]]);
});
