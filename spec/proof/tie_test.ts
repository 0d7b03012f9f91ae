import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { mutantNamed } from "../mutants/catalogue.ts";
import { searchInvariantsAndRules, searchProofRules } from "../testing/searches.ts";
import { COVERED } from "./tie.ts";

it("every step of a small scope with a recovery obeys the rules that the safety proof assumes", () => {
  const { violation, checks, transitions } = searchProofRules("recovery-mid-mtr");
  assertEquals([violation, checks["start"], checks[COVERED]], [undefined, 1, transitions]);
});

it("a writer that acks commits before they are durable is reported as breaking the proof's rules", () => {
  const { property, why, path } = searchProofRules("tiny", mutantNamed("fire-and-forget"))
    .violation!;
  assertEquals([property, path], ["ack-at-or-below-vdl", ["volume.creates", "writer.allocates"]]);
  assertEquals(why, 'writer takes "allocate": false for e = 1, x = 1');
});

Deno.test("a search for both invariants and the proof's rules reports a broken rule by its name", () => {
  const mutant = mutantNamed("fire-and-forget");
  assertEquals(
    searchInvariantsAndRules("tiny", mutant).violation?.property,
    searchProofRules("tiny", mutant).violation!.property,
  );
});
