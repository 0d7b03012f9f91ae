import * as fc from "fast-check";
import { assert, assertEquals } from "@std/assert";
import { extractExamples } from "ohm-js/extras";
import source from "./trace.ohm" with { type: "text" };
import recipe from "./trace.ohm.recipe" with { type: "text" };
import shipped from "./etcd/three_members.trace" with { type: "text" };
import { allFieldsOf, type TraceEvent } from "./events.ts";
import { grammar, parseShape } from "./grammar.ts";
import { parse, parseLine } from "./parse.ts";
import { print } from "./print.ts";
import { ShapeCache } from "./shape.ts";
import { OUT_OF_DATE, recipeText } from "./testing/generate.ts";
import { anyEvent, damaged, eventOfKind, SEED } from "./testing/generators.ts";

// Tests that Ohm parses the first line of each shape, and that the derived matchers agree with Ohm.

Deno.test("the precompiled trace grammar (trace.ohm.recipe) is up to date with trace.ohm", () => {
  assertEquals(recipe, recipeText(), OUT_OF_DATE);
});

for (const { grammar: name, rule, example, shouldMatch } of extractExamples(source)) {
  const verb = shouldMatch ? "accepts" : "rejects";
  Deno.test(`the rule ${rule} of the ${name} grammar ${verb} ${JSON.stringify(example)}`, () => {
    assertEquals(grammar().match(example, rule).succeeded(), shouldMatch);
  });
}

/** The lines that Ohm is asked to parse while `run` runs. */
function linesParsedByOhm(run: () => void): string[] {
  const lines: string[] = [];
  const ohm = grammar();
  const { match } = ohm;
  ohm.match = (input, rule) => {
    if (rule === "line") lines.push(input);
    return match.call(ohm, input, rule);
  };
  try {
    run();
  } finally {
    ohm.match = match;
  }
  return lines;
}

Deno.test("the trace parser runs its slow, full grammar only once for lines that differ only in their values", () => {
  // The extra field gives the lines shapes that no other test has put into the cache.
  const fresh = shipped.replace(/^[a-z-]+/gm, "$& x-fresh=1");
  let events: TraceEvent[] = [];
  const parsed = linesParsedByOhm(() => {
    events = parse(fresh);
  });
  const kinds = new Set(parsed.map((line) => line.split(" ")[0]));
  for (const { kind } of events) assert(kinds.has(kind), `no ${kind} line reached Ohm`);
  assert(parsed.length < events.length / 5, `Ohm parsed ${parsed.length} of ${events.length}`);
  assertEquals(linesParsedByOhm(() => parse(fresh)), []);
});

/** The result of `read`, or "rejected" if it throws an error that is not a bug. */
function outcome(read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    if (error instanceof Error && "misread" in error) return "rejected";
    throw error;
  }
}

function readWithOhm(line: string): TraceEvent | undefined {
  const { build, tokens } = parseShape(line);
  return build(tokens);
}

Deno.test("the trace parser's fast path and the full grammar agree on a recorded etcd trace", () => {
  for (const line of shipped.split("\n")) assertEquals(parseLine(line), readWithOhm(line));
});

/**
 * Whether the matcher derived from line `first` matches `other`. If so, asserts that Ohm agrees.
 */
function matchesAndAgrees(first: string, other: string): boolean {
  const { matcher, build } = parseShape(first);
  const tokens = matcher?.exec(other);
  if (!tokens) return false;
  assertEquals(outcome(() => build(tokens)), outcome(() => readWithOhm(other)));
  return true;
}

Deno.test("the trace parser's fast path agrees with the full grammar when a line's numbers and names change", async () => {
  const pairs = anyEvent.chain((event) => fc.tuple(fc.constant(event), eventOfKind(event.kind)));
  const law = fc.property(pairs, fc.boolean(), ([event, donor], isHex) => {
    const other: Record<string, unknown> = { ...event };
    for (const { name, type } of allFieldsOf(event.kind)) {
      const isToken = ["lsn", "number", "micros", "name", "text"].includes(type);
      if (isToken && name in event && name in donor) other[name] = donor[name as "kind"];
    }
    const line = print(other as unknown as TraceEvent, { lsn: isHex ? "hex" : "decimal" });
    assert(matchesAndAgrees(print(event), `\t${line} # a note`));
  });
  await fc.assert(law, { seed: SEED, numRuns: 500 });
});

Deno.test("the trace parser's fast path agrees with the full grammar on corrupted lines", async () => {
  const counts = { matched: 0, unmatched: 0 };
  const pairs = anyEvent.map((event) => print(event))
    .chain((line) => fc.tuple(fc.constant(line), damaged(line)));
  const law = fc.property(pairs, ([line, other]) => {
    counts[matchesAndAgrees(line, other) ? "matched" : "unmatched"]++;
  });
  await fc.assert(law, { seed: SEED, numRuns: 2500 });
  assert(counts.matched > 200 && counts.unmatched > 1000, JSON.stringify(counts));
});

Deno.test("the trace parser's fast path reports an oversized LSN at the right column", () => {
  const cache = new ShapeCache(parseShape);
  cache.read("scl seg=a lsn=1");
  let column;
  try {
    cache.read(`scl seg=longer lsn=${2n ** 64n}`);
  } catch (error) {
    ({ column } = (error as { misread: { column: number } }).misread);
  }
  assertEquals(column, 20);
});

Deno.test("the fields of a trace line are parsed in any order, and printed in a fixed order", async () => {
  const shuffled = anyEvent.chain((event) => {
    const [kind, ...fields] = print(event).match(/(?:[^ "]|"(?:[^"\\]|\\.)*")+/g)!;
    const order = fc.shuffledSubarray(fields, { minLength: fields.length });
    return fc.tuple(fc.constant(event), order.map((fields) => [kind, ...fields].join(" ")));
  });
  const law = fc.property(shuffled, ([event, line]) => assertEquals(parseLine(line), event));
  await fc.assert(law, { seed: SEED, numRuns: 300 });
  assertEquals(print(parseLine("scl x-a=1 t=5 lsn=1 seg=a")!), "scl seg=a lsn=1 t=5 x-a=1");
});

Deno.test("the trace parser reads a line that lists 2,000 nodes", () => {
  const nodes = Array.from({ length: 2000 }, (_, i) => `n${i}`);
  assertEquals(parseLine(`partition nodes=${nodes}`), { kind: "partition", nodes });
});
