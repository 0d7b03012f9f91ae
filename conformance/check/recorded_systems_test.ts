import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkTrace } from "./check_trace.ts";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

/**
 * Tests the table in `docs/check_any_log.md`. A run is a trace, or a folder of logs with a
 * mapping.
 */

const ROOT = new URL("../../", import.meta.url);
const PAGE = new URL("docs/check_any_log.md", ROOT);

/** The folders of hand-written or generated examples. Their sibling folders contain recordings. */
const WRITTEN_BY_HAND = [
  ...["traces/conforming/", "traces/violating/", "traces/neighbours/", "traces/testing/"],
  ...["traces/cases/", "traces/satisfying/"],
  ...["docs/examples/nodes/", "docs/examples/raft/", "docs/examples/zookeeper/"],
  "docs/examples/simulated/",
];

const rows = Array.from(
  Deno.readTextFileSync(PAGE).matchAll(/^\| \[.+?\]\((.+?)\).*\| (.+?) +\|$/gm),
  ([, link, verdict]) => ({ run: new URL(link!, PAGE).href.slice(ROOT.href.length), verdict }),
);

for (const { run, verdict } of rows) {
  Deno.test(`checking the logs of the real-system run ${run} gives the verdict in docs/check_any_log.md`, async () => {
    assertEquals(await verdictOf(await traceOf(run)), verdict);
  });
}

Deno.test("every stored recording of a real database has one row in docs/check_any_log.md", () => {
  const runs = ["traces/", "docs/examples/"].flatMap(list)
    .filter((path) => path.endsWith("/") && !WRITTEN_BY_HAND.includes(path))
    .flatMap((system) => {
      const runs = list(system).filter((path) => /(\/|\.trace(\.gz)?)$/.test(path));
      return runs.length > 0 ? runs : [system];
    });
  assertEquals(rows.map(({ run }) => run).sort(), runs.sort());
});

/** Lists a folder of the repository. Names of subfolders end with a slash. */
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
  const { invariants, error, verdict } = (await checkTrace(trace)).files[0]!;
  assertEquals(error, undefined);
  const violated = invariants.filter(({ verdict }) => verdict === "violated");
  if (violated.length > 0) return `violated: ${violated.map(({ code }) => code).join(", ")}`;
  const isDurable = invariants.find(({ code }) => code === "D1b")!.verdict !== "not-applicable";
  return isDurable ? verdict : `${verdict}, without durability`;
}

/**
 * The folder with logs of real servers, which are checked both unchanged and with injected faults.
 */

const EXAMPLES = new URL("../../docs/examples/", import.meta.url);

/** A replacement to apply to a log before it is imported. */
type Edit = readonly [file: RegExp, pattern: RegExp, by: string];

/**
 * Imports and checks the logs in a folder. Returns a line for each violated or unknown invariant.
 */
async function check(folder: string, logs: readonly string[], edits: readonly Edit[] = []) {
  let trace = "";
  await inTempFolder(async (temp) => {
    const paths: string[] = [];
    for (const name of ["mapping.sql", ...logs]) {
      const text = await Deno.readTextFile(new URL(`${folder}/${name}`, EXAMPLES));
      paths.push(`${temp}/${name.replace("/", "_")}`);
      await Deno.writeTextFile(paths.at(-1)!, edited(name, text, edits));
    }
    const { code, out, err } = await runCli("import", ...paths);
    assertEquals(code, 0, err);
    trace = out;
  });
  const { invariants, error } = (await checkTrace(trace)).files[0]!;
  assertEquals(error, undefined);
  return invariants.filter(({ verdict }) => verdict === "violated" || verdict === "unknown")
    .map(({ verdict, code, violation }) => `${verdict} ${code}: ${violation?.why ?? ""}`).join(
      "\n",
    );
}

function edited(name: string, text: string, edits: readonly Edit[]): string {
  let now = text;
  for (const [file, pattern, by] of edits) if (file.test(name)) now = now.replace(pattern, by);
  return now;
}

describe("checking imported Redis logs shows whether a failover lost an acknowledged write", () => {
  const stale = ["orders.csv", "first/redis3.txt"];
  const furthest = ["orders.csv", "second/redis2.txt", "second/redis3.txt"];

  it("Redis logs show the loss of an acknowledged write when a lagging replica is promoted", async () => {
    assertMatch(await check("redis", stale), /^violated D1a: order:8 was acknowledged/m);
  });

  it("Redis logs show no loss on promoting a lagging replica if WAIT requires every replica", async () => {
    const waitForTwo: Edit[] = [
      [/mapping/, /AS 1;/, "AS 2;"],
      [/orders/, /(order:[1-5],(\d+)),.*/g, "$1,2,$2,$2"],
    ];
    assertEquals(await check("redis", stale, waitForTwo), "");
  });

  it("checking Redis logs for a write quorum gives 'unknown' if no poll saw the write on a replica", async () => {
    const early: Edit = [/orders/, /(order:7,\d+,1),\d+/, "$1,461"];
    assertMatch(await check("redis", furthest, [early]), /^unknown C2/);
  });

  it("checking Redis logs reports a lost commit if the new primary lacks an acknowledged write", async () => {
    const behind: Edit = [/redis2/, /second_repl_offset:\d+/, "second_repl_offset:600"];
    assertMatch(await check("redis", furthest, [behind]), /^violated D1a: order:8 /m);
  });
});

describe("checking imported ZooKeeper logs shows whether an acknowledged write was lost", () => {
  const logsOf = (run: string) =>
    ["zk1.txt", "zk2.txt", "zk3.txt", "client.csv"].map((name) => `${run}/${name}`);
  const checkElection = (...edits: readonly Edit[]) =>
    check("zookeeper_ensemble", logsOf("election"), edits);

  it("ZooKeeper logs show the loss of an acknowledged write after a server loses its disk", async () => {
    assertMatch(
      await check("zookeeper_ensemble", logsOf("lost_disk")),
      /^violated D1a: \/order7 was acknowledged at LSN 2\/7/m,
    );
  });

  it("ZooKeeper writes that are missing from the log count as stored if a snapshot covers them", async () => {
    const wiped: Edit = [/zk[12]/, /.* zxid 0x1\w+ .*\n/g, ""];
    const snapshot: Edit = [/zk[12]/, /$/, "zk/version-2/snapshot.200000001\n"];
    assertMatch(await checkElection(wiped), /^unknown C2/m);
    assertEquals(await checkElection(wiped, snapshot), "");
  });

  it("checking ZooKeeper logs for a write quorum gives 'unknown' if only one server shows the write", async () => {
    assertMatch(await checkElection([/zk[12]/, /.* zxid 0x200000003 .*\n/, ""]), /^unknown C2/);
  });

  it("ZooKeeper logs violate an invariant if no server has an acknowledged write after an election", async () => {
    assertMatch(
      await checkElection([/zk/, /.* zxid 0x100000004 .*\n/, ""]),
      /^violated .*\/order3 /m,
    );
  });
});
