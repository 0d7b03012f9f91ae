import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { mutants, scopes, systemOfScope, traceOfPath, verify } from "../../spec/verification.ts";
import { invariantsFor } from "../../spec/mod.ts";
import { neighbourKindsTable, print, type TraceEvent } from "../../traces/mod.ts";
import { checkTrace } from "./check_trace.ts";
import { assertFileIsCurrent } from "../cli/testing/commands.ts";

/** The moves by which one write of mirrored MySQL passes through every disk and is confirmed. */
const throughTheChain = `ebs1.gets.the.write mirror1.gets.the.write mirror1.is.done ebs1.is.done
  standby.gets.the.write ebs2.gets.the.write mirror2.gets.the.write mirror2.is.done ebs2.is.done
  standby.is.done host.is.done `;

/**
 * The two runs of each design in `traces/neighbours/`: the mutant that violates an invariant, and a
 * path of the correct model that satisfies the same invariant.
 */
const RUNS: Readonly<Record<string, readonly [mutant: string, path: string]>> = {
  postgres: [
    "no-full-page-writes",
    `T1.changes.x T1.commits server.begins.a.flush disk.flushes.the.WAL server.writes.page.x
    server.crashes server.redoes.the.WAL`,
  ],
  postgres_vacuum: [
    "vacuum-ignores-snapshots",
    "T1.commits R1.begins T2.commits vacuum.removes.a.version R1.reads",
  ],
  mysql_mirrored: [
    "mirror-not-waited-for",
    `T1.commits primary.flushes.its.logs ${throughTheChain.repeat(2)}`,
  ],
  mysql_binlog: [
    "binlog-executed-out-of-order",
    `T1.commits T2.commits primary.flushes.its.logs ${
      "ebs1.gets.the.write ebs1.is.done host.is.done ".repeat(2)
    }
    replica.fetches.the.binlog replica.executes.a.commit replica.executes.a.commit`,
  ],
  logical: [
    "slot-restarts-at-what-is-confirmed",
    `T1.changes.x T2.changes.y T2.commits T1.commits ${"publisher.decodes.a.record ".repeat(4)}`,
  ],
  global: [
    "switchover-before-catching-up",
    `us.becomes.the.primary us.commits.T1 us.stops.writing eu.follows.us asia.follows.us
    us.switches.over.to.eu eu.commits.T8 us.follows.eu`,
  ],
  serverless: [
    "tied-reader-below-the-writer",
    "writer.is.created writer.grows writer.shrinks r1.shrinks writer.pauses",
  ],
  keys: [
    "copy-keeps-the-key-of-its-source",
    "cluster.is.made.with.k1 replica.is.made.with.k1 snapshot.is.made.with.k2",
  ],
  dsql: [
    "last-committer-wins",
    `T1.begins T2.begins T1.asks.to.commit T2.asks.to.commit adjudicator.decides.T1
    adjudicator.decides.T2 journal-a.stores T1.hears.of.its.commit`,
  ],
  writers_locks: [
    "lock-granted-twice",
    `T1.asks.for.the.lock T2.asks.for.the.lock T1.gets.the.lock T1.writes journal-a.stores
    T1.hears.of.its.commit T2.gets.the.lock T2.writes`,
  ],
  writers_two_phase: [
    "prepared-shard-aborts-alone",
    `T1.prepares.s1 T1.prepares.s2 s1-log-a.stores s2-log-a.stores s1.is.prepared s2.is.prepared
    s1.votes.for.T1 s2.votes.for.T1 T1.decides decisions-a.stores T1.hears.of.its.commit
    s1.hears.of.T1 s2.hears.of.T1`,
  ],
  writers_order: [
    "own-transactions-first",
    "T1.is.submitted T2.is.submitted journal-a.stores journal-b.stores w2.executes w1.executes",
  ],
};

/** Asserts that a trace file contains these events, and returns the verdicts of all invariants. */
async function checked(name: string, about: string, events: readonly TraceEvent[]) {
  const text = [`# ${about}`, ...events.map((event) => print(event)), ""].join("\n");
  const file = new URL(`../../traces/neighbours/${name}.trace`, import.meta.url);
  await assertFileIsCurrent(file, text, "conformance/check/neighbour_traces_test.ts");
  const { verdict, files: [report] } = await checkTrace(text);
  return {
    verdict,
    of: (code: string) => report!.invariants.find((one) => one.code === code)!.verdict,
  };
}

for (const [name, [mutantName, path]] of Object.entries(RUNS)) {
  const mutant = mutants.find(({ name }) => name === mutantName)!;
  const { scope, caughtBy, summary } = mutant;
  const asked = invariantsFor({ profile: "neighbours" }).filter(({ code }) => code === caughtBy);
  const invariant = `${asked[0]!.id} (${caughtBy})`;

  describe(`traces of the ${name} model violate an invariant only with a mutant`, () => {
    it(`a trace of the correct ${name} model satisfies ${invariant} and violates nothing`, async () => {
      const events = traceOfPath(systemOfScope(scope), path.trim().split(/\s+/));
      const { verdict, of } = await checked(`${name}_holds`, scopes[scope]!.summary, events);
      assertEquals([verdict, of(caughtBy)], ["holds", "holds"]);
    });

    it(`a trace of the ${name} model with the mutant ${mutantName} violates ${invariant}`, async () => {
      const { counterexample } = verify(scope, { mutant, invariants: asked });
      const { of } = await checked(
        `${name}_breaks`,
        `Breaks ${caughtBy}. ${summary}`,
        counterexample!,
      );
      assertEquals(of(caughtBy), "violated");
    });
  });
}

it("docs/reference/events.md lists every kind of event of the neighbours", async () => {
  const page = await Deno.readTextFile(new URL("../../docs/reference/events.md", import.meta.url));
  const withoutPadding = (text: string) => text.replace(/[ -]+/g, "").trim();
  assertStringIncludes(withoutPadding(page), withoutPadding(neighbourKindsTable()));
});
