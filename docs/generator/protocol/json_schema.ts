/**
 * The adapter protocol as a JSON Schema. The types and the reference page are made from its parts.
 *
 * @module
 */
import * as z from "zod";
import { helloSchema } from "../../../conformance/drive/protocol/schema/hello.ts";
import * as onTestbed from "../../../conformance/drive/protocol/schema/on_testbed.ts";
import { replySchema } from "../../../conformance/drive/protocol/schema/reply.ts";
import { REQUESTS } from "../../../conformance/drive/protocol/schema/requests.ts";

/** The part of JSON Schema that the protocol uses. */
export interface Schema {
  readonly $ref?: string;
  readonly title?: string;
  readonly description?: string;
  readonly default?: unknown;
  /** The type in TypeScript, where it is wider than the schema. */
  readonly typescript?: string;
  /** The name of the type whose fields an object has besides its own. */
  readonly extends?: string;
  readonly type?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly allOf?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  readonly items?: Schema | Schema[];
  readonly minItems?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly definitions?: Readonly<Record<string, Schema>>;
}

/** Converts a schema. Its named parts become `definitions`. */
export function jsonSchemaOf(schema: z.ZodType): Schema {
  return z.toJSONSchema(schema, {
    io: "input",
    target: "draft-7",
    override({ jsonSchema }) {
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
    },
  }) as Schema;
}

/** The text of `adapter.schema.json`. */
export function publishedSchema(): string {
  const id = z.int();
  const hello = { summary: "Asks what the store is.", fields: { version: z.literal(1) } };
  const kinds = Object.entries({ hello, ...REQUESTS, ...onTestbed.TESTBED_REQUESTS });
  const requests = kinds.map(([op, { summary, fields }]) =>
    z.object({ id, op: z.literal(op), ...fields }).describe(summary)
  );
  const request = z.union(requests).and(onTestbed.addedFieldsSchema.partial());
  const line = z.union([
    request.meta({ id: "request" }),
    helloSchema.extend({ id, outcome: replySchema.shape.outcome.extract(["ok"]).optional() })
      .meta({ id: "hello" }),
    onTestbed.testbedReplySchema.extend({ id }).meta({ id: "reply" }),
    onTestbed.callSchema.meta({ id: "call" }),
    onTestbed.callResultSchema.meta({ id: "result" }),
  ]);
  const title = "One line of the adapter protocol of Redoubt, version 1";
  const schema = { $id: "redoubt-adapter-1", title, ...jsonSchemaOf(line) };
  return JSON.stringify(schema, (key, value) => key === "typescript" ? undefined : value, 2);
}
