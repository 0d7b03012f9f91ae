/**
 * Compares each state-space reduction of the model with a search that does not use the reduction.
 *
 * @module
 */
import { assert, assertEquals, assertGreater } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore } from "../../checker/mod.ts";
import { countOrbits } from "../../checker/testing/plain_search.ts";
import { storageScopes } from "../scopes/scopes.ts";
import { durableRecords } from "../../protocol/segment_state.ts";
import type { Bounds } from "../bounds.ts";
import { storageSystem } from "../system.ts";
import { onlyHearing, withExplicitMessages } from "../testing/explicit_network.ts";
import { type LocalView, Names, reachableSets, whole } from "../testing/reachable.ts";
import { commits, six, three, withoutSymmetry } from "../testing/small_systems.ts";
import { sixWithTails, threeCopies } from "../../protocol/layout.ts";

/**
 * Projects a segment (an actor with a two-character name) to its state and durable records, which
 * do not depend on whether steps are merged. Other actors are kept whole.
 */
const merged: LocalView = (snapshot, actor) => {
  if (actor.length > 2) return whole(snapshot, actor);
  return [snapshot.value, durableRecords(snapshot.context).map(({ lsn }) => lsn)];
};

it("modelling a storage node's write as one step instead of three reaches the same durable states", () => {
  const bounds = { ...three, faults: { azs: 0, copies: 1 } };
  const names = new Names();
  const one = reachableSets(withoutSymmetry("merged", bounds), merged, names);
  const many = reachableSets(
    withoutSymmetry("apart", { ...bounds, steps: "apart" }),
    merged,
    names,
  );
  assert(many.size > one.size, "nothing is told apart");
  assertEquals([...one.states.symmetricDifference(many.states)], []);
  // Every merged step is also a step of the unmerged system. The converse is false, because an
  // unmerged segment may persist two records at once.
  assertEquals([...one.steps.difference(many.steps)], []);
});

describe("symmetry reduction keeps one of all states that differ only in the names of segments and AZs", () => {
  const { volume, ...rest } = { ...six, workload: commits(1) };
  const cases: Record<string, Bounds> = {
    "a mini-transaction of two records": storageScopes["mtr"]!.bounds,
    "three segments": three,
    "three segments, unmerged steps": { ...three, workload: commits(1), steps: "apart" },
    "three segments, one down": { ...three, faults: { azs: 0, copies: 1 } },
    "three segments, garbage collection": { ...three, workload: commits(1), background: true },
    "six segments": { volume, ...rest },
    "full and tail segments": { ...rest, volume: { groups: { "1": sixWithTails } } },
    "two shards": {
      ...rest,
      volume: { groups: { "1": threeCopies, "2": threeCopies } },
      workload: [...commits(1), [{ pg: "2", commits: "T2" }]],
    },
  };
  for (const [name, bounds] of Object.entries(cases)) {
    it(`symmetry reduction finds exactly one state for each class of equivalent states (${name})`, () => {
      const system = storageSystem(name, bounds);
      assertEquals(countOrbits(system), { orbits: explore(system).states, areAlike: true });
    });
  }
});

const crashes = { azs: 0, copies: 1 };
const apart: Bounds = { ...three, steps: "apart" };

/** A system to compare, and the segments that respond. */
interface Case {
  readonly summary: string;
  readonly bounds: Bounds;
  readonly heard: string[];
}

const cases: Case[] = [
  { summary: "merged steps", bounds: three, heard: ["a1", "b1", "c1"] },
  {
    summary: "merged steps, with crashes",
    bounds: { ...three, faults: crashes },
    heard: ["a1", "b1"],
  },
  {
    summary: "merged steps, three records, with crashes",
    bounds: { ...three, workload: commits(3), faults: crashes },
    heard: ["a1"],
  },
  {
    summary: "merged steps, four records",
    bounds: { ...three, workload: commits(4) },
    heard: ["a1"],
  },
  {
    summary: "merged steps, with garbage collection",
    bounds: { ...three, background: true },
    heard: ["a1", "b1"],
  },
  {
    summary: "unmerged steps, one record, collected while a peer lacks it",
    bounds: { ...apart, workload: commits(1), background: true },
    heard: ["a1", "b1", "c1"],
  },
  {
    // The second mini-transaction fits within LAL only after the first is durable.
    summary: "merged steps, a write blocked by the allocation limit",
    bounds: { ...three, lal: 2n, workload: [[{ pg: "1" }, { pg: "1" }], [{ pg: "1" }]] },
    heard: ["a1", "b1", "c1"],
  },
  {
    summary: "merged steps, two groups",
    bounds: {
      ...three,
      volume: { groups: { "1": threeCopies, "2": threeCopies } },
      workload: [[{ pg: "1" }], [{ pg: "2" }], [{ pg: "1" }]],
    },
    heard: ["a1", "b1", "a2"],
  },
  {
    summary: "unmerged steps, one record, with crashes",
    bounds: { ...apart, workload: commits(1), faults: crashes },
    heard: ["a1", "b1", "c1"],
  },
  {
    // A segment may persist and acknowledge record 2 before receiving record 1 from a peer.
    summary: "unmerged steps, two records, with crashes",
    bounds: { ...apart, faults: crashes },
    heard: ["a1", "b1"],
  },
  {
    summary: "unmerged steps, three records, with crashes",
    bounds: { ...apart, workload: commits(3), faults: crashes },
    heard: ["a1"],
  },
  {
    summary: "unmerged steps, with garbage collection",
    bounds: { ...apart, background: true },
    heard: ["a1", "b1"],
  },
  {
    summary: "unmerged steps, commits blocked by the allocation limit",
    bounds: { ...apart, workload: commits(3), lal: 1n },
    heard: ["a1", "b1"],
  },
];

/** Counts the elements of the first set that are not in the second set. */
const beyond = (one: ReadonlySet<string>, other: ReadonlySet<string>) => one.difference(other).size;

/**
 * The two systems represent in-flight messages differently, so the comparison ignores those
 * messages.
 */
const look: LocalView = (
  { value, context: { sentAcks: _, sentRecords: __, ...context } },
) => [value, context];

for (const { summary, bounds, heard } of cases) {
  it(`dropping outdated acknowledgements from the model's network loses no reachable state (${summary})`, () => {
    const system = storageSystem(summary, bounds);
    const names = new Names();
    const merged = reachableSets(onlyHearing(system, heard), look, names);
    const kept = reachableSets(withExplicitMessages(system, heard), look, names);
    assertGreater(kept.size, merged.size, "messages tell nothing apart");
    assertEquals(beyond(merged.states, kept.states), 0, "states that messages do not reach");
    assertEquals(beyond(kept.states, merged.states), 0, "states that only messages reach");
    assertEquals(beyond(merged.steps, kept.steps), 0, "steps that messages do not make");
  });
}
