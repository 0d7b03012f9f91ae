import { assertEquals, assertMatch, assertRejects, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { UsageError } from "./command.ts";
import { checkTrace } from "./judge.ts";
import { mergedTrace } from "./merge.ts";

type Logs = Readonly<Record<string, readonly string[]>>;

const WALL = "wall error=10";

const log = (clock: string, kinds: string, ...lines: string[]) => [
  `trace version=1 clock=${clock}`,
  `declares kinds=${kinds}`,
  ...lines,
];

/** The log of a writer that answers at time 500, after acknowledgements of these copies. */
const writer = (clock: string, acks?: readonly string[]) =>
  log(
    clock,
    `write,commit-acked${acks ? ",ack" : ""}`,
    "group pg=p members=a,b,c write=2/all read=2/all",
    "write lsn=1 pg=p prev=0 txn=t1 cpl commit t=1",
    ...(acks ?? []).map((seg) => `ack seg=${seg} lsn=1 scl=1 t=400`),
    "commit-acked txn=t1 scn=1 t=500",
  );

/** The logs of a run in which the second copy stores the commit at this time. */
const run = (clock: string, t: number): Logs => ({
  w: writer(clock),
  a: log(clock, "store", "store seg=a lsn=1 t=100"),
  b: log(clock, "store", `store seg=b lsn=1 t=${t}`),
  c: log(clock, "store"),
});

/** Judges logs that can be read only once, as from pipes. */
async function judged(logs: Logs) {
  const notes: string[] = [];
  const sources = Object.entries(logs).map(([node, lines]) => {
    const { body } = new Response(`${lines.join("\n")}\n`);
    return { name: `logs/${node}.trace`, open: () => Promise.resolve(body!) };
  });
  const trace = mergedTrace(sources, (note) => notes.push(note));
  const { invariants, clock, error } = trace.placed!(
    (await checkTrace(await trace.open())).files[0]!,
  );
  assertEquals(error, undefined);
  const violated = invariants.filter(({ verdict }) => verdict === "violated").map(({ code }) =>
    code
  );
  const { verdict, unjudged = "" } = invariants.find(({ code }) => code === "D1")!;
  return { violated, d1: verdict, unjudged, notes, clock };
}

describe("a kind that copies record about themselves", () => {
  const { a, c } = run(WALL, 0) as Record<"a" | "c", string[]>;
  const blind = log(WALL, "crash");

  it("is left out where one member does not declare it or has no log, and the acks decide", async () => {
    for (const [others, whose] of [[{ b: blind }, "b.trace"], [{}, "no log"]] as const) {
      const right = await judged({ w: writer(WALL, ["a", "b"]), a, c, ...others });
      assertEquals([right.violated, right.d1], [[], "holds"]);
      assertEquals(right.notes, [
        `the store lines of all copies are left out: they are not declared for b (${whose})`,
      ]);
      assertEquals((await judged({ w: writer(WALL, ["a"]), a, c, ...others })).d1, "violated");
    }
  });

  it("is kept where nothing else tells, and the others decide if they can", async () => {
    const { w, b } = run(WALL, 100) as Record<"w" | "b", string[]>;
    const enough = await judged({ w, a, b });
    assertEquals([enough.d1, enough.notes], ["holds", ["no log shows all that c (no log) holds"]]);
    assertEquals((await judged({ w, b: c, c })).d1, "violated");
    const { violated, unjudged } = await judged({
      w,
      a,
      c,
      b: log(WALL, "scl", "scl seg=b lsn=1 t=100"),
    });
    assertEquals(violated, []);
    assertStringIncludes(unjudged, "unless b did what is missing: the trace shows nothing of it");
  });

  it("is kept where it is a truncation, which may lose a commit", async () => {
    const [a, b] = ["a", "b"].map((seg) =>
      log(
        WALL,
        "store,truncate",
        `store seg=${seg} lsn=1 t=100`,
        `truncate seg=${seg} vepoch=2 from=0 to=9 t=900`,
      )
    );
    for (const w of [writer(WALL), writer(WALL, ["a", "b"])]) {
      assertEquals((await judged({ w, a: a!, b: b! })).d1, "violated");
    }
  });

  it("is not shown of a member that joins later without a log", async () => {
    const change = "group pg=p members=a,b,d write=2/all read=2/all t=600";
    const { notes } = await judged({ ...run(WALL, 100), w: [...writer(WALL), change] });
    assertMatch(notes.join(), /all that d \(no log\) holds$/);
  });

  it("does not blame a copy that may have fetched records unseen", async () => {
    const logs = { ...run(WALL, 0), a: log(WALL, "store,gossip", a[2]!), b: c };
    assertEquals((await judged(logs)).violated, []);
    assertEquals((await judged({ ...logs, a })).d1, "violated");
  });

  it("is not replaced by acks where the leader is a member that sends itself none", async () => {
    const leader = (...acks: string[]) =>
      [
        ...writer(WALL, acks).with(1, "declares kinds=write,commit-acked,ack,store"),
      ].toSpliced(4, 0, "store seg=a lsn=1 t=100");
    for (const name of ["a", "node1"]) {
      assertEquals((await judged({ [name]: leader("b"), c })).violated, []);
    }
    assertEquals((await judged({ a: leader("a", "b"), c })).d1, "holds");
  });

  it("is not replaced by acks where lost disks may have been filled again unseen", async () => {
    const losses = log(WALL, "disk-loss", "disk-loss node=a t=600", "disk-loss node=b t=700");
    assertEquals((await judged({ w: writer(WALL, ["a", "b"]), a, losses })).violated, []);
  });

  it("leaves the epochs that a writer raises", async () => {
    const { violated } = await judged({
      w: log(
        WALL,
        "volume-epoch,recovery",
        "group pg=p members=a,b,c write=2/all read=2/all",
        "volume-epoch vepoch=2 t=1",
        "recovery vepoch=2 responders=a,b vcl=0 vdl=0 from=0 to=10 t=500",
      ),
      a: log(WALL, "volume-epoch", "volume-epoch vepoch=2 seg=a t=100"),
      b: blind,
    });
    assertEquals(violated, []);
  });

  it("counts where a log is a member's by its folder, its lines or their recorder", async () => {
    const { w, b } = run(WALL, 900) as Record<"w" | "b", string[]>;
    const crashed = log(WALL, "store,crash", "crash node=c by=c t=1");
    for (const third of [{ "c/log": c }, { node3: crashed }] as Logs[]) {
      const { d1, notes } = await judged({ w, node1: a, node2: b, ...third });
      assertEquals([d1, notes], ["violated", []]);
    }
  });
});

describe("the clocks of merged logs", () => {
  it("may differ by any time if one log with times tells no error, which is named", async () => {
    for (const clock of ["wall", "order"]) {
      const { violated, unjudged } = await judged({ ...run(WALL, 0), b: run(clock, 1000).b! });
      assertEquals(violated, []);
      assertMatch(
        unjudged,
        /if the clocks differ by less than 500 us; no `error` is told by b.trace$/,
      );
    }
    const withoutTimes = { ...run(WALL, 1000), c: log("wall", "store") };
    assertEquals((await judged(withoutTimes)).d1, "violated");
  });

  it("order all lines but those of one time if they are logical", async () => {
    const verdicts = await Array.fromAsync([499, 500, 501], (t) => judged(run("logical", t)));
    assertEquals(verdicts.map(({ d1 }) => d1), ["holds", "unjudged", "violated"]);
    assertEquals(verdicts[2]!.clock, "logical");
  });

  it("order no line of a logical clock among those of wall clocks", async () => {
    const { d1, notes } = await judged({ ...run(WALL, 0), b: run("logical", 1000).b! });
    assertEquals(d1, "unjudged");
    assertMatch(notes.join(), /^the times of b.trace are left out/);
  });
});

it("a log that cannot be opened is an error of use", async () => {
  const open = () => Promise.reject(new UsageError("cannot read a.trace"));
  const trace = mergedTrace([{ name: "a.trace", size: 1, open }], () => {});
  await assertRejects(async () => checkTrace(await trace.open()), UsageError);
});
