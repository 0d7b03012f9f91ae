import { assertEquals, assertGreater, assertLess } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { parseLine } from "../traces/mod.ts";
import { exampleTrace, THREE_COPIES } from "./example_traces.ts";
import { invariants, TraceChecker } from "./mod.ts";
import { viewAfter } from "./testing/verdicts.ts";
import { View } from "./view.ts";

/** While a segment lags the log is long, and what happens again and again must not pass over it. */

const LAST = 400;

/** A log of commits to one page, which `stores` says who has: by default c1 has none. */
function longLog(kinds: string, { cpl = "cpl", stores = (_lsn: number) => ["a1", "b1"] } = {}) {
  const checker = new TraceChecker(invariants, new View());
  const take = (...lines: readonly string[]) => {
    for (const line of lines) checker.take(parseLine(line)!, 0);
  };
  take(`declares kinds=write,store,commit-acked,${kinds}`, THREE_COPIES, "lal records=10");
  // LSNs 3 to 12 are left out, as if a recovery had annulled them.
  for (let [prev, lsn] = [0, 1]; lsn <= LAST; [prev, lsn] = [lsn, lsn === 2 ? 13 : lsn + 1]) {
    take(`write lsn=${lsn} pg=p0 prev=${prev} page=x txn=t${lsn} ${cpl} commit`);
    take(...stores(lsn).map((seg) => `store seg=${seg} lsn=${lsn}`));
    if (kinds.includes("vdl")) take(`vdl lsn=${lsn}`);
    take(`commit-acked txn=t${lsn}`);
  }
  return { view: checker.view, take };
}

/** How often rounds after the first look at a record in the middle of the log. */
function visits({ view, take }: ReturnType<typeof longLog>, round: (nth: number) => string[]) {
  take(...round(1));
  let count = 0;
  const record = view.log.record(200n)!;
  for (const field of ["before", "next", "vbefore", "vnext", "pprev"] as const) {
    const value = record[field];
    Object.defineProperty(record, field, { get: () => (count++, value) });
  }
  take(...round(2), ...round(3));
  return count;
}

const backtrack = (to: number) => `backtrack target=${to} actual=${to}`;
const recovery = (nth: number) =>
  `recovery vepoch=${nth + 1} responders=a1,b1 vcl=${LAST} vdl=${LAST} from=${LAST} to=999`;

describe("the middle of a long log is not visited", () => {
  it("by backtracks far back and forward, nor by reads and writes in between", () => {
    const round = (nth: number) => [
      ...[backtrack(20), "read page=x at=20 seg=a1 lsn=20", backtrack(LAST + nth - 1)],
      `write lsn=${LAST + nth} pg=p0 prev=${LAST + nth - 1} page=x txn=u${nth} cpl commit`,
      ...["a1", "b1"].map((seg) => `store seg=${seg} lsn=${LAST + nth}`),
      `commit-acked txn=u${nth}`,
    ];
    assertEquals(visits(longLog("backtrack,read"), round), 0);
  });

  it("by a VDL that is announced again", () => {
    assertEquals(visits(longLog("vdl"), () => [`vdl lsn=${LAST}`]), 0);
  });

  it("by a range that each recovery tells again", () => {
    const round = (nth: number) => [
      `truncate seg=a1 vepoch=${nth + 1} from=2 to=12`,
      `commit-acked txn=u${nth} scn=${LAST}`,
    ];
    assertEquals(visits(longLog("truncate"), round), 0);
  });

  it("by recoveries where no record is marked as a CPL", () => {
    assertEquals(visits(longLog("recovery", { cpl: "" }), (nth) => [recovery(nth)]), 0);
  });

  it("by recoveries and lost disks behind a record that never got durable", () => {
    const stores = (lsn: number) => lsn === 20 ? ["a1"] : ["a1", "b1"];
    const round = (nth: number) => [recovery(nth), "disk-loss node=c1"];
    assertEquals(visits(longLog("recovery,disk-loss", { stores }), round), 0);
  });

  it("by a replica that opens the volume and shows the last commit", () => {
    const round = () => [
      ...["open instance=r role=replica", `replica-vdl instance=r lsn=${LAST}`],
      `commit-noted instance=r txn=t${LAST}`,
    ];
    assertEquals(visits(longLog("open,replica-vdl,commit-noted"), round), 0);
  });
});

it("a backtrack does not take out the records behind a gap one by one", () => {
  const stores = (lsn: number) => lsn === 1 ? ["a1", "b1"] : ["a1", "b1", "c1"];
  const { view, take } = longLog("backtrack", { stores });
  take(backtrack(20));
  assertEquals([view.holds("c1", 20n), view.holds("c1", 21n)], [true, false]);
  assertGreater(view.held("c1").size, LAST / 2);
});

describe("members that are replaced while another one lags", () => {
  const { view, take } = longLog("discard");
  for (let nth = 1; nth <= 200; nth++) {
    take(`group pg=p0 members=a1@A,b1@B,c${nth + 1}@C write=2/all read=2/all`);
    if (nth > 30) take(`discard seg=c${nth - 30}`);
  }

  it("are not kept, however late they are discarded", () => assertLess(view.segments.size, 50));

  it("are not kept with each record for acks, where none is shown", () => {
    assertEquals(view.log.record(200n)!.heldBy, undefined);
  });
});

it("of the discarded segments that are no members, only the last 16 are kept", () => {
  const strays = Array.from({ length: 20 }, (_, nth) => `x${nth}`);
  const view = viewAfter(exampleTrace(
    "store,disk-loss,discard",
    ...[THREE_COPIES, "disk-loss node=a1", "store seg=joining lsn=1"],
    ...strays.map((seg) => `discard seg=${seg}`),
  ));
  const kept = ["a1", "joining", ...strays].filter((seg) => view.segments.has(seg));
  assertEquals(kept, ["a1", "joining", ...strays.slice(4)]);
});
