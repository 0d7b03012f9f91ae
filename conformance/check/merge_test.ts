import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { locate } from "../../traces/mod.ts";
import { mergedTrace } from "./merge.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";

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

  it("have one header, say who recorded a line and where, and end when all have", async () => {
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

  it("declare only what the log of every member does", async () => {
    const lines = await merged({ a: [...header("store", "scl"), GROUP], b: header("store") });
    assertEquals(lines[1], "declares kinds=store except=c polled=scl");
  });

  it("with one name in several folders belong to the nodes that the folders name", async () => {
    const own = [...header("vdl"), "vdl lsn=1 t=1"];
    assertEquals((await merged({ "n1/log": own, "n2/log": own })).slice(2), [
      "vdl lsn=1 by=n1/log t=1  # n1/log.trace:3",
      "vdl lsn=1 by=n2/log t=1  # n2/log.trace:3",
    ]);
  });
});

describe("check --merge", () => {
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

  it("decides as far as the clocks allow, and names the lines that they do not order", async () => {
    assertEquals(await Array.fromAsync([479, 500, 521].map(storedAt), codeOf), [0, 2, 1]);
    const logical = [499, 500, 501].map((t) => withClock("clock=logical", storedAt(t)));
    assertEquals(await Array.fromAsync(logical, codeOf), [0, 2, 1]);
    const { out } = await check(storedAt(500), "--merge", "--only", "C2");
    assertStringIncludes(out, "logs/client.trace:3: the clocks cannot tell");
    const vdl = [...header("vdl"), "vdl lsn=1 t=500"];
    const { out: json } = await check({ ...logs, vdl }, "--merge", "--only", "C1", "--json");
    assertMatch(json, /lines logs\/vdl.trace:3 and logs\/client.trace:3/);
  });

  it("rejects logs whose times cannot be compared", async () => {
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

  it("does not blame a member whose log is missing", async () => {
    const { b: _, ...rest } = logs;
    assertStringIncludes((await check(rest)).err, "note: no log of b declares store");
    assertEquals([await codeOf(rest), await codeOf({ ...rest, b: header("store") })], [2, 1]);
    assertEquals((await check(logs)).err, "");
  });

  it("is not needed where the logs are clearly of one run, and asked for where they may be", async () => {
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

  it("is asked for where members of one group have a log each, and two logs have one answer", async () => {
    const log = (...lines: string[]) => [...header("store", "commit-acked"), GROUP, ...lines];
    const answer = "commit-acked txn=t1 scn=1 t=500";
    const a = log("store seg=a lsn=1 t=1", answer);
    const { err } = await check({ a, b: log("store seg=b lsn=1 t=1"), client: log(answer) });
    assertStringIncludes(err, "--merge checks them as one run");
  });

  it("is not needed where two leaders of a log with terms write one LSN", async () => {
    const withTerms = Object.entries({ ...logs, next: logs.w })
      .map((
        [node, [first, ...lines]],
      ) => [node, [`${first} terms`, ...lines.map((line) => line.replace(" cpl", " term=1 cpl"))]]);
    assertStringIncludes((await check(Object.fromEntries(withTerms))).out, "merged logs  ");
  });

  it("is not needed where a leader goes on from a record of another, and else asked for", async () => {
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

  it("is asked for where a log was rotated, and takes both parts", async () => {
    const part = (lsn: number) => [...header("scl"), `scl seg=a lsn=${lsn} by=a t=${lsn}`];
    const rotated = {
      "a": part(2),
      "a.1": part(1),
      "b": [...header("scl"), "scl seg=b lsn=1 t=1"],
    };
    assertStringIncludes((await check(rotated)).err, "several logs, as after a rotation");
    assertEquals((await check(rotated, "--merge", "--only", "L8")).code, 0);
  });

  it("takes a log that begins with a change of members", async () => {
    const change = GROUP.replace("a,b,c", "a,b,d");
    for (const own of [[GROUP, `${change} t=5`], [`${change} t=5`]]) {
      const lines = await merged({ admin: [...header("vdl"), ...own], b: logs.b });
      assertEquals(lines[2], GROUP);
      assertStringIncludes(lines.join(), `${change} by=admin`);
    }
  });

  it("says where each line of an argument comes from, however long it is", async () => {
    const txn = "t".repeat(70);
    const long = Object.entries({ ...logs, b: header("store") })
      .map(([node, lines]) => [node, lines.map((line) => line.replace("t1", txn))]);
    const { out } = await check(Object.fromEntries(long), "--merge", "--only", "C2");
    assertMatch(out, /^ {2}\S*logs\/client\.trace:3\n.*# \w+\.trace:\d\n.*# \w+\.trace:\d\n/m);
    assertMatch(out, /^ {2}> .*\.\.\..* {2}# client\.trace:3$/m);
  });

  it("says where a violating line of the header comes from", async () => {
    const weak = [...header("vdl"), GROUP.replace("write=2", "write=1")];
    const { out } = await check({ a: header("vdl"), b: weak, c: weak }, "--merge", "--tap");
    assertMatch(out, /^ {2}at: "logs\/b\.trace:3"$/m);
  });

  it("names the log that cannot be read, or that describes a group in another way", async () => {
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
