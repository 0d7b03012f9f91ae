/**
 * The reference page of the adapter protocol.
 *
 * @module
 */
import * as z from "zod";
import {
  helloSchema,
  knownFailureSchema,
  roleDeclarationSchema,
  tolerancesSchema,
} from "../../../conformance/drive/protocol/schema/hello.ts";
import * as onTestbed from "../../../conformance/drive/protocol/schema/on_testbed.ts";
import {
  bucketRequestSchema,
  fileCallSchema,
  nodeReportSchema,
  replySchema,
} from "../../../conformance/drive/protocol/schema/reply.ts";
import {
  type RequestKinds,
  REQUESTS,
} from "../../../conformance/drive/protocol/schema/requests.ts";
import { page, table } from "../markdown.ts";
import { jsonSchemaOf } from "./json_schema.ts";
import { meaningOf, typeOf } from "./typescript.ts";

/** The text of `adapter_protocol.md`. */
export function protocolPage(): string {
  return page(
    "The adapter protocol",
    "The messages of version 1. [Write an adapter](../write_an_adapter.md) explains them, and " +
      "[adapter.schema.json](../../conformance/drive/protocol/adapter.schema.json) is their JSON " +
      "Schema. A field with `?` is optional.",
    "## Hello",
    fieldsTable(helloSchema.shape),
    `A \`StorageNode\` has a \`name\` and an \`az\`. A \`Tolerance\` is \`none\`, \`node\`, \`az\` or \`az+1\`.`,
    ...[tolerancesSchema, knownFailureSchema, roleDeclarationSchema].flatMap(namedType),
    "## Requests",
    "Every adapter answers `reset` and `transact`. It lists the others in `capabilities`.",
    requestsTable(REQUESTS),
    "## Replies",
    fieldsTable(replySchema.shape),
    ...[nodeReportSchema, fileCallSchema, bucketRequestSchema].flatMap(namedType),
    "## On the testbed",
    "The testbed adds these fields to every request:",
    fieldsTable(onTestbed.addedFieldsSchema.shape),
    "It also makes these requests, if they are among the `capabilities`:",
    requestsTable(onTestbed.TESTBED_REQUESTS),
    ...namedType(onTestbed.placeSchema),
    "### Calls",
    "In place of a reply, the adapter may write a call:",
    fieldsTable(onTestbed.callSchema.shape),
    "The testbed answers with a result, and the request stays open:",
    fieldsTable(onTestbed.callResultSchema.shape),
  );
}

function namedType(schema: z.ZodObject): string[] {
  return [`### ${schema.meta()!.id}`, schema.description!, fieldsTable(schema.shape)];
}

/** The name, type and meaning of each field, as Markdown. */
export function fieldsOf(shape: z.ZodRawShape): Record<"name" | "type" | "meaning", string>[] {
  const { properties = {}, required = [] } = jsonSchemaOf(z.object(shape));
  return Object.entries(properties).map(([name, field]) => ({
    name: `\`${name}${required.includes(name) ? "" : "?"}\``,
    type: `\`${typeOf(field).replaceAll("readonly ", "").replace(/^Readonly<(.*)>$/, "$1")}\``,
    meaning: meaningOf(field),
  }));
}

/** A table of the fields. */
export function fieldsTable(shape: z.ZodRawShape): string {
  const rows = fieldsOf(shape).map(({ name, type, meaning }) => [name, type, meaning]);
  return table(["Field", "Type", "Meaning"], rows);
}

function requestsTable(kinds: RequestKinds): string {
  const rows = Object.entries(kinds).map(([op, { summary, fields, needs = [] }]) => [
    `\`${op}\``,
    summary,
    fieldsOf(fields).map(({ name, meaning }) => `${name}: ${meaning}`).join("<br>"),
    needs.map((name) => `\`${name}\``).join(", "),
  ]);
  return table(["`op`", "What it does", "Fields", "Needs"], rows);
}
