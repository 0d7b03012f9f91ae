import * as fc from "fast-check";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import {
  explore,
  type GlobalState,
  keyOf,
  ModelError,
  randomWalk,
  replay,
  stateProperties,
  walkPath,
} from "../checker/mod.ts";
import { layoutOf, sixCopies, sixWithTails } from "../protocol/layout.ts";
import { storageScopes } from "./scopes/scopes.ts";
import { commits, six, three, withoutSymmetry } from "./testing/small_systems.ts";
import type { Bounds } from "./bounds.ts";
import { faultsIn } from "./fault_moves.ts";
import { segmentIn } from "./network.ts";
import { segmentSymmetries } from "./symmetry.ts";
import { storageSystem, unsupportedBounds, unsupportedCombinations } from "./system.ts";

/** Permutations of the segments 0 to 5, two in each AZ: exchanges in an AZ, and of whole AZs. */
const exchanges: number[][] = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]]
  .flatMap((azs) =>
    [0, 1, 2, 3, 4, 5, 6, 7].map((flips) =>
      [0, 1, 2, 3, 4, 5].map((copy) => {
        const az = copy >> 1;
        return 2 * azs[az]! + (copy & 1 ^ flips >> az & 1);
      })
    )
  );

/** Counts the colourings of the segments up to permutation, by Burnside's lemma. */
function colourings(colours: number, permutations: readonly (readonly number[])[]): number {
  const fixed = permutations.map((permutation) => {
    const seen = new Set<number>();
    const cycles = permutation.filter((_, start) => {
      const isNew = !seen.has(start);
      for (let at = start; !seen.has(at); at = permutation[at]!) seen.add(at);
      return isNew;
    });
    return colours ** cycles.length;
  });
  return fixed.reduce((sum, count) => sum + count) / permutations.length;
}

describe("the storage model has exactly the state counts that were derived by hand", () => {
  // The volume is absent, then created. Each record is then absent, stored or acknowledged on each
  // segment: 3 cases per segment before record 2 is allocated, and 9 afterwards.
  it("the storage model has 758 states with three segments, two records and no faults", () => {
    assertEquals(explore(withoutSymmetry("three", three)).states, 1 + 1 + 3 ** 3 + 9 ** 3);
  });

  it("the storage model has 29 states with three segments and one record", () => {
    const bounds = { ...three, workload: commits(1) };
    assertEquals(explore(withoutSymmetry("three", bounds)).states, 1 + 1 + 3 ** 3);
  });

  // Record 2 is allocated once two or three segments are known to have record 1: 3 * 2 + 1 of the
  // 27 cases. Record 2 is then absent, stored or acknowledged on each segment.
  it("the storage model has 218 states when only one of two records may be in flight at a time", () => {
    const { states } = explore(withoutSymmetry("three", { ...three, lal: 1n }));
    assertEquals(states, 1 + 1 + 3 ** 3 + 7 * 3 ** 3);
  });

  it("symmetry reduction of six segments gives the state count that Burnside's lemma predicts", () => {
    assertEquals(exchanges.length, 48);
    const { states, symmetry } = explore(storageSystem("six", six));
    assertEquals(symmetry, 48);
    assertEquals(states, 2 + colourings(3, exchanges) + colourings(9, exchanges));
  });
});

it("the model checker's symmetry reduction never treats a full segment and a tail segment as interchangeable", () => {
  const bounds: Bounds = {
    ...six,
    volume: { groups: { "1": sixWithTails } },
    workload: commits(1),
  };
  const alike = exchanges.filter((to) => to.every((copy, from) => (copy & 1) === (from & 1)));
  const { states, symmetry } = explore(storageSystem("full and tail", bounds));
  assertEquals([states, symmetry], [2 + colourings(3, alike), alike.length]);
  assertEquals(explore(withoutSymmetry("full and tail", bounds)).states, 2 + 3 ** 6);
});

it("in every model state, exactly the crashed segments and those of a lost AZ are down, at most three of six", () => {
  const bounds: Bounds = { ...six, workload: commits(1), faults: { azs: 1, copies: 1 } };
  const members = Object.entries(layoutOf(sixCopies, 0).members);

  const isDown = (state: Parameters<typeof segmentIn>[0], segment: string) =>
    state.local(segment).matches("crashed");
  const { violation, witnesses, complete } = explore(storageSystem("outages", bounds), {
    properties: stateProperties({
      "a copy is down if its AZ is lost, or if it crashed": (state) => {
        const { azs, copies } = faultsIn(state);
        return members.every(([segment, { az }]) =>
          isDown(state, segment) === Boolean(azs[az] || copies[segment])
        );
      },
      "three copies are up": (state) =>
        members.filter(([segment]) => !isDown(state, segment)).length >= 3,
    }, {
      "AZ+1": (state) => members.filter(([segment]) => isDown(state, segment)).length === 3,
      "an AZ without a copy that was down before": (state) => {
        const { azs, copies } = faultsIn(state);
        return members.some(([segment, { az }]) => azs[az] && copies[segment]);
      },
    }),
  });
  assertEquals([violation, complete], [undefined, true]);
  assertEquals(Object.values(witnesses).map((path) => path?.length), [2, 2]);
});

it("a tail segment backs up its log, but never builds pages or garbage-collects", () => {
  const bounds: Bounds = { ...six, volume: { groups: { "1": sixWithTails } }, background: true };
  const inBackground = (copy: string) =>
    storageSystem("full and tail", bounds).moves.flatMap(({ label }) =>
      "segment" in label && label.segment === copy &&
        ["coalesce", "stage", "collect"].includes(label.action)
        ? label.action
        : []
    );
  assertEquals(inBackground("a1"), ["coalesce", "stage", "collect"]);
  assertEquals(inBackground("a2"), ["stage"]);
});

it("exploring the storage model twice gives the same result", () => {
  const run = () => explore(storageSystem("three", { ...three, faults: { azs: 0, copies: 1 } }));
  assertEquals(run(), run());
});

const boundsOf = (scope: string): Bounds => storageScopes[scope]!.bounds;
const { recovery: _, ...unrecovered } = boundsOf("failover");
const { cluster: _cluster, ...alone } = boundsOf("failover-narrow");
const alive = boundsOf("failover");
const warm = boundsOf("failover-narrow");
const reads = boundsOf("reads-takeover");
const twoGroups = boundsOf("two-groups").volume;

/** An example of each unsupported combination, derived from a supported scope. */
const examples: Readonly<Record<string, Bounds>> = {
  "a cluster, and no recovery": unrecovered,
  "replicas and a recovery, and no cluster": alone,
  "replicas that are not instances of their cluster": {
    ...warm,
    replicas: { ...warm.replicas!, count: 2 },
  },
  "replicas that crash in a cluster": { ...warm, replicas: { ...warm.replicas!, crash: true } },
  "replicas in a cluster that loses readers": {
    ...warm,
    cluster: { ...warm.cluster!, readersLost: 1 },
  },
  "replicas in a cluster, and several recoveries": {
    ...warm,
    recovery: { ...warm.recovery!, attempts: 2 },
  },
  "a live writer and possibly no reader left to take over": {
    ...alive,
    cluster: { ...alive.cluster!, readersLost: 2 },
  },
  "reads in a cluster": { ...alive, reads: reads.reads! },
  "reads, and several recoveries": { ...reads, recovery: { ...reads.recovery!, attempts: 2 } },
  "members that change in a cluster": { ...alive, membership: boundsOf("repair").membership! },
  "members that change in a volume of several groups": {
    ...boundsOf("repair"),
    volume: twoGroups,
  },
  "cold logs beside pages, changes of members, undo or unmerged steps": {
    ...boundsOf("reads"),
    hasColdLog: true,
  },
  "newcomers that crash": { ...boundsOf("repair"), faults: { azs: 0, copies: 1 } },
};

describe("the storage model rejects unsupported bounds and accepts supported ones", () => {
  for (const [name, { why }] of Object.entries(unsupportedBounds)) {
    it(`the storage model rejects as unsupported a scope with ${name}`, () => {
      const bounds = examples[name]!;
      const message = `System "both" has ${name}, which is not modelled: ${why}`;
      assertThrows(() => storageSystem("both", bounds), ModelError, message);
      assertEquals(unsupportedCombinations(bounds), [name], "it is rejected for one reason");
    });
  }

  it("each rule that rejects bounds of the storage model has an example in the tests", () => {
    assertEquals(Object.keys(unsupportedBounds), Object.keys(examples));
  });

  it("the storage model accepts a scope with crashes and membership changes if no segment is replaced", () => {
    const { membership } = boundsOf("repair");
    const faults = { azs: 0, copies: 1 };
    const staying = { ...membership!, replacements: [] };
    const bounds = { ...boundsOf("repair"), membership: staying, faults };
    assertEquals(unsupportedCombinations(bounds), []);
  });

  it("the storage model accepts the bounds of each scope", () => {
    for (const [name, { bounds }] of Object.entries(storageScopes)) {
      assert(storageSystem(name, bounds).moves.length > 0);
    }
  });

  it("the storage model accepts a scope that loses readers only if failover can still finish", () => {
    const losing = (readersLost: number, recovery: Partial<Bounds["recovery"]>): Bounds => ({
      ...alive,
      cluster: { ...alive.cluster!, readersLost },
      recovery: { ...alive.recovery!, ...recovery },
    });
    assertEquals(unsupportedCombinations(losing(1, {})), []);
    assertEquals(unsupportedCombinations(losing(0, { attempts: 2 })), []);
    assertEquals(unsupportedCombinations(losing(1, { attempts: 2 })).length, 1);
    assertEquals(unsupportedCombinations(losing(2, { writer: "dead" })), []);
  });
});

describe("the storage model treats segments and AZs as interchangeable only if they are laid out alike", () => {
  const names = (away: readonly string[]) =>
    segmentSymmetries({ ...six, silent: away })
      .map((renaming) => Object.keys(renaming).sort().join(" "));

  it("the model checker treats segments in one AZ as interchangeable, and also AZs with equally many segments", () => {
    assertEquals(names([]), ["a1 a2", "b1 b2", "c1 c2", "A B a1 a2 b1 b2", "B C b1 b2 c1 c2"]);
  });

  it("the model checker does not treat an AZ with a missing segment as interchangeable with the other AZs", () => {
    assertEquals(names(["c1"]), ["a1 a2", "b1 b2", "A B a1 a2 b1 b2"]);
  });
});

describe("the XState library and the model checker reach the same states on random runs of the storage model", () => {
  const choices = fc.array(fc.nat(1000), { maxLength: 40 });
  for (const scope of Object.keys(storageScopes)) {
    it(`the XState library and the model checker reach the same states on random runs of the scope "${scope}"`, async () => {
      const system = storageSystem(scope, storageScopes[scope]!.bounds);
      const print = (state: GlobalState) =>
        Object.keys(system.actors).map((actor) => {
          const { value, context } = state.local(actor);
          return keyOf([actor, value, context]);
        });
      await fc.assert(
        fc.property(choices, (choices) => {
          const path = randomWalk(system, choices).map(({ move }) => move.name);
          const { start, transitions, impossible } = replay(system, path);
          const walked = walkPath(system, path);
          assertEquals(impossible, undefined);
          assertEquals(
            transitions.map(({ move, before, after }) => [move, print(before), print(after)]),
            walked.map(({ move, before, after }) => [move, print(before), print(after)]),
          );
          assertEquals(print(start), print(transitions[0]?.before ?? start));
        }),
        { seed: 20270, numRuns: 3 },
      );
    });
  }
});

Deno.test("a new segment takes its baseline only from full segments, never from tails", () => {
  const membership = {
    ...boundsOf("tail-replaced").membership!,
    replacements: [{ suspect: "c1", newcomer: "c3" }],
  };
  const { moves } = storageSystem("tails", {
    ...boundsOf("full-tail"),
    background: "merged",
    membership,
  });
  const sources = moves.flatMap(({ label }) => label.action === "hydrate" ? [label.from] : []);
  assertEquals(new Set(sources), new Set(["a1", "b1", "c1", "c3"]));
});
