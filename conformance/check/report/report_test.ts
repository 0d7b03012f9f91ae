import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { EXIT } from "../../cli/command.ts";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";
import { checkTrace } from "../check_trace.ts";
import { type Outcome, reportOf } from "./report.ts";
import { conforms, invariantSteps } from "../conforms.ts";

const HEADER = `trace version=2 clock=wall error=10
declares kinds=write,store,commit-acked
group pg=p members=a,b,c write=2/all read=2/all
`;

/** A commit that is acknowledged at time 500, and reaches its second segment at time `t`. */
const storedAt = (t: number) => `${HEADER}write lsn=1 pg=p prev=0 txn=t1 cpl commit t=100
store seg=a lsn=1 t=200
store seg=b lsn=1 t=${t}
commit-acked txn=t1 scn=1 t=500
`;

/** A trace, its verdict, and its verdict if unknown invariants are allowed. */
const CASES: Readonly<Record<string, readonly [string, Outcome, Outcome]>> = {
  "satisfies the invariants": [storedAt(300), "holds", "holds"],
  "violates an invariant": [storedAt(700), "violated", "violated"],
  "leaves a verdict unknown": [storedAt(505), "unknown", "holds"],
  "triggers no invariant": [HEADER, "unknown", "unknown"],
  "cannot be parsed": [`${storedAt(700)}stoer\n`, "unreadable", "unreadable"],
};

const passes = (test: () => Promise<unknown>) => test().then(() => true, () => false);

async function assertFormatsAgree(folder: string, verdict: Outcome, allowUnknown: boolean) {
  const file = `${folder}/run.trace`;
  const flags = allowUnknown ? ["--allow-unknown"] : [];
  const check = async (...more: string[]) => {
    const { code, out } = await runCli("check", file, ...flags, ...more);
    assertEquals(code, EXIT[verdict], `${more}\n${out}`);
    return out;
  };
  const steps = async () => (await invariantSteps(file, { allowUnknown })).map(({ fn }) => fn());
  const passed = {
    text: /^No (invariant is violated|violation was found)\.$/m.test(await check()),
    junit: /<testsuites [^>]*failures="0" errors="0"/.test(await check("--junit", "-")),
    conforms: await passes(() => conforms(file, { allowUnknown })),
    steps: await passes(steps),
  };
  for (const [format, has] of Object.entries(passed)) {
    assertEquals(has, verdict === "holds", format);
  }
  assertEquals(JSON.parse(await check("--json")).verdict, verdict);
  assertEquals((await checkTrace(Deno.readTextFileSync(file), { allowUnknown })).verdict, verdict);
  await check("--shrink");
  await runCli("check", file, ...flags, "--shard", "1/1", "--results", `${folder}/shards`);
  assertEquals((await runCli("merge", `${folder}/shards`)).code, EXIT[verdict]);
}

describe("every output format of `check` gives the same verdict as the exit code", () => {
  for (const [name, [trace, ...verdicts]] of Object.entries(CASES)) {
    for (const [i, verdict] of verdicts.entries()) {
      const command = i === 1 ? "check --allow-unknown" : "check";
      it(`every output format of \`${command}\` agrees with the exit code if the trace ${name}`, () =>
        inTempFolder(async (folder) => {
          await Deno.writeTextFile(`${folder}/run.trace`, trace);
          await assertFormatsAgree(folder, verdict, i === 1);
        }));
    }
  }
});

Deno.test("a report on several traces has the worst of their verdicts and the sum of their counts", async () => {
  const reports = await Array.fromAsync(
    Object.values(CASES),
    ([trace]) => checkTrace(trace, { only: ["C2"] }),
  );
  const [holds, violated, unknown, empty, unreadable] = reports.map(({ files }) => files[0]!);
  const files = [holds!, unknown!, empty!, violated!, unreadable!];
  const verdicts = files.map((_, i) => reportOf(files.slice(0, i + 1), true).verdict);
  assertEquals(verdicts, ["holds", "holds", "unknown", "violated", "unreadable"]);
  assertEquals(reportOf(files).totals, {
    files: 5,
    events: 24,
    checks: 1,
    holds: 1,
    violated: 1,
    unknown: 1,
    unreadable: 1,
  });
});
