import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign } from "xstate";
import earlyAck from "../../docs/examples/early_ack.ts";
import threeOfSix from "../../docs/examples/three_of_six.ts";
import { type DesignDefinition, verifyDesign } from "../../package/model.ts";
import { conforms, defineInvariant } from "../../package/monitor.ts";
import { inTempFolder, runCli } from "../../conformance/cli/testing/commands.ts";

const EXAMPLES = "docs/examples";

/** Checks the quorum writes of a design with some fields. */
const checked = (fields: object, mechanisms = ["quorum-write"]) =>
  verifyDesign({ name: "mine", ...fields } as DesignDefinition, { mechanisms });

describe("a wrong design is rejected with the name of its field", () => {
  for (
    const [fields, message] of [
      [{ name: "My Design" }, 'field "name": expected lower-case words'],
      [{ name: "ack-at-three" }, "a name that no built-in mutant has"],
      [{ wirte: 3 }, "there is no field wirte; did you mean write?"],
      [{ copies: 6 }, 'field "copies": expected the number of copies in each AZ'],
      [{ copies: [1, 1, 1] }, 'field "write": expected a number of copies from 1 to 3'],
      [{ read: 7 }, 'field "read": expected a number of copies from 1 to 6'],
      [{ survives: { azs: 1 } }, 'field "survives": expected two numbers'],
      [{ guards: { "writer.isAtOrBelowVDL": () => true } }, "did you mean writer.isAtOrBelowVdl?"],
      [{ guards: { isFenced: () => true } }, "did you mean recovery.isFenced?"],
      [{ guards: { "writer.tellClient": () => true } }, 'belongs in "actions"'],
      [{ guards: { "recovery.isFenced": "recovery.isClean" } }, "a name without its machine"],
      [{ guards: { "recovery.isFenced": "isFenced" } }, "is not replaced"],
      [{ actions: { "writer.tellClient": () => {} } }, "XState's assign, emit or enqueueActions"],
      [{ givesUp: ["write-quorum-meet"] }, "did you mean write-quorums-meet?"],
      [{ adds: [{}] }, 'field "adds": expected invariants from defineInvariant'],
    ] as const
  ) {
    it(`the error says: ${message}`, () => {
      assertThrows(() => checked(fields), Error, message);
    });
  }
});

describe("the verdict on a design says what was checked", () => {
  it("Aurora's own quorums hold, and break no assumption of the proof", () => {
    const { verdict, brokenAssumptions } = checked({ copies: [2, 2, 2], write: 4, read: 3 });
    assertEquals([verdict, brokenAssumptions], ["holds", []]);
  });

  it("a commit must survive the losses that a design states, in place of the usual ones", () => {
    const shape = { copies: [1, 1, 1, 1, 1], write: 3, read: 3 };
    assertEquals(checked({ ...shape, survives: { azs: 0, nodes: 2 } }).verdict, "holds");
    assertEquals(checked({ ...shape, survives: { azs: 0, nodes: 3 } }).violation?.invariant, "D1b");
  });

  it("a read quorum must remain after the losses that a design states", () => {
    const shape = { copies: [1, 1, 1, 1], write: 3, read: 3 };
    for (const survives of [{ azs: 2, nodes: 0 }, { azs: 0, nodes: 2 }, { azs: 1, nodes: 1 }]) {
      assertEquals(checked({ ...shape, survives }).violation?.invariant, "Q6");
    }
    assertEquals(checked({ copies: [1, 1], write: 2, read: 2 }).violation?.invariant, "Q6");
  });

  it("a rule is also checked in the scopes that catch its mutants", () => {
    const actions = { "segment.dropOlderWrites": assign({}) };
    assertEquals(checked({ actions }, ["other-scopes"]).verdict, "violated");
  });

  it("a rule without a mutant is checked in the scopes of its machine's mutants", () => {
    const guards = { "recovery.isOfThisEpoch": () => true };
    const options = { mechanisms: ["other-scopes"], maxStates: 20_000 };
    assertEquals(verifyDesign({ name: "mine", guards }, options).verdict, "violated");
  });

  it("the simulator runs a design whose commits wait beyond the trimming of the log", async () => {
    await inTempFolder(async (folder) => {
      const design = '{ name: "idle", guards: { "writer.isAtOrBelowVdl": () => false } }';
      await Deno.writeTextFile(`${folder}/idle.ts`, `export default ${design};`);
      const options = ["--swarm", "--runs", "2", "--out", `${folder}/run.json`];
      assertEquals((await runCli("simulate", `${folder}/idle.ts`, ...options)).code, 1);
    });
  });

  it("an invariant is violated unless the design gives it up", () => {
    const shape = { copies: [1, 1, 1, 1], write: 2, read: 3 };
    assertEquals(checked(shape).violation?.invariant, "Q2");
    const { verdict, brokenAssumptions } = checked({ ...shape, givesUp: ["Q2"] });
    assertEquals([verdict, brokenAssumptions], ["holds", ["quorums-meet"]]);
  });

  it("an added invariant is checked", () => {
    const onEveryCopy = defineInvariant({ id: "on-c1", statement: "c1 has every commit." }, {
      "commit-acked": (facts) => facts.disk("c1").held(facts.line.position!),
    });
    assertEquals(checked({ adds: [onEveryCopy] }).violation?.invariant, "on-c1");
  });

  it("a rule that never runs affects no mechanism, and the verdict is unknown", () => {
    const { verdict, mechanisms, unchecked } = checked({
      guards: { "recovery.hasReadQuorum": "isClean" },
    });
    assertEquals([verdict, mechanisms, unchecked], [
      "unknown",
      { "quorum-write": "not affected" },
      ["recovery.hasReadQuorum"],
    ]);
  });

  it("a replaced action runs in place of the original", () => {
    const actions = { "recovery.cutAtTarget": assign({}) };
    assertEquals(checked({ actions }, ["backtrack"]).verdict, "violated");
  });

  it("a design that never commits is incomplete", () => {
    const design = { name: "idle", guards: { "writer.isAtOrBelowVdl": () => false } };
    const { mechanisms } = verifyDesign(design, { mechanisms: ["quorum-write"], only: ["Q3"] });
    assertEquals(mechanisms, { "quorum-write": "incomplete" });
  });

  it("a rule that throws, returns a promise, or that makes a machine loop, is reported as the design's fault", () => {
    const throwing = { "writer.isAtOrBelowVdl": ({ context }: never) => context["no"]["such"] };
    const looping = { "writer.acknowledgeCommit": assign({}) };
    const waiting = { "writer.isAtOrBelowVdl": () => Promise.resolve(false) };
    for (const fields of [{ guards: throwing }, { guards: waiting }, { actions: looping }]) {
      assertThrows(() => checked(fields), Error, "the machines fail once mine replaces writer.");
    }
  });

  it("the monitor finds the same violation in the trace of a counterexample", async () => {
    for (const design of [earlyAck, threeOfSix]) {
      const { violation } = verifyDesign(design, { mechanisms: ["ordered-commit"] });
      const error = await conforms(violation!.trace, { only: ["D1b"] }).catch((error) => error);
      assertMatch(error.message, /VIOLATED +acked-commit-survives-az-plus-one/);
    }
  });
});

describe("the commands take a design's file", () => {
  for (const name of ["three_of_six", "early_ack"]) {
    it(`the swarm catches ${name} losing a commit, and the saved run replays`, () =>
      inTempFolder(async (folder) => {
        const [design, run] = [`${EXAMPLES}/${name}.ts`, `${folder}/run.json`];
        const found = await runCli("simulate", design, "--swarm", "--only", "D1", "--out", run);
        assertEquals(found.code, 1, found.err);
        assertMatch((await runCli("simulate", "--replay", run)).err, /name that design's file/);
        assertEquals((await runCli("simulate", design, "--only", "D1", "--replay", run)).code, 1);
      }));
  }

  it("the command that `verify --json` gives for a counterexample replays it", () =>
    inTempFolder(async (folder) => {
      const options = ["ordered-commit", "--json", "--out", `${folder}/path.trace`];
      const { out } = await runCli("verify", `${EXAMPLES}/early_ack.ts`, ...options);
      const { replay } = JSON.parse(out).mechanisms[0].violations[0];
      const replayed = await runCli(...replay.slice(replay.indexOf("verify")).split(" "));
      assertEquals(replayed.code, 1, replayed.err);
      assertMatch(replayed.out, /design early-ack[^]+violates acked-commit-survives/);
    }));

  it("`verify` rejects an option or a scope that does not go with a design", async () => {
    const design = `${EXAMPLES}/three_of_six.ts`;
    assertMatch((await runCli("verify", design, "--liveness")).err, /does not go with a design/);
    assertMatch((await runCli("verify", design, "repair")).err, /its own copies and quorums/);
  });
});
