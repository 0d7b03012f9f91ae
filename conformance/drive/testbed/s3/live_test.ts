/** Puts faults at the requests of small stores to a real S3 server. Needs MinIO on the path. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { fileURLToPath } from "node:url";
import { assertCaught, resultOnTestbed, resultsOf } from "../../testing/adapters.ts";
import { inTempFolder, runCli } from "../../../cli/testing/commands.ts";
import { REQUEST_FAULTS } from "../../faults/of_requests.ts";
import { sourceOf } from "../../api/import_store.ts";
import { AdapterError } from "../../api/adapter.ts";

const storeNamed = (name: string) =>
  sourceOf(new URL(`../../host/testing/bucket_log.ts#${name}`, import.meta.url));

const START = "clients 0; use c2; commit 1; mark v1 m1; commit 1";

Deno.test("a correct log in a bucket survives each fault at each write of its backtracks", async () => {
  const [result] = await resultsOf(storeNamed("default"), ["requests-of-backtracks"]);
  const { verdict, faults, serverFlaws } = result!;
  assertEquals(
    [verdict, ...REQUEST_FAULTS.map(({ name }) => faults[name])],
    ["passed", 2, 2, 2, 2, 4, undefined],
  );
  assertEquals(serverFlaws, ["accepts If-Match on a missing key", "ignores If-Match on DELETE"]);
});

Deno.test("the second write with which a store of one connection opens meets each fault", async () => {
  const faults = REQUEST_FAULTS.filter(({ meets }) => meets === "write").map(({ name }) => name);
  const restarts = faults.map((name) => `commit 1; crash all; during heal all at write 2 ${name}`);
  const result = await resultOnTestbed(
    storeNamed("writes-when-it-opens"),
    `clients 0; ${restarts.join("; ")}`,
  );
  assertEquals(
    [result.verdict, ...faults.map((name) => result.faults[name])],
    ["passed", ...faults.map(() => 1)],
  );
});

/** For each planted bug: the step that shows it, the rule that it violates, and the request behind it. */
const BUGS = {
  "doubled-commit": [
    "commit 1 at write 1 lose-answer",
    "values-appear-once",
    /200, but ANSWERED 500/,
  ],
  "doubled-backtrack": [
    "backtrack v1 m1 at write 1 lose-answer",
    "commit-is-never-lost",
    /ANSWERED 500/,
  ],
  "ignores-status": [
    "commit 1 at write 1 drop",
    "commit-is-never-lost",
    /not applied, but ANSWERED 500/,
  ],
  unconditional: [
    "commit 1 at write 1 hold",
    "commit-is-never-lost",
    /c2 PUT log\/\d: 200, after it was HELD/,
  ],
} as const;

for (const [bug, [step, rule, request]] of Object.entries(BUGS)) {
  Deno.test(`a log in a bucket with the planted bug ${bug} violates ${rule}, in \`drive\` and in \`check\``, () =>
    inTempFolder(async (out) => {
      const schedule = `${START}; during ${step} while read, commit 1, read`;
      const { failure, folder } = await resultOnTestbed(storeNamed(bug), schedule, { out });
      assertEquals(failure?.rules.includes(rule), true, `${failure?.rules}`);
      assertMatch(failure!.bucket!.writes.join("\n"), request);
      assertEquals((await runCli("check", folder!)).code, 1);
    }));
}

Deno.test("a store that commits without a write to its bucket does not pass", async () => {
  const run = () => resultOnTestbed(storeNamed("elsewhere"), "commit 2");
  await assertRejects(run, AdapterError, "wrote nothing to its bucket");
});

Deno.test("a store with disks and an archive gets the faults of both", async () => {
  const only = ["power-cut-under-load", "requests-of-commits", "requests-of-maintenance"];
  const [cut, commits, maintenance] = await resultsOf(storeNamed("archived"), only);
  assertEquals([cut!.verdict, cut!.hasUsedBucket], ["passed", undefined]);
  assertEquals(commits!.reason, "the store commits to its disks");
  assertEquals([maintenance!.verdict, maintenance!.faults["drop"]], ["passed", 1]);
  await assertCaught(
    storeNamed("unsynced-log"),
    "power-cut-under-load",
    "commit-is-never-lost",
  );
});

Deno.test("a kill that waits for a commit, and so comes after its operation, has not happened", async () => {
  const resultOf = (action: string) =>
    resultOnTestbed(storeNamed("archived"), `commit 1; during maintain v1 archive at ${action}`);
  const late = await resultOf("write 1 die while commit 1");
  assertEquals([late.verdict, late.faults["die"]], ["skipped", undefined]);
  const inTime = await resultOf("write 1 die");
  assertEquals([inTime.verdict, inTime.faults["die"]], ["passed", 1]);
});

Deno.test("a store that takes an unreadable archive for an empty one fails a fault of a read", async () => {
  const [result] = await resultsOf(storeNamed("unreadable-archive-is-empty"), [
    "requests-of-opening",
  ]);
  assertEquals(result!.failure!.steps.at(-1), "during heal all at read 1 fail-read");
});

Deno.test("a repair that goes on without its archive fails a fault of a read, and one that waits passes", async () => {
  const resultOf = async (name: string) => {
    const url = new URL(`../../host/testing/snapshot_copies.ts#${name}`, import.meta.url);
    return (await resultsOf(sourceOf(url), ["requests-of-repairs"]))[0]!;
  };
  const { failure } = await resultOf("repairs-without-archive");
  assertMatch(failure!.steps.join("; "), /during heal losable2 at read 1 fail-read/);
  const { verdict, faults } = await resultOf("repairs-from-archive");
  assertEquals([verdict, faults["fail-read"]], ["passed", 1]);
});

Deno.test("an archive that no run writes to leaves the suite unknown", async () => {
  const file = storeNamed("unused-archive");
  const { code, out } = await runCli(
    "drive",
    `${fileURLToPath(file.url)}#${file.name}`,
    "--only",
    "concurrent-commits",
  );
  assertMatch(out, /Untested +the bucket: the store never wrote to it/);
  assertEquals(code, 2);
});

Deno.test("an object leaves the bucket for one restore, which must not stop at that gap", async () => {
  const schedule = "clients 0; commit 5; moment t1; restore t1 without 2";
  const { verdict, faults } = await resultOnTestbed(storeNamed("restores"), schedule);
  assertEquals([verdict, faults["refused-restore"], faults["restore"]], ["passed", 1, 1]);
  const { failure } = await resultOnTestbed(storeNamed("restores-up-to-a-gap"), schedule);
  assertEquals(failure?.rules[0], "backtrack-restores-mark");
});
