import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../../traces/mod.ts";
import { mergedTrace } from "./merge.ts";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

const GROUP = "group pg=p0 members=a,b,c write=2/all read=2/all";
const header = (
  ...kinds: string[]
) => ["trace version=2 clock=wall error=20", `declares kinds=${kinds}`];

/** Merges logs, given by node name, and returns the merged lines. */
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

describe("the logs of several nodes merge into one trace in timestamp order", () => {
  it("node logs are merged by timestamp, and keep their own order if a clock goes backwards", async () => {
    const lines = await merged({
      a: [
        ...header("store"),
        ...["1 t=20", "2 t=10", "3 t=40"].map((of) => `store seg=a lsn=${of}`),
      ],
      b: [...header("store"), ...["7 t=15", "8 t=30"].map((of) => `store seg=b lsn=${of}`)],
    });
    assertEquals(lsnsOf(lines), ["store 7", "store 1", "store 2", "store 8", "store 3"]);
  });

  it("node logs can be merged when one path is absolute and another is relative", async () => {
    const open = () => Promise.resolve(new Response(`${header("vdl").join("\n")}\n`).body!);
    const trace = mergedTrace(
      [{ name: "/logs/a.trace", open }, { name: "b.trace", open }],
      () => {},
    );
    assertStringIncludes(await new Response(await trace.open()).text(), "clock=wall");
  });

  it("merging node logs gives one header, each line's origin, and an end marker only if all logs have one", async () => {
    const [trace, declares] = header("store") as [string, string];
    const store = "store seg=a lsn=0/1F t=1";
    const toy = "trace version=2 clock=wall error=30 system=toy";
    assertEquals(
      await merged({
        a: [trace, declares, GROUP, store, "end"],
        b: [toy, "declares kinds=vdl,store", GROUP, "vdl lsn=0/1F by=w t=2", "end"],
        c: [trace, declares, "end"],
      }),
      [
        toy,
        "declares kinds=store,vdl",
        GROUP,
        "store seg=a lsn=0/1F by=a t=1  # a.trace:4",
        "vdl lsn=0/1F by=w t=2  # b.trace:4",
        "end",
      ],
    );
    const open = await merged({ a: [trace, declares, store], b: [trace, declares, "end"] });
    assertEquals(open.at(-1), "store seg=a lsn=0/1F by=a t=1  # a.trace:3");
  });

  it("merged node logs claim to record every event of a kind only for the nodes whose own logs claim it", async () => {
    const lines = await merged({ a: [...header("store", "scl"), GROUP], b: header("store") });
    assertEquals(lines[1], "declares kinds=store except=c polled=scl");
  });

  it("merged logs with the same file name are attributed to different nodes by their folders", async () => {
    const own = [...header("vdl"), "vdl lsn=1 t=1"];
    assertEquals((await merged({ "n1/log": own, "n2/log": own })).slice(2), [
      "vdl lsn=1 by=n1/log t=1  # n1/log.trace:3",
      "vdl lsn=1 by=n2/log t=1  # n2/log.trace:3",
    ]);
  });
});

describe("`check` merges the per-node logs of one run, and reports logs that are missing or conflict", () => {
  const logs = {
    a: [...header("store"), GROUP, "store seg=a lsn=1 t=200"],
    b: [...header("store"), GROUP, "store seg=b lsn=1 t=200"],
    c: [...header("store"), GROUP],
    client: [...header("commit-acked"), "commit-acked txn=t1 scn=1 t=500"],
    w: [...header("write"), "write lsn=1 pg=p0 prev=0 txn=t1 cpl commit t=100"],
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

  const storedAt = (t: number) => ({
    ...logs,
    b: [...header("store"), `store seg=b lsn=1 t=${t}`],
  });
  const withClock = (clock: string, some: Readonly<Record<string, readonly string[]>>) =>
    Object.fromEntries(
      Object.entries(some).map((
        [node, lines],
      ) => [node, lines.with(0, `trace version=2 ${clock}`)]),
    );
  const codeOf = async (some: Readonly<Record<string, readonly string[]>>) =>
    (await check(some, "--merge", "--only", "C2")).code;

  it("`check --merge` reports 'unknown', with the log lines, if timestamps cannot order two events", async () => {
    assertEquals(await Array.fromAsync([479, 500, 521].map(storedAt), codeOf), [0, 2, 1]);
    const logical = [499, 500, 501].map((t) => withClock("clock=logical", storedAt(t)));
    assertEquals(await Array.fromAsync(logical, codeOf), [0, 2, 1]);
    const { out } = await check(storedAt(500), "--merge", "--only", "C2");
    assertStringIncludes(out, "logs/client.trace:3: the clocks cannot tell");
    const vdl = [...header("vdl"), "vdl lsn=1 t=500"];
    const { out: json } = await check({ ...logs, vdl }, "--merge", "--only", "C1", "--json");
    assertMatch(json, /lines logs\/vdl.trace:3 and logs\/client.trace:3/);
  });

  it("`check` rejects node logs that lack timestamps or use different kinds of clock", async () => {
    for (
      const [b, message] of [
        [[...header("store"), "store seg=b lsn=1"], "b.trace:3 has no `t=`"],
        [withClock("clock=order", logs).b!, "b.trace has no `clock=wall error=N`"],
        [withClock("clock=logical", logs).b!, "b.trace has no `clock=wall error=N`"],
      ] as const
    ) {
      const { code, err } = await check({ ...logs, b });
      assertStringIncludes(err, message);
      assertEquals(code, 3);
    }
  });

  it("`check --merge` reports unknown, not a violation, if a quorum member's log is missing", async () => {
    const { b: _, ...rest } = logs;
    assertStringIncludes((await check(rest)).err, "note: no log of b declares store");
    assertEquals([await codeOf(rest), await codeOf({ ...rest, b: header("store") })], [2, 1]);
    assertEquals((await check(logs)).err, "");
  });

  it("`check` merges logs that clearly belong to one run, and asks for --merge if that is ambiguous", async () => {
    assertStringIncludes((await check(logs)).out, "merged logs  ");
    assertStringIncludes((await check(logs, "--separate")).out, "5 traces");
    const wall = (line: string) => [...header("vdl", "crash"), `${line} t=1`];
    const apart = await check({ w: wall("vdl lsn=1"), a: wall("crash node=a") });
    assertStringIncludes(apart.out, "merged logs  ");
    assertStringIncludes((await runCli("check", "docs/examples")).err, "--merge checks");
    const twoRuns = await check({ ...logs, again: logs.w });
    assertStringIncludes(twoRuns.err, "--merge checks them as one run");
    assertEquals([twoRuns.code, twoRuns.out], [3, ""]);
  });

  it("`check` does not merge node logs without --merge if two of them acknowledge the same commit", async () => {
    const log = (...lines: string[]) => [...header("store", "commit-acked"), GROUP, ...lines];
    const answer = "commit-acked txn=t1 scn=1 t=500";
    const a = log("store seg=a lsn=1 t=1", answer);
    const { err } = await check({ a, b: log("store seg=b lsn=1 t=1"), client: log(answer) });
    assertStringIncludes(err, "--merge checks them as one run");
  });

  it("`check` merges node logs automatically despite a repeated LSN if they carry Raft-style term numbers", async () => {
    const withTerms = Object.entries({ ...logs, next: logs.w })
      .map((
        [node, [first, ...lines]],
      ) => [node, [`${first} terms`, ...lines.map((line) => line.replace(" cpl", " term=1 cpl"))]]);
    assertStringIncludes((await check(Object.fromEntries(withTerms))).out, "merged logs  ");
  });

  it("`check` treats two leaders' logs as one run only if one refers to an LSN that the other wrote", async () => {
    const leader = (...lines: string[]) => [
      "trace version=2 clock=logical terms",
      "declares kinds=write,recovery",
      GROUP,
      ...lines.map((line) => `${line} term=1 t=1`),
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
    assertStringIncludes((await check({ a, c })).err, "--merge checks them as one run");
    const elsewhere = c.map((line) => line.replace("a,b,c", "c2,d,e"));
    for (const other of [a, elsewhere]) {
      assertStringIncludes((await check({ a, other })).out, "2 traces");
    }
  });

  it("`check` merges logs that name the same run, even if they do not refer to each other", async () => {
    const log = (run: string, line: string) => [
      `trace version=2 clock=logical run=${run}`,
      "declares kinds=write",
      GROUP,
      `${line} t=1`,
    ];
    const a = log("r1", "write lsn=1 pg=p0 prev=0 cpl by=a");
    const idleIn = (run: string) => log(run, "x-started by=b");
    assertStringIncludes((await check({ a, b: idleIn("r1") })).out, "merged logs  ");
    assertStringIncludes(
      (await check({ a, b: idleIn("r2") })).err,
      "--merge checks them as one run",
    );
  });

  it("`check` asks for --merge if a node's log was rotated, and then accepts both parts", async () => {
    const part = (lsn: number) => [...header("scl"), `scl seg=a lsn=${lsn} by=a t=${lsn}`];
    const rotated = {
      "a": part(2),
      "a.1": part(1),
      "b": [...header("scl"), "scl seg=b lsn=1 t=1"],
    };
    assertStringIncludes((await check(rotated)).err, "several logs, as after a rotation");
    assertEquals((await check(rotated, "--merge", "--only", "L8")).code, 0);
  });

  it("node logs can be merged even if one begins with a change of the protection group's members", async () => {
    const change = GROUP.replace("a,b,c", "a,b,d");
    for (const own of [[GROUP, `${change} t=5`], [`${change} t=5`]]) {
      const lines = await merged({ admin: [...header("vdl"), ...own], b: logs.b });
      assertEquals(lines[2], GROUP);
      assertStringIncludes(lines.join(), `${change} by=admin`);
    }
  });

  it("`check --merge` gives the source file and line of each quoted event, even of a long one", async () => {
    const txn = "t".repeat(70);
    const long = Object.entries({ ...logs, b: header("store") })
      .map(([node, lines]) => [node, lines.map((line) => line.replace("t1", txn))]);
    const { out } = await check(Object.fromEntries(long), "--merge", "--only", "C2");
    assertMatch(out, /^ {2}\S*logs\/client\.trace:3\n.*# \w+\.trace:\d\n.*# \w+\.trace:\d\n/m);
    assertMatch(out, /^ {2}> .*\.\.\..* {2}# client\.trace:3$/m);
  });

  it("`check --merge` names the original log file and line for a violation in a log's header lines", async () => {
    const weak = [...header("vdl"), GROUP.replace("write=2", "write=1")];
    const { out } = await check({ a: header("vdl"), b: weak, c: weak }, "--merge");
    assertMatch(out, /^ {2}logs\/b\.trace:3$/m);
  });

  it("`check --merge` names the node log that has a syntax error or disagrees about the protection group", async () => {
    const typo = await check({ ...logs, b: [...header("store"), "stoer seg=b lsn=1"] }, "--merge");
    assertStringIncludes(typo.err, "error: logs/b.trace:3:1\n");
    const unknown = await check(
      { ...logs, z: [...header("store"), "store seg=z lsn=1 t=1"] },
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
