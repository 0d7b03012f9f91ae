import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";
import { programThat } from "../testing/stores.ts";

/** Runs one shard of `drive`, with its report and its saved runs in a folder. */
function runShard(folder: string, part: string, line: string, ...program: string[]) {
  const places = ["--shard", part, "--results", folder, "--out", `${folder}/runs`];
  return runCli("drive", ...places, ...line.split(" "), ...program);
}

async function mergedJobs(folder: string): Promise<string[]> {
  const { jobs } = JSON.parse((await runCli("merge", folder, "--json")).out);
  return jobs.map(({ job, verdict }: Record<string, string>) => `${job}: ${verdict}`);
}

describe("the shards of `drive` merge into a report of every scenario and seed", () => {
  it("each shard of a campaign runs every scenario, and no two shards use the same seed", () =>
    inTempFolder(async (folder) => {
      const only = "--only az-down,random-node-faults --runs 1";
      for (const part of ["1/2", "2/2"]) {
        await runShard(folder, part, `model --values-only ${only} --campaign --seed 3 --keep`);
      }
      assertEquals(await mergedJobs(folder), [
        "random-node-faults (seed 3): holds",
        "az-down (seed 3): holds",
        "random-node-faults (seed 4): holds",
        "az-down (seed 4): holds",
      ]);
      const seeds = [...Deno.readDirSync(`${folder}/runs`)].map(({ name }) =>
        JSON.parse(Deno.readTextFileSync(`${folder}/runs/${name}/run.json`)).seed
      );
      assertEquals(new Set(seeds).size, 4);
    }));

  it("`merge` adds up the commits and faults of a campaign, and counts a repeated shard once", () =>
    inTempFolder(async (folder) => {
      const line = "model --values-only --only az-down --campaign --json";
      await runShard(folder, "2/2", line);
      const sums = { commits: 0, crashes: 0 };
      for (const part of ["1/2", "2/2"]) {
        const [scenario] = JSON.parse((await runShard(folder, part, line)).out).scenarios;
        sums.commits += scenario.commits;
        sums.crashes += scenario.faults.crash;
      }
      const { out } = await runCli("merge", folder);
      assertMatch(out, new RegExp(`commits ${sums.commits}\n +crash ${sums.crashes}\n`));
    }));

  it("`merge` shows the error of an adapter, and does not call its shard missing", () =>
    inTempFolder(async (folder) => {
      await runShard(folder, "1/1", "--only concurrent-commits --", ...programThat("exit 7"));
      const { code, out } = await runCli("merge", folder);
      assertEquals(code, 3);
      assertStringIncludes(out, "ended with exit code 7");
      assertMatch(out, /1 of 1 shard.*\n +error .*\n +unknown +1 job: concurrent-commits/);
    }));

  it("`merge` lists the scenarios that `--fail-fast` kept a shard from running as unknown", () =>
    inTempFolder(async (folder) => {
      const mutant = "model --mutant backtrack-cuts-nothing --values-only --shrink 0 --seed 2";
      await runShard(
        folder,
        "1/1",
        `${mutant} --only backtrack-to-a-mark,clone-outlives-source --fail-fast`,
      );
      assertEquals(await mergedJobs(folder), [
        "backtrack-to-a-mark (seed 2): violated",
        "clone-outlives-source (seed 2): unknown",
      ]);
    }));

  it("a campaign is rejected without shards, and with so many that their seeds would overlap", () =>
    inTempFolder(async (folder) => {
      const alone = await runCli("drive", "model", "--campaign");
      const tooMany = await runShard(
        folder,
        "1/1001",
        "model --campaign --only concurrent-commits",
      );
      for (const { err } of [alone, tooMany]) assertStringIncludes(err, "N up to 1000");
    }));
});
