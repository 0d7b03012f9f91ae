import * as fc from "fast-check";
import { assertEquals, assertStrictEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { MemoizedRule, ReadSets, type ReadVariable } from "./memoized_rule.ts";
import { ModelError } from "./model_error.ts";

/** A function of a state vector in which each value read selects the next variable to read. */
type Tree = { variable: number; branches: Tree[] } | { answer: number };

const tree: fc.Arbitrary<Tree> = fc.letrec<{ tree: Tree }>((tie) => ({
  tree: fc.oneof(
    { maxDepth: 5 },
    fc.record({ answer: fc.nat(9) }),
    fc.record({
      variable: fc.nat(3),
      branches: fc.array(tie("tree"), { minLength: 3, maxLength: 3 }),
    }),
  ),
})).tree;

function decide(tree: Tree, read: ReadVariable): number {
  return "answer" in tree ? tree.answer : decide(tree.branches[read(tree.variable)]!, read);
}

describe("memoizing a function of the model's state saves calls without changing its results", () => {
  it("a memoized function of the state returns the same results as the original function", async () => {
    const vectors = fc.array(fc.array(fc.nat(2), { minLength: 4, maxLength: 4 }), {
      maxLength: 60,
    });
    await fc.assert(
      fc.property(tree, vectors, (tree, vectors) => {
        const rule = new MemoizedRule((read) => decide(tree, read));
        for (const vector of vectors) {
          const expected = decide(tree, (variable) => vector[variable]!);
          assertEquals(rule.ask(Int32Array.from(vector)), expected);
        }
      }),
      { seed: 20264, numRuns: 300 },
    );
  });

  it("a memoized function runs once for all states that agree on the variables it reads", () => {
    let asked = 0;
    const rule = new MemoizedRule((read) => {
      asked++;
      return read(0) === 1 ? { second: read(2) } : undefined;
    });
    const ask = (...vector: number[]) => rule.ask(Int32Array.from(vector));
    assertEquals([ask(0, 5, 5), ask(0, 6, 7)], [undefined, undefined]);
    assertStrictEquals(ask(1, 0, 8), ask(1, 1, 8));
    assertEquals([ask(1, 1, 9), asked], [{ second: 9 }, 3]);
  });

  it("memoization rejects a function whose reads depend on anything but the state", () => {
    const cases: readonly ((read: ReadVariable) => number)[] = [
      (read) => read(1),
      () => 0,
      (read) => read(1) + read(0),
    ];
    for (const second of cases) {
      let compute = (read: ReadVariable) => read(0);
      const rule = new MemoizedRule((read) => compute(read));
      rule.ask(Int32Array.of(1, 1));
      compute = second;
      assertThrows(() => rule.ask(Int32Array.of(2, 2)), ModelError, "no input but that state");
    }
  });
});

it("a memoized function sees its input as changed only if the part that it read differs or throws", () => {
  const parity = { of: (value: number) => value % 2 };
  const third = { of: (value: number) => value % 3 };
  const fails = {
    of(): number {
      throw new Error("there is no such part");
    },
  };

  const sets = new ReadSets();
  const numbers = () => [undefined, parity, third].map((part) => sets.number(3, part));
  assertEquals([numbers(), numbers(), sets.number(2, parity)], [[0, 1, 2], [0, 1, 2], 3]);
  assertEquals(sets.changed(3, 1, 3), [0, 2]);
  assertEquals(sets.changed(3, 1, 7), [0]);
  assertEquals(sets.changed(1, 1, 7), []);
  assertEquals(sets.number(3, fails), 4);
  assertEquals(sets.changed(3, 1, 7), [0, 4]);
});
