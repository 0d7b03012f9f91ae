import fc from "fast-check";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate, recorderOf } from "../../traces/mod.ts";
import { THREE_COPIES } from "../example_traces.ts";
import { invariants } from "../invariants.ts";
import { CLOCKS, mergedTrace, verdictsOn, verdictText } from "../testing/clock_verdicts.ts";
import { TraceChecker } from "../trace_checker.ts";
import { AllowedOrders } from "./allowed_orders.ts";
import { isBrokenInEveryOrder } from "./order_proof.ts";
import { partsOf } from "./whole_trace.ts";

const d1 = invariants.find(({ code }) => code === "D1")!;

const judged = (...lines: string[]) => verdictsOn(mergedTrace([THREE_COPIES, ...lines]), [d1])[0]!;

const COMMIT = [
  "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit by=w",
  "store seg=a1 lsn=1",
  "store seg=b1 lsn=1",
  "commit-acked txn=t1 scn=1 by=client",
];

describe("a commit that each order loses at another line", () => {
  const recovered = (vdl: number) => [
    ...COMMIT,
    "volume-epoch vepoch=2 seg=b1",
    "volume-epoch vepoch=2 seg=c1",
    `recovery vepoch=2 responders=b1,c1 vcl=${vdl} vdl=${vdl} from=${vdl} to=10 by=w2`,
    "open instance=w2 role=writer vepoch=2",
    `write lsn=11 pg=p0 prev=${vdl} txn=t2 cpl commit by=w2`,
    ...["a1", "b1", "c1"].map((seg) => `store seg=${seg} lsn=11`),
  ];

  it("violates D1 where a recovery drops it, before or after its answer", () => {
    assertEquals(judged(...recovered(0)).verdict, "violated");
    assertMatch(verdictText(judged(...recovered(1))), CLOCKS);
  });

  it("violates D1 where both its disks are lost, whichever is first", () => {
    const lost = [...COMMIT, "disk-loss node=a1", "disk-loss node=b1"];
    const others = ["commit-requested txn=t2", "commit-requested txn=t3"];
    assertEquals(judged(...lost, ...others).verdict, "violated");
    const unordered = lost.with(-1, "disk-loss node=b1 by=harness");
    assertMatch(verdictText(judged(...unordered, ...others)), CLOCKS);
  });
});

it("the search for an order that keeps D1 or R7 agrees with trying all (property)", () => {
  const seg = fc.constantFrom("a1", "b1", "c1");
  const line = fc.oneof(
    seg.map((seg) => `store seg=${seg} lsn=1`),
    seg.map((seg) => `disk-loss node=${seg}`),
    seg.map((seg) => `disk-loss node=${seg} by=harness`),
    seg.map((seg) => `truncate seg=${seg} vepoch=2 from=0 to=10`),
    fc.constantFrom(
      "read page=k at=1 seg=a1",
      "recovery vepoch=2 responders=b1,c1 vcl=0 vdl=0 from=0 to=10 by=w2",
      "write lsn=1 pg=p0 prev=0 page=k txn=t2 cpl commit by=w2",
      "write lsn=11 pg=p0 prev=0 cpl by=w2",
    ),
  );
  const seen = new Set<boolean>();
  fc.assert(
    fc.property(
      fc.array(line, { minLength: 2, maxLength: 3 }),
      fc.constantFrom("D1", "R7"),
      (more, code) => {
        const invariant = invariants.find((one) => one.code === code)!;
        const lines = locate(mergedTrace([THREE_COPIES, ...COMMIT, ...more])).map((of, at) => (
          { of, event: of.event, node: recorderOf(of.event), time: undefined, isFixed: at < 3 }
        ));
        const parts = partsOf(lines).map((some) => new AllowedOrders(some, Infinity));
        const checked = parts.at(-1)!.all(Infinity)!.map((order) => {
          const checker = new TraceChecker([invariant]);
          for (const { event, of } of [...lines.slice(0, 3), ...order]) {
            checker.take(event, of.line);
          }
          return checker;
        });
        const isProved = isBrokenInEveryOrder(invariant, parts);
        const isBroken = checked.every(({ violations }) => violations.length > 0);
        assert(isProved === isBroken || isBroken && checked.some(({ view }) => view.reading));
        seen.add(isProved);
      },
    ),
    { numRuns: 60, seed: 1 },
  );
  assertEquals(seen.size, 2);
});
