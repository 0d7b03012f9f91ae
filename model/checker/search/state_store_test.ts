import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import * as fc from "fast-check";
import { compressionOf, PairTable } from "../system/state_compression.ts";
import { ParentLinks } from "./state_store.ts";
import { sample } from "../testing/sample_size.ts";

const number = fc.oneof(fc.nat(30), fc.nat(2 ** 30));

describe("the model checker's hash table gives each pair of numbers one stable id", () => {
  it("the model checker's hash table assigns the same ids to pairs of numbers as a plain `Map`", async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(number, number), { maxLength: 3000, size: "max" }), (given) => {
        const pairs = new PairTable();
        const plain = new Map<string, number>();
        for (const [left, right] of given) {
          const known = plain.get(`${left} ${right}`);
          assertEquals(pairs.find(left, right), known ?? -1);
          assertEquals(pairs.intern(left, right), known ?? plain.size);
          plain.set(`${left} ${right}`, known ?? plain.size);
        }
      }),
      { seed: 20260521, numRuns: sample(3, 20) },
    );
  });

  it("the model checker's hash table holds millions of number pairs in at most 17 bytes each", () => {
    const pairs = new PairTable();
    const right = (left: number) => (left * 7919) % 65537;
    let most = 0;
    for (let left = 0; left < sample(50_000, 3_200_000); left++) {
      pairs.intern(left, right(left));
      if (left > 2_500_000) most = Math.max(most, pairs.bytes / pairs.size);
    }
    assert(sample(0, 8 + 4 / 0.75) <= most && most <= 17, `${most} bytes`);
    for (let left = 0; left < pairs.size; left += 997) {
      assertEquals([pairs.left(left), pairs.right(left)], [left, right(left)]);
      assertEquals([pairs.find(left, right(left)), pairs.find(left, 65538)], [left, -1]);
    }
  });
});

it("a state that the model checker compresses gets one id and decodes exactly, however it was reached", async () => {
  const changes = fc.array(fc.tuple(fc.nat(4), fc.constantFrom(0, 1, 3, 4, 63, 64, 2 ** 20)), {
    maxLength: 200,
    size: "max",
  });
  await fc.assert(
    fc.property(changes, fc.constantFrom(0, 2, undefined), (changes, bits) => {
      const compression = compressionOf([3, 0, 4, 1, 2], bits);
      const vector = new Int32Array(5);
      const read = new Int32Array(5);
      let id = compression.intern(vector);
      for (const [variable, value] of changes) {
        vector[variable] = value;
        id = compression.with(id, variable, value);
        compression.read(id, read);
        assertEquals([read, compression.intern(vector)], [vector, id]);
      }
    }),
    { seed: 20260521, numRuns: sample(10, 30) },
  );
});

it("the model checker's state store returns the right predecessor of a state, even among many siblings", async () => {
  const families = fc.array(fc.tuple(fc.nat(3), fc.oneof(fc.nat(4), fc.nat(900))), {
    maxLength: 100,
    size: "max",
  });
  await fc.assert(
    fc.property(families, (told) => {
      const parents = new ParentLinks();
      const plain = [-1];
      let parent = 0;
      for (const [skipped, children] of told) {
        parent += skipped;
        for (let child = 0; child < children; child++) {
          parents.add(parent);
          plain.push(parent);
        }
        parent++;
      }
      assertEquals(plain.map((_, at) => parents.of(at)), plain);
    }),
    { seed: 20260521, numRuns: sample(5, 50) },
  );
});
