import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkTrace } from "./judge.ts";
import { inTempFolder, runCli } from "./testing/commands.ts";

/** The table of `docs/recorded_systems.md`: a run is a trace, or a folder of logs below its mapping. */

const ROOT = new URL("../", import.meta.url);
const PAGE = new URL("docs/recorded_systems.md", ROOT);

/** All other folders beside these hold recordings. */
const WRITTEN_BY_HAND = [
  ...["traces/conforming/", "traces/violating/", "traces/neighbours/", "traces/testing/"],
  "docs/examples/machines/",
  ...["docs/examples/nodes/", "docs/examples/raft/", "docs/examples/zookeeper/"],
];

const rows = Array.from(
  Deno.readTextFileSync(PAGE).matchAll(/^\| \[.+?\]\((.+?)\).*\| (.+?) +\|$/gm),
  ([, link, verdict]) => ({ run: new URL(link!, PAGE).href.slice(ROOT.href.length), verdict }),
);

for (const { run, verdict } of rows) {
  Deno.test(`${run} is judged as the table says`, async () => {
    assertEquals(await verdictOf(await traceOf(run)), verdict);
  });
}

Deno.test("every recorded run has one row in docs/recorded_systems.md", () => {
  const runs = ["traces/", "docs/examples/"].flatMap(list)
    .filter((path) => path.endsWith("/") && !WRITTEN_BY_HAND.includes(path))
    .flatMap((system) => {
      const runs = list(system).filter((path) => /(\/|\.trace(\.gz)?)$/.test(path));
      return runs.length > 0 ? runs : [system];
    });
  assertEquals(rows.map(({ run }) => run).sort(), runs.sort());
});

/** What is in a folder of the repository; folders end with a slash. */
function list(folder: string): string[] {
  return Array.from(
    Deno.readDirSync(new URL(folder, ROOT)),
    ({ name, isDirectory }) => `${folder}${name}${isDirectory ? "/" : ""}`,
  ).sort();
}

async function traceOf(run: string): Promise<string> {
  if (!run.endsWith("/")) return await Deno.readTextFile(new URL(run, ROOT));
  const shared = list(`${run}../`).filter((path) => path.endsWith(".csv"));
  const { code, out, err } = await runCli(
    "import",
    `${run}../mapping.sql`,
    ...shared,
    ...list(run),
  );
  assertEquals(code, 0, err);
  return out;
}

async function verdictOf(trace: string): Promise<string> {
  const { invariants, error } = (await checkTrace(trace)).files[0]!;
  assertEquals(error, undefined);
  const violated = invariants.filter(({ verdict }) => verdict === "violated");
  return violated.length > 0
    ? `violated: ${violated.map(({ code }) => code).join(", ")}`
    : invariants.find(({ code }) => code === "D1")!.verdict;
}

/** Logs of real servers in `docs/examples/`, as they were recorded and with faults planted. */

const EXAMPLES = new URL("../docs/examples/", import.meta.url);

/** What is changed in a file before it is judged. */
type Edit = readonly [file: RegExp, pattern: RegExp, by: string];

/** The report on logs that lie in a folder with their mapping. */
async function judge(folder: string, logs: readonly string[], edits: readonly Edit[] = []) {
  let report = "";
  await inTempFolder(async (temp) => {
    const paths: string[] = [];
    for (const name of ["mapping.sql", ...logs]) {
      const text = await Deno.readTextFile(new URL(`${folder}/${name}`, EXAMPLES));
      paths.push(`${temp}/${name.replace("/", "_")}`);
      await Deno.writeTextFile(paths.at(-1)!, edited(name, text, edits));
    }
    const trace = `${temp}/x.trace`;
    const { code, err } = await runCli("import", ...paths, "--out", trace);
    assertEquals(code, 0, err);
    report = (await runCli("check", trace)).out;
  });
  return report;
}

function edited(name: string, text: string, edits: readonly Edit[]): string {
  let now = text;
  for (const [file, pattern, by] of edits) if (file.test(name)) now = now.replace(pattern, by);
  return now;
}

const HOLDS = "No invariant is violated.";

describe("Redis", () => {
  const stale = ["orders.csv", "first/redis3.txt"];
  const furthest = ["orders.csv", "second/redis2.txt", "second/redis3.txt"];

  it("loses what it has confirmed where a replica is promoted that is behind", async () => {
    assertStringIncludes(await judge("redis", stale), "and order:8 was acknowledged with");
    assertStringIncludes(await judge("redis", furthest), HOLDS);
  });

  it("loses nothing with any replica where WAIT asks for all of them", async () => {
    const waitForTwo: Edit[] = [
      [/mapping/, /AS 1;/, "AS 2;"],
      [/orders/, /(order:[1-5],(\d+)),.*/g, "$1,2,$2,$2"],
    ];
    assertStringIncludes(await judge("redis", stale, waitForTwo), HOLDS);
  });

  it("is found out when it confirms an order that no replica has", async () => {
    const early: Edit = [/orders/, /(order:7,\d+,1),\d+/, "$1,461"];
    assertStringIncludes(
      await judge("redis", furthest, [early]),
      "order:7 is acknowledged with SCN 534, but the loss of redis1 takes",
    );
  });

  it("is found out when the new primary lacks an order", async () => {
    const behind: Edit = [/redis2/, /second_repl_offset:\d+/, "second_repl_offset:600"];
    assertStringIncludes(
      await judge("redis", furthest, [behind]),
      "and order:8 was acknowledged with",
    );
  });
});

describe("ZooKeeper", () => {
  const logsOf = (run: string) =>
    ["zk1.txt", "zk2.txt", "zk3.txt", "client.csv"].map((name) => `${run}/${name}`);
  const judgeElection = (...edits: readonly Edit[]) =>
    judge("zookeeper_ensemble", logsOf("election"), edits);
  const order5 = /.* zxid 0x200000003 .*\n/;

  it("loses nothing with its leader, and an order with a disk", async () => {
    assertStringIncludes(await judgeElection(), HOLDS);
    assertStringIncludes(
      await judge("zookeeper_ensemble", logsOf("lost_disk")),
      "/order7 is acknowledged with SCN 2/7, but the loss of zk2 takes",
    );
  });

  it("has the orders of a snapshot, if the dump names it", async () => {
    const wiped: Edit = [/zk[12]/, /.* zxid 0x1\w+ .*\n/g, ""];
    const snapshot: Edit = [/zk[12]/, /$/, "zk/version-2/snapshot.200000001\n"];
    assertStringIncludes(await judgeElection(wiped), "/order1 is acknowledged with");
    assertStringIncludes(await judgeElection(wiped, snapshot), HOLDS);
  });

  it("is found out when it answers an order that one server has", async () => {
    assertStringIncludes(
      await judgeElection([/zk[12]/, order5, ""]),
      "/order5 is acknowledged with SCN 2/3, but the loss of zk3 takes",
    );
  });

  it("is found out when an order is in no log after an election", async () => {
    const order3 = /.* zxid 0x100000004 .*\n/;
    assertStringIncludes(await judgeElection([/zk/, order3, ""]), "/order3 is acknowledged with");
  });
});
