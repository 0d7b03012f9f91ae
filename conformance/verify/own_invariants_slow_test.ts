import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../cli/testing/commands.ts";

const TRUE = `"commit-acked": (facts) => facts.durability.isDurable(facts.line.position)`;
const FALSE = `"commit-acked": (facts) => facts.disk("c1").held(facts.line.position)`;
const NEVER = `"custom-endpoint": () => true`;
const PARTLY_UNRECORDED = `${TRUE}, vdl: (facts) => given(facts.lifecycle.status(), () => true)`;
const THROWS = `vdl: (facts) => facts.no.such`;
const NUMBERS_LINES = `vdl: (facts) => facts.line.at.line > 0`;
const RESETS_ITS_VARIABLE = `"commit-acked"() { last = 1n; return true; },
  write(_, { lsn }) { if (lsn === 1n) last = 0n; return last === 0n; }`;
const STATEFUL = `vdl(_, { lsn }) { const rises = lsn >= last; last = lsn; return rises; }`;

/** Writes a module that exports the invariant `mine` with these checks, into a new folder. */
function withInvariant(checks: string, use: (file: string, folder: string) => Promise<void>) {
  return inTempFolder(async (folder) => {
    const library = import.meta.resolve("../package/monitor.ts");
    await Deno.writeTextFile(
      `${folder}/mine.ts`,
      `import { defineInvariant, given } from "${library}";
      import { isMainThread } from "node:worker_threads";
      let last = 0n;
      export default defineInvariant({ id: "mine", statement: "Mine." }, { ${checks} });`,
    );
    await use(`${folder}/mine.ts`, folder);
  });
}

for (
  const command of [
    "verify tiny",
    "simulate full --steps 500",
    "simulate --swarm --seed 2 --runs 1",
  ]
) {
  describe(`\`${command} --invariants\` checks a user's own invariant on the model`, () => {
    for (
      const [situation, checks, code, expected] of [
        ["is true", TRUE, 0, /(holds|unbroken) +mine +[\d,]+ checks/],
        ["is never triggered", NEVER, 2, /n\/a +mine +not triggered/],
        ["needs unrecorded events", PARTLY_UNRECORDED, 2, /unknown +mine\n[^]+`cluster-status`/],
        ["throws", THROWS, 3, /^error: invariant mine failed on the event "vdl .*\n +help: .*\n$/m],
        ["keeps a variable", STATEFUL, 3, /^error: invariant mine .* no variable that changes/m],
        ["misspells an event", "wirte: () => true", 3, /did you mean write\?/],
      ] as const
    ) {
      it(`\`${command}\` exits with ${code} if the user's invariant ${situation}`, () =>
        withInvariant(checks, async (file) => {
          const result = await runCli(...command.split(" "), "--invariants", file);
          assertMatch(result.out + result.err, expected);
          assertEquals(result.code, code);
        }));
    }

    it(`\`${command}\` finds that the user's invariant is false, and prints a command that replays the violation`, () =>
      withInvariant(FALSE, async (file, folder) => {
        const out = `${folder}/found.${command.startsWith("verify") ? "trace" : "json"}`;
        const found = await runCli(...command.split(" "), "--invariants", file, "--out", out);
        const replay = /Replay +deno task (.*)/.exec(found.out)![1]!;
        for (const result of [found, await runCli(...replay.split(" "))]) {
          assertStringIncludes(result.out, "VIOLATED  mine");
          assertEquals(result.code, 1);
        }
      }));
  });
}

describe("a search takes no shortcut that could hide a violation of a user's own invariant", () => {
  for (const segment of ["a1", "b1", "c1"]) {
    it(`a search finds that ${segment} may store the first record, although segments are symmetric`, () =>
      withInvariant(
        `store: (facts, { seg }) => seg !== "${segment}" ||
          ["a1", "b1", "c1"].some((one) => facts.disk(one).held(facts.line.position))`,
        async (file, folder) => {
          const args = ["tiny", "--invariants", file, "--out", `${folder}/found.trace`];
          assertMatch((await runCli("verify", ...args)).out, /VIOLATED +mine[^]+Path +3 steps/);
        },
      ));
  }

  it("a search shows a user's invariant the records above the LSN of the checked event", () =>
    withInvariant(
      `vcl: (facts, { lsn }) =>
        given(facts.log.tip(), (tip) => tip.lsn <= lsn || !facts.disk("c1").holds(tip))`,
      async (file, folder) => {
        const args = ["tiny", "--invariants", file, "--out", `${folder}/found.trace`];
        assertStringIncludes((await runCli("verify", ...args)).out, "VIOLATED  mine");
      },
    ));

  it("a search answers a user's question about the path to a state", () =>
    withInvariant(
      `store: (facts, { seg }) => !facts.availability.hasCrashed(seg)`,
      async (file, folder) => {
        const args = ["outage", "--invariants", file, "--out", `${folder}/found.trace`];
        const { code, out } = await runCli("verify", ...args);
        assertMatch(out, /VIOLATED +mine[^]+crashes[^]+restarts[^]+stores/);
        assertEquals(code, 1);
      },
    ));
});

describe("a search does not pass an invariant that it cannot decide", () => {
  for (
    const [situation, checks, code, expected] of [
      ["reads the number of a line", NUMBERS_LINES, 3, /does not number the lines/],
      ["resets its variable in each run", RESETS_ITS_VARIABLE, 3, /no variable that changes/],
    ] as const
  ) {
    it(`\`verify\` exits with ${code} if the user's invariant ${situation}`, () =>
      withInvariant(checks, async (file) => {
        const result = await runCli("verify", "tiny", "--invariants", file);
        assertMatch(result.out + result.err, expected);
        assertEquals(result.code, code);
      }));
  }
});

it("`verify` says that a user's invariant turns off symmetry reduction, in a scope that has one", () =>
  withInvariant(TRUE, async (file) => {
    const notes = async (...args: string[]) =>
      (await runCli("verify", ...args, "--max-states", "10")).err;
    assertMatch(await notes("tiny", "--invariants", file), /^note: .* symmetry reduction.*\n$/);
    assertEquals(await notes("tiny"), "");
    assertEquals(await notes("growth", "--invariants", file), "");
  }));

describe("`simulate --only` checks a user's invariant without the built-in ones", () => {
  const swarm = ["simulate", "--swarm", "--runs", "2", "--only", "mine", "--invariants"];

  it("`simulate --only` lets a user's invariant catch a mutant, in the swarm and in its replay", () =>
    withInvariant(TRUE, async (file, folder) => {
      const mutant = ["--mutant", "fire-and-forget", "--out", `${folder}/found.json`];
      const found = await runCli(...swarm, file, ...mutant);
      const replay = /Replay +deno task (.*)/.exec(found.out)![1]!;
      assertStringIncludes(replay, "--only mine");
      for (const result of [found, await runCli(...replay.split(" "))]) {
        assertStringIncludes(result.out, "VIOLATED  mine");
        assertEquals(result.code, 1);
      }
    }));

  it("`simulate --only` exits with 2 if the user's invariant is never triggered", () =>
    withInvariant(NEVER, async (file) => {
      const { code, out } = await runCli(...swarm, file);
      assertStringIncludes(out, "mine was never triggered");
      assertEquals(code, 2);
    }));
});

Deno.test({
  name: "a swarm reports a user's invariant that throws only in a worker thread",
  ignore: navigator.hardwareConcurrency < 2,
  fn: () =>
    withInvariant(`vdl: (facts) => isMainThread || facts.no.such`, async (file) => {
      const { code, err } = await runCli("simulate", "--swarm", "--invariants", file);
      assertMatch(err, /^error: invariant mine failed on the event/);
      assertEquals(code, 3);
    }),
});

it("merged shards of a swarm do not pass if a user's invariant was never triggered", () =>
  withInvariant(NEVER, async (file, folder) => {
    for (const shard of ["1/2", "2/2"]) {
      const options = ["--shard", shard, "--results", `${folder}/shards`];
      await runCli("simulate", "--swarm", "--runs", "2", "--invariants", file, ...options);
    }
    assertEquals((await runCli("merge", `${folder}/shards`)).code, 2);
  }));

it("the invariant shown in docs/add_an_invariant.md matches its example file", () => {
  const page = Deno.readTextFileSync("docs/add_an_invariant.md");
  assertStringIncludes(page, Deno.readTextFileSync("docs/examples/model_invariants.ts"));
});
