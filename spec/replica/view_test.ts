import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { exampleTrace, THREE_COPIES } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { STORAGE_EVENT_KINDS } from "../refinement.ts";
import { systemOfScope } from "../scopes.ts";
import { testPartialTraces } from "../testing/partial_traces.ts";
import { viewAfter } from "../testing/verdicts.ts";
import { View } from "../view.ts";
import { Log } from "../writer/log.ts";
import { Replica } from "./view.ts";

const KINDS = "write,store,vdl,open,replica-vdl,apply,commit-noted,read,cache,recovery,crash";

/** A view of these lines, in which nothing is kept that need not be. */
const seen = (...lines: readonly string[]) =>
  viewAfter(exampleTrace(KINDS, THREE_COPIES, ...lines), new View(undefined, { recent: 0 }));

const write = (lsn: number) => [
  `write lsn=${lsn} pg=p0 prev=${lsn - 1} page=7 txn=t${lsn} cpl commit`,
  ...["a1", "b1", "c1"].map((seg) => `store seg=${seg} lsn=${lsn}`),
  `vdl lsn=${lsn}`,
];
const OPEN = ["open instance=r1 role=replica", "replica-vdl instance=r1 lsn=0"];
const three = [...OPEN, ...write(1), ...write(2), ...write(3)];
const note = (n: number) => `commit-noted instance=r1 txn=t${n}`;

describe("what is known of a replica", () => {
  it("is one point of commits, and what lies beyond a gap", () => {
    const { noted, singles } = seen(...three, note(1), note(3)).replicas.get("r1").facts();
    assertEquals([noted, singles], [1n, [3n]]);
    const closed = seen(...three, note(1), note(3), note(2)).replicas.get("r1").facts();
    assertEquals([closed.noted, closed.singles], [3n, []]);
  });

  it("keeps the records that it has not been told to be durable, and no more", () => {
    const next = "write lsn=4 pg=p0 prev=3 page=7 cpl";
    const kept = (...lines: readonly string[]) =>
      [...seen(...three, ...lines, next).log.records()].map(({ lsn }) => lsn);
    assertEquals(kept(), [1n, 2n, 3n, 4n]);
    assertEquals(kept("replica-vdl instance=r1 lsn=2"), [3n, 4n]);
    assertEquals(kept("crash node=r1"), [4n]);
  });

  it("is cut with the log", () => {
    const lines = [
      "read page=7 at=0 seg=a1 instance=r1",
      ...["apply instance=r1 lsn=1", "apply instance=r1 lsn=2", note(1), note(2)],
      "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=9",
    ];
    const { vdl, applied, noted, pages, isKnown } = seen(
      ...three,
      "replica-vdl instance=r1 lsn=3",
      ...lines,
    ).replicas.get("r1").facts();
    assertEquals([vdl, applied, noted, pages, isKnown], [1n, 1n, 1n, {}, false]);
  });

  it("is no replica any more once it is promoted or opens the volume to write", () => {
    assertEquals(seen(...three, "open instance=r1 role=writer").replicas.find("r1"), undefined);
  });

  it("changes no point of the writer, whoever tells of it", () => {
    assertEquals(seen(...three, "vdl lsn=2 by=r1", "vdl lsn=1 by=r1").points.vdl, 3n);
    assertEquals(seen(...three, "vdl lsn=2 by=w").points.vdl, 2n);
  });
});

describe("a trace of a replica", () => {
  testPartialTraces({
    scopes: ["replica", "replica-commits", "replica-collect"],
    // Two copies work, and nothing crashes.
    systemOf(scope) {
      const whole = systemOfScope(scope);
      const moves = whole.moves.filter(({ name }) => !/^c1|learns|late|crashes/.test(name));
      return { ...whole, moves, symmetry: [] };
    },
    steps: 100,
    kinds: STORAGE_EVENT_KINDS,
    // A crash that nobody sees would hold PGMRPL back.
    leftOut: [
      ...["open", "replica-vdl", "apply", "commit-noted", "read-view", "read", "cache"] as const,
      ...["vdl", "pgmrpl", "commit-requested", "commit-acked", "ack", "scl"] as const,
    ],
    header: 2,
    late: 60,
    asked: invariants.filter(({ code }) => /^([VPG]\d|L8)$/.test(code)),
    often: [4, "apply", "commit-noted", "read-view", "read", "cache", "replica-vdl"],
    seed: 4915,
  });
});

it("each cut takes from a cache the pages that are above it then", () => {
  const replica = new Replica();
  replica.keep("lowered", 3n);
  replica.cut(3n);
  replica.keep("lowered", 1n);
  replica.apply(5n, new Log({ records: [{ lsn: 5n, pg: "p", prev: 0n, cpl: true, page: "new" }] }));
  replica.cut(2n);
  assertEquals(replica.facts().pages, { lowered: 1n });
});
