import { assert, assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { ORDERS_NOT_TRIED } from "../spec/mod.ts";
import { run } from "./cli.ts";
import { OpenTrace } from "./explorer/engine/open_trace.ts";
import { checkTrace } from "./judge.ts";
import { capturedIo } from "./terminal.ts";
import { inTempFolder, runCli } from "./testing/commands.ts";
import { conforms, invariantSteps } from "./test_trace.ts";

const header = (kinds: string) => [
  "trace version=1 clock=wall error=10",
  `declares kinds=${kinds}`,
  "group pg=p0 members=a1@A,b1@B,c1@C write=2/all read=2/all",
];

/** Commits whose reports may have come in too many orders to try them all. */
const SAMPLED = [
  ...header("write,scl,commit-acked"),
  ...[1, 2, 3, 4].flatMap((n) => [
    `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit by=w t=${n}00`,
    ...["a1", "b1", "c1"].map((seg) => `scl seg=${seg} lsn=${n} by=${seg} t=${n}30`),
    `commit-acked txn=t${n} by=w t=${n}60`,
  ]),
  "",
].join("\n");

async function check(stdin: string, ...options: string[]) {
  const { io, written } = capturedIo({ stdin });
  return { code: await run(["check", "-", ...options], io), ...written };
}

describe("what a verdict takes for granted", () => {
  const provisos = [ORDERS_NOT_TRIED, "copies hold what they report"];

  for (const options of [[], ["--all"], ["--json"], ["--tap"], ["--quiet", "--junit", "-"]]) {
    it(`is told by check ${options.join(" ")}`, async () => {
      const { code, out } = await check(SAMPLED, ...options);
      assertEquals(code, 0);
      for (const proviso of provisos) assertStringIncludes(out.replace(/\s+/g, " "), proviso);
    });
  }

  it("is told by the steps of a test", async () => {
    const names = (await invariantSteps(SAMPLED)).map(({ name }) => name).join("\n");
    for (const proviso of provisos) assertStringIncludes(names, `provided ${proviso}`);
  });

  it("is a warning of `conforms` where orders were left out", async () => {
    const [{ warn }, warnings] = [console, [] as string[]];
    console.warn = (text) => warnings.push(text);
    await conforms(SAMPLED).finally(() => console.warn = warn);
    assertStringIncludes(warnings.join(), ORDERS_NOT_TRIED);
  });

  it("is a note of the explorer where orders were left out", async () => {
    const { warnings } = await OpenTrace.of([{ name: "sampled", text: SAMPLED }]);
    assertStringIncludes(warnings.join(), ORDERS_NOT_TRIED);
  });
});

describe("an invariant that the clocks leave in doubt", () => {
  /** The first commit races its second copy; the last one has none until long after. */
  const LOST = [
    ...header("write,store,commit-acked"),
    ...[1, 2].flatMap((n) => [
      `write lsn=${n} pg=p0 prev=${n - 1} txn=t${n} cpl commit by=w t=${n}00`,
      `store seg=a1 lsn=${n} by=a1 t=${n}10`,
      ...n === 1 ? ["store seg=b1 lsn=1 by=b1 t=120"] : [],
      `commit-acked txn=t${n} by=w t=${n}30`,
    ]),
    "store seg=b1 lsn=2 by=b1 t=900",
    "",
  ].join("\n").replace(" error=10", "");

  it("has a row and the last word of the summary, with the line that exact clocks would blame", async () => {
    const { code, out } = await check(LOST);
    assertMatch(
      out.replace(/\s+/g, " "),
      / in doubt C1, C2, D1: line 7 .* the invariant is violated on line 10 if the clocks differ by less than 670 us /,
    );
    assertStringIncludes(out, "\nNo violation is proved, but C1, C2, D1 may be violated.\n");
    assertEquals(code, 0);
  });

  it("is named with its trace among several, though it holds in another", () =>
    inTempFolder(async (folder) => {
      await Deno.writeTextFile(`${folder}/lost.trace`, LOST);
      await Deno.writeTextFile(`${folder}/right.trace`, SAMPLED);
      const { out } = await runCli("check", folder, "--separate");
      assertMatch(out, /in doubt +C1, C2, D1 in\s+\S+lost.trace\n/);
    }));

  it("is a note of the explorer", async () => {
    const { warnings } = await OpenTrace.of([{ name: "lost", text: LOST }]);
    assertStringIncludes(warnings.join(), "C1, C2, D1 may be violated");
  });

  it("is named in a test, by a warning or a step", async () => {
    const [{ warn }, warnings] = [console, [] as string[]];
    console.warn = (text) => warnings.push(text);
    await conforms(LOST).finally(() => console.warn = warn);
    assertStringIncludes(warnings.join(), "in doubt, and perhaps violated: C1, C2, D1: line 7");
    const names = (await invariantSteps(LOST)).map(({ name }) => name);
    assertStringIncludes(names.join("\n"), "\nin doubt: C1, C2, D1: line 7");
  });
});

describe("a wall-clock trace that is too long to be kept", () => {
  const ticks = Array.from({ length: 100_000 }, (_, i) => `x-tick by=w t=${1000 + 50 * i}`);
  const traceWith = (...last: string[]) =>
    [
      ...header("vdl"),
      "x-tick by=a1 t=95",
      "vdl lsn=1/5 by=w t=100",
      "vdl lsn=1/4 by=v t=200",
      ...ticks,
      ...last,
      "",
    ].join("\n");

  it("is violated, though it writes LSNs in two halves", async () => {
    const { files } = await checkTrace(traceWith(), { only: ["L8"] });
    assertEquals(files[0]!.verdict, "violated");
  });

  it("is not shrunk to a violation that its last line puts in doubt", async () => {
    const { code, err } = await check(traceWith("x-tick by=n t=150"), "--shrink", "--only", "L8");
    assert(code !== 1);
    assertMatch(err, /nothing to shrink/);
  });
});

Deno.test("lines that no invariant could judge are named, with what to declare", async () => {
  const trace = (kinds: string) =>
    `trace version=1 clock=order
    declares kinds=${kinds}
    write lsn=1 pg=p0 prev=0 page=x cpl
    write lsn=2 pg=p0 prev=1 page=x cpl
    apply instance=r1 lsn=2
    apply instance=r1 lsn=1\n`;
  const check = async (kinds: string) => {
    const { io, written } = capturedIo({ stdin: trace(kinds) });
    await run(["check", "-"], io);
    return written.out.replace(/\s+/g, " ");
  };
  assertMatch(await check("write,apply"), /nothing judged the apply lines: declare .*read for V3/);
  assertMatch(
    await check("write,apply,read"),
    /V3 .* twice, or after a later one(?!.*nothing judged)/,
  );
});
