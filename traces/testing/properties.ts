/**
 * The properties of the parser and the printer. The quick tests check them on a few examples, and
 * `properties_slow_test.ts` on many.
 *
 * @module
 */
import * as fc from "fast-check";
import { assertEquals } from "@std/assert";
import { TraceError } from "../error.ts";
import { fromJson, printJson, toJson } from "../json.ts";
import { parseLine } from "../parse.ts";
import { print } from "../print.ts";
import { ALL_KINDS, anyEvent, damaged, eventOfKind, SEED } from "./generators.ts";

/** Declares the tests of the properties, each with a percentage of its examples. */
export function testProperties(percent: number): void {
  const runs = (all: number) => ({ seed: SEED, numRuns: all * percent / 100 });

  for (const kind of ALL_KINDS) {
    Deno.test(`a random \`${kind}\` trace event is unchanged by printing and parsing, as text and as JSON`, async () => {
      const law = fc.property(eventOfKind(kind), (event) => {
        assertEquals(parseLine(print(event)), event);
        assertEquals(parseLine(print(event, { lsn: "hex" })), event);
        assertEquals(parseLine(printJson(event)), event);
        assertEquals(fromJson(toJson(event)), event);
      });
      await fc.assert(law, runs(20));
    });
  }

  Deno.test("a trace line that is converted to JSON and back keeps its text", async () => {
    const law = fc.property(anyEvent, (event) => {
      const line = print(event);
      assertEquals(print(parseLine(printJson(parseLine(line)!))!), line);
    });
    await fc.assert(law, runs(300));
  });

  Deno.test("on randomly corrupted lines, the trace parser throws only syntax errors with a position, never crashes", async () => {
    const written = anyEvent.chain((event) => fc.constantFrom(print(event), printJson(event)));
    const law = fc.property(written.chain(damaged), (line) => {
      try {
        parseLine(line);
      } catch (error) {
        if (!(error instanceof TraceError)) throw error;
        const [, , caret] = error.message.split("\n");
        return error.column >= 1 && error.column <= line.length + 2 && caret !== undefined;
      }
    });
    await fc.assert(law, runs(3000));
  });
}
