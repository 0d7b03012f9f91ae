import * as fc from "fast-check";
import readme from "./README.md" with { type: "text" };
import file from "./trace.schema.json" with { type: "text" };
import { assert, assertEquals, assertThrows } from "@std/assert";
import { TraceError } from "./error.ts";
import { KINDS } from "./events.ts";
import { printJson } from "./json.ts";
import { NEIGHBOUR_EVENTS } from "./neighbour_events.ts";
import { parse, parseLine } from "./parse.ts";
import { print } from "./print.ts";
import { kindsTable, neighbourKindsTable, type Schema, schema, schemaText } from "./reference.ts";
import { OUT_OF_DATE } from "./testing/generate.ts";
import { anyEvent, SEED } from "./testing/generators.ts";

// Tests that the schema file and the README are current, and agree with the reader.

Deno.test("the JSON Schema of traces (trace.schema.json) is up to date with the event definitions", () => {
  assertEquals(file, schemaText(), OUT_OF_DATE);
});

Deno.test("non-Aurora trace events have their own table in the docs, and stay out of the main table and schema", () => {
  for (const kind of Object.keys(NEIGHBOUR_EVENTS)) {
    const row = `| \`${kind} `;
    assert(neighbourKindsTable().includes(row) && !kindsTable().includes(row), kind);
    assert(!file.includes(`"event-${kind}"`) && !KINDS.some((known) => known === kind), kind);
  }
});

/** A minimal validator for the subset of JSON Schema that the schema file uses. */
function fits(rule: Schema, value: unknown): boolean {
  const sub = (inner: unknown, part: unknown) => fits(inner as Schema, part);
  const entries = typeof value === "object" && value !== null ? Object.entries(value) : [];
  const among = (alternatives: unknown) =>
    (alternatives as Schema[]).filter((alternative) => fits(alternative, value)).length;
  const CHECKS: Record<string, (word: never) => boolean> = {
    $ref: (to: string) => sub((whole["$defs"] as Schema)[to.split("/").at(-1)!], value),
    oneOf: (alternatives) => among(alternatives) === 1,
    anyOf: (alternatives) => among(alternatives) > 0,
    const: (only) => value === only,
    enum: (words: unknown[]) => words.includes(value),
    type: (type: string) =>
      type === "array"
        ? Array.isArray(value)
        : type === "integer"
        ? Number.isInteger(value)
        : typeof value === type && value !== null && !Array.isArray(value),
    minimum: (least: number) => value as number >= least,
    maximum: (most: number) => value as number <= most,
    minLength: (least: number) => (value as string).length >= least,
    pattern: (pattern: string) => new RegExp(pattern, "u").test(value as string),
    minItems: (least: number) => entries.length >= least,
    items: (item: Schema) => entries.every(([, part]) => sub(item, part)),
    required: (names: string[]) => names.every((name) => Object.hasOwn(value as object, name)),
    properties: (known: Record<string, Schema>) =>
      entries.every(([name, part]) => !Object.hasOwn(known, name) || sub(known[name], part)),
    patternProperties: (known: Record<string, Schema>) =>
      entries.every(([name, part]) =>
        Object.entries(known).every(([form, of]) =>
          !new RegExp(form, "u").test(name) || sub(of, part)
        )
      ),
    additionalProperties: () =>
      entries.every(([name]) =>
        Object.hasOwn(rule["properties"] as object, name) ||
        Object.keys(rule["patternProperties"] ?? {}).some((form) =>
          new RegExp(form, "u").test(name)
        )
      ),
  };
  return Object.entries(rule).every(([word, of]) => CHECKS[word]?.(of as never) ?? true);
}

const whole = schema();

/** Generates an event's JSON object with one key removed, replaced or added. */
const spoiled = anyEvent.chain((event) => {
  const json: Record<string, unknown> = JSON.parse(printJson(event));
  const values = fc.constantFrom(undefined, null, -1, 1.5, 7, "", "7", "zz", true, [], ["a1"], {});
  const names = fc.constantFrom(...Object.keys(json), "lsn", "colour", "x-colour");
  return fc.tuple(names, values).map(([name, value]) => ({ ...json, [name]: value }));
});

function isRead(json: unknown): boolean {
  try {
    return parseLine(JSON.stringify(json)) !== undefined;
  } catch {
    return false;
  }
}

Deno.test("the JSON Schema of traces and the trace parser agree on valid and corrupted events", async () => {
  const taken = fc.property(anyEvent, (event) => fits(whole, JSON.parse(printJson(event))));
  await fc.assert(taken, { seed: SEED, numRuns: 200 });
  const counts = { read: 0, rejected: 0 };
  const same = fc.property(spoiled, (json) => {
    const plain = JSON.parse(JSON.stringify(json));
    const read = isRead(plain);
    counts[read ? "read" : "rejected"]++;
    assertEquals(fits(whole, plain), read);
  });
  await fc.assert(same, { seed: SEED, numRuns: 600 });
  assertEquals(counts.read > 50 && counts.rejected > 50, true, JSON.stringify(counts));
});

/** The fenced blocks of one language. */
function blocks(language: string): string[] {
  const fence = new RegExp(`^\`\`\`${language}\n([^]*?)^\`\`\``, "gm");
  return [...readme.matchAll(fence)].map(([, body]) => body!);
}

Deno.test("the example traces in traces/README.md parse, and convert between text and JSON", () => {
  assertEquals([blocks("trace").length, blocks("jsonl").length], [1, 1]);
  for (const text of [...blocks("trace"), ...blocks("jsonl")]) {
    const events = parse(text);
    assertEquals(parse(events.map((event) => print(event)).join("\n")), events);
    assertEquals(parse(events.map((event) => printJson(event)).join("\n")), events);
  }
});

Deno.test("the error messages in traces/README.md match those of the trace parser", () => {
  const shown = blocks("error");
  assertEquals(shown.length, 2);
  for (const block of shown) {
    const [line, ...said] = block.trimEnd().split("\n");
    const { message } = assertThrows(() => parseLine(line!), TraceError);
    assertEquals(message.split("\n").slice(1), said);
  }
});
