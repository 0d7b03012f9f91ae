/**
 * Documents made from the vocabulary: the JSON Schema of one line of JSON Lines, and the table of
 * kinds in `docs/reference/events.md`.
 *
 * @module
 */
import { type Field, type FieldType, ownFieldsOf, TAIL } from "./events.ts";
import { NEIGHBOUR_EVENTS } from "./neighbour_events.ts";
import { EVENTS, FORMER_KINDS, VENDOR_NAME } from "./vocabulary.ts";

/** A JSON Schema, or a part of one. */
export type Schema = Readonly<Record<string, unknown>>;

const ref = (name: string): Schema => ({ $ref: `#/$defs/${name}` });
const listOf = (items: Schema, minItems: number): Schema => ({ type: "array", items, minItems });
const object = (properties: Record<string, Schema>, required: string[]): Schema => ({
  type: "object",
  properties,
  required,
  additionalProperties: false,
});

const SAFE: Schema = { type: "integer", minimum: 0, maximum: Number.MAX_SAFE_INTEGER };

/** The JSON Schema of each field type, keyed by the type's name in the vocabulary. */
const TYPES: Readonly<Record<Exclude<FieldType, "oneOf">, Schema>> = {
  lsn: {
    description: "An LSN of up to 64 bits. A number above 2^53-1 stands in quotes; so does X/Y.",
    anyOf: [SAFE, { type: "string", pattern: "^([0-9]+|[0-9A-Fa-f]+/[0-9A-Fa-f]+)$" }],
  },
  micros: {
    description: "Microseconds on the clock of the node, up to 64 bits.",
    anyOf: [SAFE, { type: "string", pattern: "^[0-9]+$" }],
  },
  number: SAFE,
  name: { type: "string", minLength: 1 },
  text: { type: "string" },
  names: listOf(ref("name"), 1),
  members: listOf(
    object({ segment: ref("name"), az: ref("name"), kind: { enum: ["full", "tail"] } }, [
      "segment",
    ]),
    1,
  ),
  quorum: {
    description: "A rule that a set of segments may satisfy.",
    anyOf: [
      object({ count: SAFE, of: { anyOf: [{ enum: ["all", "full", "tail"] }, ref("names")] } }, [
        "count",
        "of",
      ]),
      object({ and: listOf(ref("quorum"), 2) }, ["and"]),
      object({ or: listOf(ref("quorum"), 2) }, ["or"]),
    ],
  },
  flag: { type: "boolean" },
};

const VENDOR_FIELDS = { [VENDOR_NAME.source]: { type: "string" } };

function property({ name, type, words, summary }: Field): [string, Schema] {
  return [name, { ...(type === "oneOf" ? { enum: words } : ref(type)), description: summary }];
}

function eventSchema(kind: Schema, description: string, fields: readonly Field[]): Schema {
  return {
    description,
    type: "object",
    properties: { kind, ...Object.fromEntries([...fields, ...TAIL].map(property)) },
    patternProperties: VENDOR_FIELDS,
    required: ["kind", ...fields.filter((field) => !field.optional).map((field) => field.name)],
    additionalProperties: false,
  };
}

function kindSchema(kind: string): Schema {
  const former = [...FORMER_KINDS].find(([, current]) => current === kind)?.[0];
  return former === undefined ? { const: kind } : { enum: [kind, former] };
}

/** The schema of an event: JSON Schema 2020-12. */
export function schema(): Schema {
  const events = Object.entries(EVENTS).map(([kind, [summary]]) =>
    [`event-${kind}`, eventSchema(kindSchema(kind), summary, ownFieldsOf(kind))] as const
  );
  const vendor = eventSchema(
    { type: "string", pattern: VENDOR_NAME.source },
    "A vendor event: passed through, never checked.",
    [],
  );
  return {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    title: "One event of a trace: a line of JSON Lines",
    oneOf: [...events.map(([name]) => ref(name)), ref("event-x")],
    $defs: { ...Object.fromEntries(events), "event-x": vendor, ...TYPES },
  };
}

/** The schema as the text of `trace.schema.json`. */
export function schemaText(): string {
  return `${JSON.stringify(schema(), null, 2)}\n`;
}

const HOLDS: Readonly<Record<FieldType, string>> = {
  lsn: "LSN",
  number: "NUMBER",
  micros: "NUMBER",
  name: "NAME",
  text: "TEXT",
  names: "NAME,...",
  members: "MEMBER,...",
  quorum: "RULE",
  oneOf: "",
  flag: "",
};

/** The table spells out enumerations of up to this many values. */
const WORDS_MOST = 12;

function written({ name, type, optional, words }: Field): string {
  const listed = words.length > WORDS_MOST ? "WORD" : words.join("\\|");
  const value = type === "oneOf" ? listed : HOLDS[type];
  const field = type === "flag" ? name : `${name}=${value}`;
  return optional ? `[${field}]` : field;
}

/** A Markdown table of the kinds of a storage trace: how each is written, and what it means. */
export function kindsTable(): string {
  return tableOf(EVENTS);
}

/** A Markdown table of the kinds that `profile=neighbours` adds. */
export function neighbourKindsTable(): string {
  return tableOf(NEIGHBOUR_EVENTS);
}

function tableOf(events: Readonly<Record<string, readonly [string, unknown]>>): string {
  const rows = Object.entries(events).map(([kind, [summary]]) => {
    const line = [kind, ...ownFieldsOf(kind).map(written)].join(" ");
    return `| \`${line}\` | ${summary} |`;
  });
  return ["| Line | What it says |", "| --- | --- |", ...rows].join("\n");
}
