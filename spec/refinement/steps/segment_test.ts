import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { type Annulment, NEW_SEGMENT, type Span } from "../../../model/protocol/mod.ts";
import { segmentLines } from "./segment.ts";
import type { RecordedVolume } from "./step.ts";

it("a run from a peer is recorded as hidden if a backtrack has undone it", () => {
  const run = { prev: 0n, first: 1n, last: 1n };
  const event = { type: "gossipRun", from: "b1", run, truncationEpoch: 3 } as const;
  const volume = {
    disks: { lsnsIn: (_: string, spans: readonly Span[]) => spans.map(({ last }) => last) },
  } as unknown as RecordedVolume;
  const linesWith = (annulled: readonly Annulment[]) => {
    const old = { ...NEW_SEGMENT, epoch: 3, truncationEpoch: 3, annulled };
    const step = { actor: "a1", event, old, now: { ...old, coldLog: [run] }, sent: [] };
    return segmentLines(step, volume);
  };
  const line = { kind: "gossip", seg: "a1", from: "b1", lsn: 1n } as const;
  assertEquals(linesWith([]), [{ ...line, mepoch: 1 }]);
  assertEquals(linesWith([{ from: 0n, to: 5n, hidden: true }]), [{ ...line, hidden: true }]);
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
