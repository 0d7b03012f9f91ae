import fc from "fast-check";
import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../../checker/mod.ts";
import { storageScopes } from "../../model/basics.ts";
import { recovery, storageMachines, storageSystem, writerConfig } from "../../model/mod.ts";
import { Instances } from "../cluster/view.ts";
import { exampleTrace, THREE_COPIES } from "../example_traces.ts";
import { highestExposedVdl } from "../history.ts";
import { invariants } from "../invariants.ts";
import { observableStorage } from "../refinement.ts";
import { checkableInvariants, modelProperties } from "../properties.ts";
import { checkText, viewAfter } from "../testing/verdicts.ts";
import { View } from "../view.ts";
import { NO_RECOVERY, Recoveries } from "./view.ts";

const recoveryLine = (vepoch: number, from: bigint, to: bigint) =>
  ({ kind: "recovery", vepoch, responders: ["a1"], vcl: from, vdl: from, from, to }) as const;

const seen = (...lines: readonly string[]) =>
  viewAfter(exampleTrace("vdl,commit-acked,recovery,open,backtrack", ...lines));

describe("recoveries", () => {
  it("annul what lies above their VDL, each LSN once and for ever (property)", () => {
    const ranges = fc.array(fc.tuple(fc.nat({ max: 40 }), fc.nat({ max: 9 })), { maxLength: 8 });
    fc.assert(
      fc.property(ranges, (ranges) => {
        const recoveries = new Recoveries(NO_RECOVERY);
        const epochs = new Map<bigint, number>();
        ranges.forEach(([from, more], i) => {
          const [low, high] = [BigInt(from), BigInt(from + more)];
          recoveries.take(recoveryLine(i + 1, low, high), 0n);
          for (let lsn = low + 1n; lsn <= high; lsn++) {
            if (!epochs.has(lsn)) epochs.set(lsn, i + 1);
          }
        });
        for (let lsn = 0n; lsn <= 60n; lsn++) {
          assertEquals(recoveries.annulling(lsn)?.vepoch, epochs.get(lsn), `LSN ${lsn}`);
        }
        const highest = [...epochs.keys()].reduce((one, other) => one > other ? one : other, 0n);
        assertEquals(recoveries.end, highest);
      }),
      { seed: 20180, numRuns: 200 },
    );
  });

  it("leave what was announced or acknowledged before, and what was opened with", () => {
    const cut = "recovery vepoch=2 responders=a1 vcl=5 vdl=5 from=5 to=15";
    assertEquals(highestExposedVdl(seen("vdl lsn=3")), 3n);
    assertEquals(highestExposedVdl(seen("vdl lsn=3", "commit-acked txn=t1 scn=4")), 4n);
    assertEquals(highestExposedVdl(seen("vdl lsn=3", cut)), 3n);
    assertEquals(highestExposedVdl(seen("vdl lsn=3", cut, "open instance=w role=writer")), 5n);
    assertEquals(highestExposedVdl(seen("vdl lsn=3", "backtrack target=2 actual=2", cut)), 2n);
    assertEquals(highestExposedVdl(seen("vdl lsn=3", cut, "backtrack target=2 actual=2")), 2n);
  });
});

describe("the writer after a recovery", () => {
  it("was told nothing yet, and what the copies said of themselves is still known", () => {
    const cut = "recovery vepoch=2 responders=a1 vcl=1 vdl=1 from=1 to=11";
    const lines = ["write lsn=1 pg=p0 prev=0 cpl", "ack seg=a1 lsn=1 scl=1", cut];
    const view = viewAfter(exampleTrace("write,ack,recovery", ...lines));
    assertEquals([view.acks.of("a1").has(1n), view.held("a1").has(1n)], [false, true]);
  });
});

describe("what is seen after a recovery", () => {
  const after = (kinds: string, ...lines: readonly string[]) =>
    viewAfter(exampleTrace(kinds, THREE_COPIES, ...lines));

  it("of a copy that answers late, is what lies below the annulled LSNs", () => {
    const cut = "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=11";
    const late = "ack seg=c1 lsn=2 scl=2 vepoch=1";
    const view = after("write,ack,recovery", "write lsn=1 pg=p0 prev=0 cpl", cut, late);
    assertEquals([view.held("c1").has(1n), view.held("c1").has(2n)], [true, false]);
    assertEquals(view.acks.of("c1").has(1n), false);
  });

  it("of a log of which a part is forgotten, goes on from where the recovery cut it", () => {
    const lines = [
      THREE_COPIES,
      "write lsn=1 pg=p0 prev=0 cpl",
      "write lsn=2 pg=p0 prev=1",
      ...["a1", "b1", "c1"].flatMap((seg) => [1, 2].map((lsn) => `store seg=${seg} lsn=${lsn}`)),
      "write lsn=3 pg=p0 prev=2",
      "write lsn=4 pg=p0 prev=3 cpl",
      "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=1 from=1 to=11",
      "write lsn=12 pg=p0 prev=1 cpl",
    ];
    const trace = exampleTrace("write,store,recovery", ...lines);
    const { violations, view } = checkText(
      trace,
      invariants,
      new View(undefined, { recent: 0 }),
    );
    assertEquals(violations, []);
    assertEquals([view.log.start, view.log.floor], [1n, 1n]);
  });

  it("of a log that began in the middle, ends where the recovery cut it", () => {
    const cut = "recovery vepoch=2 responders=a1,b1 vcl=7 vdl=7 from=7 to=40";
    const view = after("write,store,recovery", "write lsn=20 pg=p0 prev=10 cpl", cut);
    assertEquals([view.log.start, view.log.floor, view.durablePoint()], [7n, 7n, 7n]);
  });
});

describe("a replaced writer", () => {
  const open = (instance: string, vepoch?: number) =>
    ({ instance, role: "writer", ...vepoch && { vepoch } }) as const;

  it("is a former one until it opens the volume again", () => {
    const instances = new Instances();
    assertEquals([instances.open(open("w1")), instances.isFormer("w1")], [false, false]);
    assertEquals([instances.open(open("w2")), instances.isFormer("w1")], [true, true]);
    assertEquals([instances.open(open("w1")), instances.isFormer("w1")], [true, false]);
    assertEquals(instances.facts(), { writer: "w1", former: ["w2"], vepoch: 0 });
  });

  it("is one from the recovery on, where it is told who asked for the epoch", () => {
    const instances = new Instances();
    instances.open(open("w1", 1));
    instances.raise("w1", 2);
    instances.raise("w2", 3);
    instances.recover(2);
    assertEquals(instances.isFormer("w1"), false);
    instances.recover(3);
    assertEquals([instances.isFormer("w1"), instances.isFormer("w2")], [true, false]);
  });

  it("is one from the recovery until it opens the volume again, where that is not told", () => {
    const instances = new Instances();
    instances.open(open("w1", 1));
    instances.recover(2);
    assertEquals(instances.isFormer("w1"), true);
    instances.open(open("w1", 2), 2);
    assertEquals(instances.isFormer("w1"), false);
  });

  it("may be one when it opens: another was faster", () => {
    const instances = new Instances();
    instances.open(open("w3", 3));
    assertEquals([instances.open(open("w2", 2)), instances.isFormer("w2")], [false, true]);
    assertEquals(instances.isFormer("w3"), false);
  });
});

Deno.test("an epoch that one copy alone has when the volume opens breaks R4", () => {
  const { bounds } = storageScopes["recovery"]!;
  // Answering, writing back and truncating all install the epoch, so each step must be cut short.
  const one = (copies: object) => Object.keys(copies).length > 0;
  const hasty = recovery(writerConfig(bounds)).provide({
    guards: {
      isFenced: ({ context }) => one(context.fenced),
      isTruncated: ({ context }) => one(context.truncatedSegments),
      hasReadQuorum: ({ context }) => one(context.answers),
      isWrittenBack: () => true,
    },
  });
  const machines = { ...storageMachines(bounds), recovery: hasty };
  const system = observableStorage(storageSystem("on one copy", bounds, machines));
  const asked = checkableInvariants.filter(({ code }) => code === "R4");
  const { violation } = explore(system, { properties: modelProperties(system, asked) });
  assertEquals(
    violation?.why,
    "A recovery ends with volume epoch 2, but of group p1 only a1 installed it",
  );
});
