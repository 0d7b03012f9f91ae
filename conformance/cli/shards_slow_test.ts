import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { hashOf } from "../runtime/revision.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";

const DATA = "conformance/testdata";
const GOOD = "traces/conforming/first_commit.trace";
const MIXED = `${GOOD} ${DATA}/acked_at_three.trace ${DATA}/triggers_nothing.trace --separate`;

const cli = (line: string) => runCli(...line.split(" "));

async function runShards(line: string, folder: string, ...parts: string[]): Promise<void> {
  for (const part of parts) {
    const { code, out, err } = await cli(`${line} --shard ${part} --results=${folder}`);
    assertEquals([code, out], [0, ""], err);
  }
}

async function assertRejected(line: string, why: RegExp): Promise<void> {
  const { code, out, err } = await cli(line);
  assertMatch(err, why);
  assertEquals([code, out], [3, ""]);
}

describe("merge prints, writes and exits as one machine does", () => {
  const CASES = [
    [1, `check ${MIXED} --junit OUT`],
    [3, `check ${MIXED} ${DATA}/cut.trace --tap`],
    [2, `check ${DATA}/wall_clocks.trace --json`],
    [2, "verify tiny --max-states 20 --all"],
    [2, "verify tiny undo-alone --max-states 20 --json"],
    [1, "verify --mutant lal-ignored --out OUT"],
    [2, "verify tiny --liveness --max-states 20"],
    [1, "simulate --swarm --runs 4 --mutant recovery-from-one-copy --out OUT.json"],
    [0, "mutants lal-ignored --json --ledger OUT"],
  ] as const;
  for (const [code, pattern] of CASES) {
    it(pattern, () =>
      inTempFolder(async (folder) => {
        const out = `${folder}/out.trace`;
        const line = pattern.replace("OUT", out);
        const outcome = async (line: string) => {
          await Deno.writeTextFile(out, "");
          return { ...await cli(line), file: await Deno.readTextFile(out) };
        };
        await runShards(line, folder, "2/2", "1/2");
        const merged = await outcome(`merge ${folder}`);
        assertEquals(merged, await outcome(line));
        assertEquals(merged.code, code);
      }));
  }
});

describe("merge", () => {
  const check = (folder: string) => `check ${folder} --separate`;
  const second = (folder: string) => `${folder}/check-2-of-2.json`;
  /** Runs a test in a folder with three traces and the results of their two shards. */
  const withShards = (use: (folder: string) => Promise<void>) => () =>
    inTempFolder(async (folder) => {
      for (const name of "abc") await Deno.copyFile(GOOD, `${folder}/${name}.trace`);
      await runShards(check(folder), folder, "1/2", "2/2");
      await use(folder);
    });
  /** Edits a result file and updates its checksum. */
  const forge = async (path: string, from: string | RegExp, to: string) => {
    const { checksum: _, ...shard } = JSON.parse(Deno.readTextFileSync(path).replace(from, to));
    const checksum = await hashOf([JSON.stringify(shard)]);
    await Deno.writeTextFile(path, JSON.stringify({ ...shard, checksum }));
  };

  it("does no job itself", async () => {
    for (
      const line of [
        `check ${GOOD}`,
        "verify tiny --max-states 9",
        "verify tiny --liveness --max-states 9",
        "mutants lal-ignored",
      ]
    ) {
      await inTempFolder(async (folder) => {
        await runShards(line, folder, "1/1");
        await forge(
          `${folder}/${line.split(" ")[0]}-1-of-1.json`,
          /"(events|states)":\d+/,
          '"$1":424242',
        );
        assertStringIncludes((await cli(`merge ${folder} --json`)).out, ": 424242");
      });
    }
  });

  it("names the shards and the jobs that are missing", () =>
    inTempFolder(async (folder) => {
      await assertRejected(`merge ${folder}`, /no shard result/);
      await runShards(`check ${MIXED}`, folder, "1/6", "3/6");
      await assertRejected(
        `merge ${folder}`,
        /shards 2,4-6 of 6 are missing\n.*for: \S*acked_at_three.trace\n/,
      );
    }));

  it(
    "refuses a damaged file, and takes its shard when that was run again",
    withShards(async (folder) => {
      const text = await Deno.readTextFile(second(folder));
      for (const damaged of [text.replace("holds", "violated"), text.slice(0, -9), ""]) {
        await Deno.writeTextFile(second(folder), damaged);
        await assertRejected(`merge ${folder}`, /2-of-2.json is cut off or damaged/);
      }
      await Deno.remove(second(folder));
      await cli(/run it: deno task (.*)/.exec((await cli(`merge ${folder}`)).err)![1]!);
      assertEquals(await cli(`merge ${folder}`), await cli(check(folder)));
    }),
  );

  it(
    "refuses duplicates, other files and other runs",
    withShards(async (folder) => {
      await assertRejected(`merge ${folder} ${second(folder)}`, /shard 2\/2 is given twice/);
      await assertRejected(`merge ${folder} deno.json`, /deno.json is not a shard result/);
      await runShards(check(folder), folder, "1/3");
      await assertRejected(`merge ${folder}`, /different runs.*\n.* 1\/2 .*\n.* 1\/3 /);
      await Deno.remove(`${folder}/check-1-of-3.json`);
      await runShards(`${check(folder)} --only C1`, folder, "2/2");
      await assertRejected(`merge ${folder}`, /different runs.*\n.*\n.*--only C1/);
    }),
  );

  it(
    "refuses results of other inputs or another revision",
    withShards(async (folder) => {
      await Deno.writeTextFile(`${folder}/b.trace`, "# more\n", { append: true });
      await assertRejected(
        `merge ${folder}`,
        /2-of-2.json was run on a different version of .*b.trace/,
      );
      await Deno.rename(`${folder}/c.trace`, `${folder}/d.trace`);
      await assertRejected(`merge ${folder}`, /added, removed or renamed/);
      for (const name of "abd") await Deno.remove(`${folder}/${name}.trace`);
      await assertRejected(`merge ${folder}`, /no trace[^]*files and options of: deno task check/);
      await forge(second(folder), /\+\w+/, "+other");
      await assertRejected(`merge ${folder}`, /2-of-2.json was written by revision .*\+other/);
    }),
  );
});

Deno.test("--shard rejects what it cannot split", () =>
  inTempFolder(async (folder) => {
    for (
      const [line, why] of [
        ["mutants --shard 0/2", /I from 1 to N/],
        ["mutants --shard 3/2", /I from 1 to N/],
        ["mutants --shard 1/99999999999", /N up to/],
        ["mutants", /--results needs --shard/],
        ["claims --shard 1/2", /no option --shard/],
        ["check - --shard 1/2", /standard input can be read only once/],
        ["check docs/examples/nodes --shard 1/2", /logs of one run/],
        [`check ${GOOD} --shrink --shard 1/2`, /cannot be given together/],
        ["verify ./machine.ts --shard 1/2", /--shard is for scopes/],
      ] as const
    ) await assertRejected(`${line} --results ${folder}`, why);
    assertEquals([...Deno.readDirSync(folder)], []);
  }));

Deno.test("after --, --shard is the name of a file", async () => {
  await assertRejected("check -- --shard", /no file --shard/);
  await assertRejected("check --shard 1/2 -- --shard", /no file --shard/);
});

Deno.test("verify --speed adds the times that reports lack", async () => {
  for (const line of ["verify tiny", "verify tiny --liveness"]) {
    assertMatch((await cli(`${line} --max-states 9 --speed`)).out, /\d\.\d\d s/);
    assertMatch((await cli(`${line} --max-states 9 --speed --json`)).out, /"seconds": \d/);
  }
});
