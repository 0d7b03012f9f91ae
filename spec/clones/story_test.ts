import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { walkPath } from "../../checker/mod.ts";
import { type CloneBounds, cloneSystem, pageTableIn } from "../../model/mod.ts";
import { print } from "../../traces/mod.ts";
import { invariants } from "../invariants.ts";
import { TraceChecker } from "../trace_checker.ts";
import { traceOfPath } from "../verify.ts";
import { observableClones } from "./projection.ts";

/** Pages 1 to 4; the source writes page 1 after the fork, the clone page 4. */
const CLONE_AND_DELETE: CloneBounds = {
  volumes: {
    v1: { workload: [["1", "2", "3", "4"], ["1"]] },
    v2: { of: "v1", workload: [["4"]] },
  },
  sharing: 15,
};

const times = (count: number, name: string) => Array<string>(count).fill(name);
const writes = (volume: string, records: number) => [
  `${volume}.allocates`,
  ...times(records, `${volume}.completes`),
  ...times(records, `${volume}.applies`),
];
const AFTER_CLONE = ["v1.is.created", ...writes("v1", 4), "v2.clones.v1", ...writes("v1", 1)];
const BOTH_WRITE = [...AFTER_CLONE, ...writes("v2", 1)];
const DELETED = [...BOTH_WRITE, "v1.is.deleted", "v1.1.5.is.freed", "v1.4.4.is.freed"];
const READ = [...DELETED, ..."1 2 3 4".split(" ").map((page) => `v2.reads.${page}`)];

describe("four pages, a clone, a write on each side, and the source is deleted", () => {
  const system = observableClones(cloneSystem("story", CLONE_AND_DELETE));
  const after = (path: readonly string[]) => pageTableIn(walkPath(system, path).at(-1)!.after);

  it("makes six physical pages, and leaves four", () => {
    assertEquals(Object.keys(after(BOTH_WRITE).contents).length, 6);
    assertEquals(after(BOTH_WRITE).charged, { v1: 6 });
    assertEquals(Object.keys(after(DELETED).contents).sort(), [
      "v1.1.1",
      "v1.2.2",
      "v1.3.3",
      "v2.4.5",
    ]);
    assertEquals(after(DELETED).charged, { v1: 4 });
  });

  it("shows so to the outside: what is free, and what the clone reads", () => {
    const lines = traceOfPath(system, READ).map((event) => print(event));
    assertEquals(lines.filter((line) => line.startsWith("free")), [
      "free physical=v1.1.5",
      "free physical=v1.4.4",
    ]);
    assertEquals(lines.slice(-4), [
      "read page=1 at=5 lsn=1 volume=v2",
      "read page=2 at=5 lsn=2 volume=v2",
      "read page=3 at=5 lsn=3 volume=v2",
      "read page=4 at=5 lsn=5 volume=v2",
    ]);
  });

  it("keeps every invariant, and asks each of the family", () => {
    const checker = new TraceChecker(invariants);
    traceOfPath(system, READ, true).forEach((event, at) => checker.take(event, at + 1));
    assertEquals(checker.violations, []);
    const asked = checker.finish().filter(({ invariant, verdict }) =>
      invariant.code.startsWith("K") && verdict === "holds"
    );
    assertEquals(asked.map(({ invariant }) => invariant.code), ["K1", "K2", "K3", "K4"]);
  });
});
