import { assertEquals } from "@std/assert";
import { checkTrace } from "./judge.ts";
import { runCli } from "./testing/commands.ts";

/** The table of `docs/recorded_systems.md`: a run is a trace, or a folder of logs below its mapping. */

const ROOT = new URL("../", import.meta.url);
const PAGE = new URL("docs/recorded_systems.md", ROOT);

/** All other folders beside these hold recordings. */
const WRITTEN_BY_HAND = [
  ...["traces/conforming/", "traces/violating/", "traces/testing/"],
  ...["docs/examples/nodes/", "docs/examples/zookeeper/"],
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
