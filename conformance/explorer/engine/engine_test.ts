import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { decodeTrail } from "../../../model/checker/mod.ts";
import { type Finding, recordedClaims } from "../../../spec/trial.ts";
import { mutants, scopes } from "../../../spec/verification.ts";
import { addressOf, evidencePlace, parseAddress, type WalkPlace } from "../address.ts";
import { ExplorerEngine } from "./engine.ts";
import { changesBy } from "./words.ts";

Deno.test("the explorer can replay every example run that supports or refutes a claim about Aurora", () => {
  const engine = new ExplorerEngine();
  for (const result of recordedClaims) {
    for (const [nth, { trail, found }] of result.findings.entries()) {
      if (trail === undefined) continue;
      const place = parseAddress(addressOf(evidencePlace(result, nth))) as WalkPlace;
      assertEquals(place.evidenceOf, { claim: result.id, nth });
      const { steps, lamps } = engine.frame(place.trail);
      assertEquals(steps.length, parseInt(found), trail);
      const [, code] = /violates (\w+)$/.exec(found) ?? [];
      const family = RegExp(`^${code}[a-z]?$`);
      if (code) assert(lamps.some((lamp) => family.test(lamp.code) && lamp.violation), trail);
    }
  }
});

Deno.test("the explorer omits Aurora's cluster diagram for other database models", () => {
  const engine = new ExplorerEngine();
  for (const [system, { kind }] of Object.entries(scopes)) {
    if (!kind.startsWith("neighbour")) continue;
    const { beats } = engine.frame({ system, path: [] });
    assertEquals(beats, undefined, system);
  }
});

Deno.test("the explorer describes a step of the PostgreSQL model by the WAL record that it wrote", () => {
  assertEquals(new ExplorerEngine().frame({ system: "postgres", path: ["T1.changes.x"] }).changes, [
    "record 1 is in the log: T1 changes x, with the whole page",
  ]);
});

Deno.test("the explorer omits Aurora's cluster diagram and writer row for a trace of another database", async () => {
  const text = "trace version=2 clock=order profile=neighbours\ndeclares kinds=crash,page-torn\n" +
    "crash node=server\npage-torn page=x\n";
  const files = [{ name: "torn.trace", data: text }];
  const { stages, lanes } = (await new ExplorerEngine().openTrace({ files })).trace!;
  assertEquals([stages, lanes], [[], ["server", "database"]]);
});

Deno.test("the explorer lists each effect of a model step once, without repeating the step's name", () => {
  const changes = (trail: string) => new ExplorerEngine().frame(decodeTrail(trail)).changes;
  assertEquals(changes("dsql/T2.begins,T2.asks.to.commit"), ["T2 is in state asking"]);
  assertEquals(changes("clone/v1.is.created,v1.is.deleted")[0], "node/a1 is in state free");
  assertEquals(
    changes("hydration/volume.creates,membership.suspects.c1.at.epoch.1")[0],
    "a1, b1, c1, c2, the group and writer are in membership 2",
  );
  assertEquals(changes("reads/volume.creates,reader.opens.a.view"), [
    "reader updates its view",
  ]);
  assertEquals(changesBy([{ kind: "decide", node: "T2", txn: "T2", abort: true }]), ["T2 aborts"]);
});

Deno.test("the explorer names the step of a counterexample that the correct model refuses, and its guard", () => {
  const engine = new ExplorerEngine();
  const refusalOf = (variant: string) => {
    const system = mutants.find(({ name }) => name === variant)!.scope;
    return engine.refusalOf({ system, variant, path: engine.counterexample({ system, variant })! });
  };
  const { path, step, guards } = refusalOf("older-members-not-refused")!;
  assertEquals([path.length, step], [4, "a1 stores LSN 1"]);
  assertEquals(guards.map(({ guard }) => guard), ["`isOfThisMembership` of a1"]);
  assert(guards[0]!.rule);
  assertEquals(refusalOf("ack-of-what-never-came")!.guards, []);
  assertEquals(refusalOf("scl-is-the-highest-lsn"), undefined);
});

Deno.test("the explorer's search rejects a condition that it does not understand, and names the word", () => {
  const engine = new ExplorerEngine();
  const words = {
    "writer.log.lenght >= 2": "lenght",
    "writer.log.lenght != 2": "lenght",
    "writer.vdl = two": "two",
    "writer.vdl != two": "two",
    "writer.pgcl.p9 != 1": "p9",
    "not writer.log.0.lns = 1": "lns",
    "a1.polled > 1": "polled",
  };
  for (const [condition, word] of Object.entries(words)) {
    assertThrows(() => engine.pathWhere({ system: "tiny" }, condition), Error, word);
  }
  assertEquals(engine.pathWhere({ system: "tiny" }, "writer.log.0.lsn = 1")?.length, 2);
});

Deno.test("the explorer's search finds the manual's example, and its own, also for one of several like actors", () => {
  const engine = new ExplorerEngine();
  assertEquals(engine.pathWhere({ system: "small" }, "writer.vdl >= 2")?.length, 15);
  assertEquals(engine.pathWhere({ system: "small" }, "c2.scl >= 1")?.at(-1), "c2.stores.1");
  for (const system of ["small", "postgres", "dsql", "clone"]) {
    assert(engine.pathWhere({ system }, engine.frame({ system, path: [] }).example!), system);
  }
});

Deno.test("the explorer's search names a violated invariant", () => {
  const engine = new ExplorerEngine();
  engine.startSearch({ system: "tiny", variant: "ack-of-what-never-came" });
  while (!engine.advanceSearch().isOver);
  assertMatch(engine.findings()[0]!.text, /^[a-z-]+ \(L9\): /);
});

Deno.test("every counterexample to a claim says what is wrong at its end", () => {
  const isSilent = ({ evidence, argument }: Finding) => evidence === "counterexample" && !argument;
  assertEquals(
    recordedClaims.filter(({ findings }) => findings.some(isSilent)).map(({ id }) => id),
    [],
  );
});

Deno.test("the explorer shows the same frame for a path, whichever path it has shown before", () => {
  const engine = new ExplorerEngine();
  const start = ["volume.creates", "writer.allocates"];
  const { choices } = engine.frame({ system: "tiny", path: start });
  assert(choices.length > 1);
  for (const { move } of choices) {
    const trail = { system: "tiny", path: [...start, move] };
    assertEquals(engine.frame(trail), new ExplorerEngine().frame(trail), move);
  }
});
