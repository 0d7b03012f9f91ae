import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate, print, recorderOf } from "../traces/mod.ts";
import { checkTrace } from "./judge.ts";
import { mergedTrace } from "./merge.ts";
import { inTempFolder, runCli } from "./testing/commands.ts";

const GROUP = "group pg=p0 members=a,b,c write=2/all read=2/all";
const header = (...kinds: string[]) => ["trace version=1 clock=order", `declares kinds=${kinds}`];

/** The merged lines of these logs, by the names of their nodes. */
async function merged(logs: Readonly<Record<string, readonly string[]>>): Promise<string[]> {
  const sources = Object.entries(logs).map(([node, lines]) => ({
    name: `logs/${node}.trace`,
    open: () => Promise.resolve(new Response(`${lines.join("\n")}\n`).body!),
  }));
  const text = await new Response(await mergedTrace(sources, () => {}).open()).text();
  locate(text);
  return text.trimEnd().split("\n");
}

const lsnsOf = (lines: readonly string[]) =>
  lines.flatMap((line) => /^(\S+) .*?(?:lsn|txn)=(\S+)/.exec(line)?.slice(1).join(" ") ?? []);

describe("logs of several nodes", () => {
  it("are merged by time; a clock that goes back changes no order of its node", async () => {
    const lines = await merged({
      a: [
        ...header("store"),
        ...["1 t=20", "2 t=10", "3 t=40"].map((of) => `store seg=a lsn=${of}`),
      ],
      b: [...header("store"), ...["7 t=15", "8 t=30"].map((of) => `store seg=b lsn=${of}`)],
    });
    assertEquals(lsnsOf(lines), ["store 7", "store 1", "store 2", "store 8", "store 3"]);
  });

  it("are merged though one path is absolute and the other is not", async () => {
    const open = () => Promise.resolve(new Response(`${header("vdl").join("\n")}\n`).body!);
    const trace = mergedTrace(
      [{ name: "/logs/a.trace", open }, { name: "b.trace", open }],
      () => {},
    );
    assertStringIncludes(await new Response(await trace.open()).text(), "clock=wall");
  });

  it("are merged by position where they have no times, answers after their records", async () => {
    const lines = await merged({
      a: [...header("store"), "store seg=a lsn=1", "store seg=a lsn=2"],
      client: [...header("commit-acked"), "commit-acked txn=t1", "commit-acked txn=t2"],
      w: [
        ...header("write"),
        ...[1, 2].map((n) => `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} commit`),
      ],
    });
    const order = [
      "write 1",
      "store 1",
      "commit-acked t1",
      "write 2",
      "store 2",
      "commit-acked t2",
    ];
    assertEquals(lsnsOf(lines), order);
  });

  it("have one header, say who noted a line and where, and end when all have", async () => {
    const [trace, declares] = header("store");
    const store = "store seg=a lsn=0/1F";
    const toy = `${trace} system=toy`;
    assertEquals(
      await merged({
        a: [trace!, declares!, GROUP, store, "end"],
        b: [toy, "declares kinds=vdl,store", GROUP, "vdl lsn=0/1F by=w", "end"],
        c: [trace!, declares!, "end"],
      }),
      [
        "trace version=1 clock=wall system=toy",
        "declares kinds=store,vdl",
        GROUP,
        "store seg=a lsn=0/1F by=a  # a.trace:4",
        "vdl lsn=0/1F by=w  # b.trace:4",
        "end",
      ],
    );
    const open = await merged({
      a: [trace!, declares!, store],
      b: [trace!, declares!, store, "end"],
    });
    assertEquals(open.at(-1), "store seg=a lsn=0/1F by=b  # b.trace:3");
  });
});

it("a recording that is cut into the logs of its nodes is judged as it was", async () => {
  const path = "traces/postgresql/quorum_commit_4_of_6.trace";
  const lines = (await Deno.readTextFile(path)).split("\n");
  const shared = lines.filter((line) => /^(trace|sees|setting|group) /.test(line))
    .map((line) => line.replace("clock=order", "clock=wall error=0"));
  const noted = Map.groupBy(lines, (line) => / by=(\S+)/.exec(line)?.[1]);
  noted.delete(undefined);
  const logs = Array.from(noted, ([node, own]) => [node, [...shared, ...own, "end"]]);
  const text = `${(await merged(Object.fromEntries(logs))).join("\n")}\n`;
  const judged = async (trace: string) => (await checkTrace(trace)).totals;
  assertEquals(await judged(text), await judged(lines.join("\n")));
});

it("a line that is right only between lines of two other nodes is not called wrong", async () => {
  const trace = await Deno.readTextFile("traces/conforming/replica_follows_the_writer.trace");
  const events = locate(trace).map(({ event }) => event);
  const logs = Array.from(
    Map.groupBy(events.slice(3), recorderOf),
    ([node, own]) => [node, [...events.slice(0, 3), ...own].map((event) => print(event))],
  ).sort();
  const text = `${(await merged(Object.fromEntries(logs))).join("\n")}\n`;
  assertEquals((await checkTrace(text, { only: ["V3"] })).verdict, "unjudged");
});

it("logs of one name in several folders are of nodes with the names of these", async () => {
  const own = [...header("vdl"), "vdl lsn=1"];
  const lines = await merged({ "n1/log": own, "n2/log": own });
  assertEquals(lines.slice(2), [
    "vdl lsn=1 by=n1/log  # n1/log.trace:3",
    "vdl lsn=1 by=n2/log  # n2/log.trace:3",
  ]);
});

describe("check --merge", () => {
  const logs = {
    a: [...header("store"), GROUP, "store seg=a lsn=1"],
    b: [...header("store"), GROUP, "store seg=b lsn=1"],
    c: [...header("store"), GROUP],
    client: [...header("commit-acked"), "commit-acked txn=t1 scn=1"],
    w: [...header("write"), "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit"],
  };
  const check = async (held: Readonly<Record<string, readonly string[]>>, ...options: string[]) => {
    let result = { code: -1, out: "", err: "" };
    await inTempFolder(async (folder) => {
      for (const [node, lines] of Object.entries(held)) {
        await Deno.writeTextFile(`${folder}/${node}.trace`, `${lines.join("\n")}\n`);
      }
      const { code, out, err } = await runCli("check", folder, ...options);
      result = { code, out: out.replaceAll(folder, "logs"), err: err.replaceAll(folder, "logs") };
    });
    return result;
  };

  it("judges a folder as one trace", async () => {
    const timed = (error: number) => {
      const times: Readonly<Record<string, number>> = { w: 10, a: 20, b: 20, c: 0, client: 31 };
      return Object.fromEntries(
        Object.entries(logs).map(([node, [, declares, ...lines]]) => [node, [
          `trace version=1 clock=wall error=${node === "w" ? error : 0}`,
          declares!,
          ...lines.with(-1, `${lines.at(-1)} t=${times[node]}`),
        ]]),
      );
    };
    const { code, out } = await check(timed(10), "--merge", "--only", "D1");
    assertStringIncludes(out, "merged logs  ");
    assertEquals([code, /holds +D1/.test(out)], [0, true], out);
    // The clocks of all differ by what one log says.
    const unsure = await check(timed(11), "--merge", "--only", "D1", "--json");
    assertStringIncludes(unsure.out, "logs/client.trace:3 breaks it in some orders");
    assertStringIncludes(unsure.out, "the invariant holds if the clocks differ by less than 11 us");
  });

  it("is not needed where the logs are clearly of one run, and asked for where they may be", async () => {
    assertStringIncludes((await check(logs)).out, "merged logs  ");
    assertStringIncludes((await check(logs, "--separate")).out, "5 traces");
    const wall = (line: string) => ["trace version=1 clock=wall", "declares kinds=vdl,crash", line];
    const apart = await check({ w: wall("vdl lsn=1"), a: wall("crash node=a") });
    assertStringIncludes(apart.out, "merged logs  ");
    assertStringIncludes((await runCli("check", "docs/examples")).err, "--merge judges");
    const twoRuns = await check({ ...logs, again: logs.w });
    assertStringIncludes(twoRuns.err, "--merge judges them as one run");
    assertEquals([twoRuns.code, twoRuns.out], [3, ""]);
  });

  it("is asked for where members of one group have a log each, and two logs have one answer", async () => {
    const log = (...lines: string[]) => [...header("store", "commit-acked"), GROUP, ...lines];
    const answer = "commit-acked txn=t1 scn=1";
    const a = log("store seg=a lsn=1", answer);
    const { err } = await check({ a, b: log("store seg=b lsn=1"), client: log(answer) });
    assertStringIncludes(err, "--merge judges them as one run");
  });

  it("is not needed where two leaders of a log with terms write one LSN", async () => {
    const withTerms = Object.entries({ ...logs, next: logs.w })
      .map(([node, [first, ...lines]]) => [node, [`${first} terms`, ...lines]]);
    assertStringIncludes((await check(Object.fromEntries(withTerms))).out, "merged logs  ");
  });

  it("is not needed where a leader goes on from a record of another, and else asked for", async () => {
    const leader = (...lines: string[]) => [
      "trace version=1 clock=order terms",
      "declares kinds=write,recovery",
      GROUP,
      ...lines,
    ];
    const a = leader("write lsn=1/1 pg=p0 prev=0 cpl by=a");
    for (
      const line of [
        "write lsn=2/1 pg=p0 prev=1/1 cpl by=c",
        "recovery vepoch=2 responders=b,c vcl=1/1 vdl=1/1 from=1/1 to=2/0 by=c",
      ]
    ) {
      const c = leader(line, "write lsn=2/2 pg=p0 prev=2/1 cpl by=c");
      assertStringIncludes((await check({ a, c })).out, "merged logs  ");
    }
    const c = leader("write lsn=2/1 pg=p0 prev=0 cpl by=c");
    assertStringIncludes((await check({ a, c })).err, "--merge judges them as one run");
    const elsewhere = c.map((line) => line.replace("a,b,c", "c2,d,e"));
    for (const other of [a, elsewhere]) {
      assertStringIncludes((await check({ a, other })).out, "2 traces");
    }
  });

  it("says in the summary that not every order of the logs was tried", async () => {
    const log = (seg: string, length: number) => [
      "trace version=1 clock=wall",
      "declares kinds=scl",
      ...Array.from({ length }, (_, i) => `scl seg=${seg} lsn=${i + 1}`),
    ];
    for (const length of [2, 9]) {
      const { out } = await check({ a: log("a", length), b: log("b", length) }, "--merge");
      assertEquals(out.includes("provided  orders that were not tried agree"), length > 2, out);
      const json = await check(
        { a: log("a", length), b: log("b", length) },
        "--merge",
        "--json",
      );
      assertEquals(json.out.includes("one of the others may give another verdict"), length > 2);
    }
  });

  it("says whose log is missing", async () => {
    const { c: _, ...rest } = logs;
    assertStringIncludes(
      (await check(rest)).err,
      "note: no log shows all that c (no log) holds",
    );
    assertEquals((await check(logs)).err, "");
  });

  it("is asked for where a log was rotated, and takes both parts", async () => {
    const part = (lsn: number) => [...header("scl"), `scl seg=a lsn=${lsn} by=a t=${lsn}`];
    const rotated = { "a": part(2), "a.1": part(1), "b": [...header("scl"), "scl seg=b lsn=1"] };
    assertStringIncludes((await check(rotated)).err, "several logs, as after a rotation");
    assertEquals((await check(rotated, "--merge", "--only", "L8")).code, 0);
  });

  it("takes a log that begins with a change of members", async () => {
    const change = GROUP.replace("a,b,c", "a,b,d");
    for (const own of [[GROUP, change], [`${change} t=5`]]) {
      const lines = await merged({ admin: [...header("vdl"), ...own], b: logs.b });
      assertEquals(lines[2], GROUP);
      assertStringIncludes(lines.join(), `${change} by=admin`);
    }
  });

  it("finds what no single log shows", async () => {
    const { code, out } = await check({ ...logs, b: header("store") }, "--merge", "--only", "D1");
    assertEquals(code, 1, out);
    assertStringIncludes(out, "commit-acked txn=t1 scn=1 by=client  # ");
  });

  it("says where each line of an argument comes from, however long it is", async () => {
    const txn = "t".repeat(70);
    const long = Object.entries({ ...logs, b: header("store") })
      .map(([node, lines]) => [node, lines.map((line) => line.replace("t1", txn))]);
    const { out } = await check(Object.fromEntries(long), "--merge", "--only", "D1");
    assertMatch(out, /^ {2}\S*logs\/client\.trace:3\n.*# \w+\.trace:\d\n.*# \w+\.trace:\d\n/m);
    assertMatch(out, /^ {2}> .*\.\.\..* {2}# client\.trace:3$/m);
    assertMatch(out, /first on\s+\S*logs\/client\.trace:3/);
  });

  it("says where an accused line of the header comes from, or an accused end", async () => {
    const originOf = async (code: string, nodes: Readonly<Record<string, readonly string[]>>) => {
      const { out } = await check(nodes, "--merge", "--only", code, "--json");
      return JSON.parse(out).files[0].invariants[0].violation.origin.replace(/.*logs\//, "");
    };
    const weak = [...header("vdl"), GROUP.replace("write=2", "write=1")];
    assertEquals(await originOf("Q1", { a: header("vdl"), b: weak, c: weak }), "b.trace:3");
    const unanswered = [
      ...header("write", "ack", "vdl", "commit-requested", "commit-acked", "crash"),
      ...["commit-requested txn=t1", "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit"],
      ...["ack seg=a lsn=1 scl=1", "ack seg=b lsn=1 scl=1", "vdl lsn=1", "end"],
    ];
    const nodes = { a: [...header("crash"), GROUP, "end"], w: unanswered };
    assertEquals(await originOf("C4", nodes), "w.trace:8");
    const { out } = await check(nodes, "--merge", "--only", "C4", "--tap");
    assertMatch(out, /^ {2}at: ".*w\.trace:8"\n {2}\.\.\.$/m);
  });

  it("names the log that cannot be read, or that describes a group in another way", async () => {
    const typo = await check({ ...logs, b: [...header("store"), "stoer seg=b lsn=1"] }, "--merge");
    assertStringIncludes(typo.err, "error: logs/b.trace:3:1\n");
    const unknown = await check(
      { ...logs, z: [...header("store"), "store seg=z lsn=1"] },
      "--merge",
    );
    assertStringIncludes(unknown.err, "error: logs/z.trace:3\n");
    const other = GROUP.replace("a,b,c", "a,b");
    const differs = await check({ ...logs, b: [...header("store"), other] }, "--merge");
    assertStringIncludes(differs.err, "error: logs/b.trace:3:1\n");
    assertStringIncludes(differs.err, "Expected the group as logs/a.trace describes it: `group ");
    assertEquals([typo.code, differs.code], [3, 3]);
  });
});
