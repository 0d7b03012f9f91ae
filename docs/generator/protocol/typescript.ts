/**
 * The adapter protocol as TypeScript. A published package may not infer its public types from
 * values, so they are written out.
 *
 * @module
 */
import * as z from "zod";
import { wrap } from "../../../conformance/cli/terminal.ts";
import { helloSchema } from "../../../conformance/drive/protocol/schema/hello.ts";
import { commandSchema } from "../../../conformance/drive/protocol/schema/parts.ts";
import { replySchema } from "../../../conformance/drive/protocol/schema/reply.ts";
import {
  onConnectionSchema,
  onNodeSchema,
  onVolumeSchema,
  type RequestKind,
  REQUESTS,
  startOptionsSchema,
} from "../../../conformance/drive/protocol/schema/requests.ts";
import { jsonSchemaOf, type Schema } from "./json_schema.ts";

const HEADER = `// deno-fmt-ignore-file
/**
 * The messages of the adapter protocol. \`deno task docs\` writes this file from \`../protocol/schema/\`.
 *
 * @module
 */`;

/** The groups of fields that several requests share, the largest first. */
const SHARED: readonly z.ZodObject[] = [
  startOptionsSchema,
  onVolumeSchema,
  onConnectionSchema,
  onNodeSchema,
];

/** The schema of a request, which names the group of fields that it shares with other requests. */
function requestSchemaOf({ summary, fields }: RequestKind): z.ZodType {
  const shared = SHARED.find(({ shape }) =>
    Object.entries(shape).every(([name, field]) => fields[name] === field)
  );
  const own = Object.entries(fields).filter(([name]) => !(name in (shared?.shape ?? {})));
  return z.object(Object.fromEntries(own))
    .meta({ description: summary, ...shared && { extends: shared.meta()!.id } });
}

/** The text of `messages.ts`. */
export function messagesModule(): string {
  const requests = Object.entries(REQUESTS).map(([name, kind]) => [name, requestSchemaOf(kind)]);
  const { definitions, properties } = jsonSchemaOf(z.object({
    named: z.tuple([helloSchema, replySchema, commandSchema, ...SHARED]),
    Requests: z.object(Object.fromEntries(requests))
      .describe("The requests by name, each with its fields."),
  }));
  const types = Object.entries({ ...definitions, Requests: properties!["Requests"]! });
  const declarations = types.map(([name, schema]) => declarationOf(name, schema));
  return [HEADER, ...declarations, defaultsOf(definitions!["Hello"]!)].join("\n\n");
}

function declarationOf(name: string, schema: Schema): string {
  const declaration = schema.properties
    ? `interface ${name} ${typeOf(schema)}`
    : `type ${name} = ${typeOf(schema)};`;
  return `${docstringOf(schema)}\nexport ${declaration}`;
}

function defaultsOf({ properties }: Schema): string {
  const fields = Object.entries(properties!).filter(([, field]) => "default" in field);
  const withoutDefault = Object.keys(properties!).filter((name) =>
    !("default" in properties![name]!)
  );
  return [
    "/** The values of the fields that a {@link Hello} leaves out. */",
    `export const HELLO_DEFAULTS: Required<Omit<Hello, ${unionOf(withoutDefault)}>> = {`,
    ...fields.map(([name, field]) => `  ${name}: ${JSON.stringify(field.default)},`),
    "};",
  ].join("\n");
}

/** The description of a field, with its default. */
export function meaningOf(schema: Schema): string {
  const { description = "" } = schema;
  if (!("default" in schema) || typeof schema.default === "object") return description;
  return `${description} Default: \`${schema.default}\`.`;
}

function docstringOf(schema: Schema): string {
  const lines = wrap(meaningOf(schema), 90);
  if (lines.length === 1) return `/** ${lines[0]} */`;
  return ["/**", ...lines.map((line) => ` * ${line}`), " */"].join("\n");
}

const unionOf = (values: readonly unknown[]) =>
  values.map((one) => JSON.stringify(one)).join(" | ");

/** Writes a schema as a type. */
export function typeOf(schema: Schema): string {
  if (schema.typescript) return schema.typescript;
  if (schema.$ref) return schema.$ref.split("/").at(-1)!;
  if (schema.allOf) return schema.allOf.map(typeOf).join(" & ");
  if (schema.anyOf) return schema.anyOf.map(typeOf).join(" | ");
  if (schema.enum) return unionOf(schema.enum);
  if ("const" in schema) return unionOf([schema.const]);
  if (schema.type === "array") return arrayOf(schema);
  if (schema.type === "object") return objectOf(schema);
  return schema.type === "integer" ? "number" : [schema.type ?? "unknown"].flat().join(" | ");
}

function arrayOf({ items, minItems = 0 }: Schema): string {
  if (Array.isArray(items)) {
    const elements = items.map((one, i) =>
      `${one.title}${i < minItems ? "" : "?"}: ${typeOf(one)}`
    );
    return `readonly [${elements.join(", ")}]`;
  }
  const element = typeOf(items ?? {});
  return element.includes(" ") ? `readonly (${element})[]` : `readonly ${element}[]`;
}

function objectOf(schema: Schema): string {
  const { properties, required = [], additionalProperties, extends: base } = schema;
  if (!properties) {
    return `Readonly<Record<string, ${typeOf(additionalProperties as Schema ?? {})}>>`;
  }
  const fields = Object.entries(properties).map(([name, field]) => {
    const key = name.includes("-") ? `"${name}"` : name;
    const optional = required.includes(name) ? "" : "?";
    return `${docstringOf(field)}\nreadonly ${key}${optional}: ${typeOf(field)};`;
  });
  if (fields.length === 0) return base ?? "Record<never, never>";
  return `${base ? `${base} & ` : ""}{\n${fields.join("\n").replace(/^/gm, "  ")}\n}`;
}
