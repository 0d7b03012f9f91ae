import * as fc from "fast-check";
import { assert, assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, createMachine } from "xstate";
import { neighbourSwaps, numberedNames, rotation } from "../examples/building_blocks.ts";
import { ModelError } from "../system/model_error.ts";
import { compressionOf } from "../system/state_compression.ts";
import type { Message, Renaming, System } from "../system/system.ts";
import { renameValue } from "../testing/plain_search.ts";
import { TransitionSystem } from "../system/transition_system.ts";
import { CanonicalStates } from "./canonical_state.ts";
import { sample } from "../testing/sample_size.ts";

/** An actor whose context can be set to any value by an event. */
const talker = () =>
  createMachine({
    context: { says: "nothing" },
    on: { say: { actions: assign(({ event }) => ({ says: event["what"] })) } },
  });

/** A system with an interchangeable `talker` for each name, and one other actor, the witness. */
function talking(symmetric: readonly string[], symmetry: readonly Renaming[]): System {
  const one = talker();
  return {
    name: "talk",
    actors: { ...Object.fromEntries(symmetric.map((name) => [name, one])), witness: talker() },
    moves: [],
    symmetry,
  };
}

interface Said {
  /** The value held by each symmetric actor. */
  readonly symmetric: readonly unknown[];
  /** The value held by the witness. */
  readonly witness: unknown;
  readonly sent: readonly Message[];
}

/** Builds state vectors of a system of talkers, and finds their canonical forms. */
class Talk {
  readonly model: TransitionSystem;
  readonly #symmetric: readonly string[];
  readonly #rest;
  readonly #others;
  readonly #symmetry: CanonicalStates;

  constructor(system: System) {
    this.model = new TransitionSystem(system);
    this.#symmetric = this.model.actors.slice(0, -1);
    this.#others = compressionOf(this.#symmetric.map((_, variable) => variable));
    this.#rest = compressionOf([this.#symmetric.length, this.#symmetric.length + 1], 0);
    this.#symmetry = new CanonicalStates(this.model, this.#rest, this.#others);
  }

  get order(): number {
    return this.#symmetry.order;
  }

  text(said: Said): string {
    return this.#textOf(this.#vector(said));
  }

  /** The canonical form of a state, as text. */
  least(said: Said): string {
    const vector = this.#vector(said);
    const rest = this.#rest.intern(vector);
    const others = this.#others.intern(vector);
    this.#rest.read(this.#symmetry.canonicalRest(rest), vector);
    this.#others.read(this.#symmetry.canonicalSymmetric(rest, others), vector);
    return this.#textOf(vector);
  }

  #vector({ symmetric, witness, sent }: Said): Int32Array {
    const { machines, messageSets } = this.model;
    const states = [...symmetric, witness].map((what, variable) => {
      const machine = machines[variable]!;
      return machine.next(machine.initial, machine.eventId({ type: "say", what }));
    });
    return Int32Array.from([
      ...states,
      messageSets.withAll(0, sent.map((each) => messageSets.id(each))),
    ]);
  }

  #textOf(vector: Int32Array): string {
    const { machines, messageSets } = this.model;
    return [...vector].map((id, variable) => (machines[variable] ?? messageSets).keyOf(id)).join(
      "\n",
    );
  }
}

/** Applies a renaming to a state of the talkers. */
function renamedTalk(said: Said, symmetric: readonly string[], renaming: Renaming): Said {
  const sayers = symmetric.map((name) => renaming[name] ?? name);
  const { witness, sent } = renameValue(said, renaming) as Said;
  return {
    symmetric: symmetric.map((name) => renameValue(said.symmetric[sayers.indexOf(name)], renaming)),
    witness,
    sent,
  };
}

const six = numberedNames("n", 6);
const copies = ["a1", "a2", "b1", "b2", "c1", "c2"];

/** Groups of renamings, each with the actors that it renames. */
const groups: Readonly<Record<string, readonly [readonly string[], readonly Renaming[]]>> = {
  "all permutations of six actors": [six, neighbourSwaps(six)],
  "permutations of two triples": [six, [
    ...neighbourSwaps(six.slice(0, 3)),
    ...neighbourSwaps(six.slice(3)),
  ]],
  "rotations of a ring": [six, rotation(six)],
  "rotations and reflections": [six, [
    ...rotation(six),
    exchange(["n1", "n6"], ["n2", "n5"], ["n3", "n4"]),
  ]],
  "permutations of three pairs": [copies, [
    exchange(["a1", "b1"], ["a2", "b2"]),
    exchange(["b1", "c1"], ["b2", "c2"]),
  ]],
  "swaps within and between AZs": [copies, [
    ...["a", "b", "c"].map((az) => exchange([`${az}1`, `${az}2`])),
    exchange(["a", "b"], ["a1", "b1"], ["a2", "b2"]),
    exchange(["b", "c"], ["b1", "c1"], ["b2", "c2"]),
  ]],
  "even permutations of five": [six, [3, 4, 5].map((n) => rotation(["n1", "n2", `n${n}`])[0]!)],
  "two simultaneous swaps": [six, [exchange(["n1", "n2"], ["n3", "n4"])]],
};

/** The renaming that swaps each of the given pairs. */
function exchange(...pairs: readonly (readonly [string, string])[]): Renaming {
  return Object.fromEntries(pairs.flatMap(([one, other]) => [[one, other], [other, one]]));
}

/** A naive enumeration of the renamings that `generators` generate. */
function allRenamings(all: readonly string[], generators: readonly Renaming[]): Renaming[] {
  const found = new Map([[all.join(), all]]);
  for (const order of found.values()) {
    for (const generator of generators) {
      const next = order.map((name) => generator[name] ?? name);
      if (!found.has(next.join())) found.set(next.join(), next);
    }
  }
  return [...found.values()].map((order) =>
    Object.fromEntries(all.map((name, i) => [name, order[i]!]))
  );
}

/** Generates values that mention the given names, often several at once. */
function sayings(all: readonly string[]): fc.Arbitrary<unknown> {
  const name = fc.constantFrom(...all);
  return fc.oneof(
    { weight: 3, arbitrary: fc.constantFrom("nothing", 1n, { much: ["of", { nobody: true }] }) },
    name,
    fc.uniqueArray(name, { maxLength: 3 }),
    fc.record({ from: name, to: name }),
    fc.dictionary(name, fc.oneof(name, fc.nat(1)), { maxKeys: 3 }),
    fc.array(fc.tuple(name, name), { maxLength: 4 }).map((pairs) => ({ pairs })),
  );
}

function talks(symmetric: readonly string[], all: readonly string[]): fc.Arbitrary<Said> {
  const saying = sayings(all);
  const message = fc.record({
    to: fc.constantFrom("witness", ...symmetric),
    event: fc.record({ type: fc.constant("say"), what: saying }),
  });
  const count = symmetric.length;
  const same = (what: unknown) => symmetric.map(() => what);
  return fc.record({
    // Actors often hold equal values, so that many renamings tie.
    symmetric: fc.oneof(
      fc.array(saying, { minLength: count, maxLength: count }),
      fc.array(fc.boolean(), { minLength: count, maxLength: count }),
      saying.map(same),
    ),
    witness: saying,
    sent: fc.array(message, { maxLength: 2 }),
  });
}

describe("the model checker maps states that differ only in node names to one canonical state", () => {
  for (const [title, [symmetric, symmetry]] of Object.entries(groups)) {
    const all = [...new Set([...symmetric, ...symmetry.flatMap(Object.keys)])];
    const renamings = allRenamings(all, symmetry);
    it(`states that differ only in node names map to one canonical state, under ${title}`, async () => {
      const talk = new Talk(talking(symmetric, symmetry));
      assertEquals(talk.order, renamings.length);
      await fc.assert(
        fc.property(talks(symmetric, all), fc.nat(), (said, n) => {
          const least = talk.least(said);
          // A fresh instance, with empty caches, finds the same canonical state.
          const fresh = new Talk(talking(symmetric, symmetry));
          const other = renamedTalk(said, symmetric, renamings[n % renamings.length]!);
          assertEquals(fresh.least(other), least);
          const isLeast = (renaming: Renaming) =>
            talk.text(renamedTalk(said, symmetric, renaming)) === least;
          if (n % sample(3, 10) === 0) assert(renamings.some(isLeast));
        }),
        { seed: 6174, numRuns: sample(6, 60) },
      );
    });
  }

  it("the model checker rejects interchangeable nodes that can be permuted in more than 10,000 ways", () => {
    const all = numberedNames("n", 8);
    assertThrows(() => new Talk(talking(all, neighbourSwaps(all))), ModelError, "fewer actors");
  });
});
