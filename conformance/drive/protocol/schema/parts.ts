/**
 * The parts from which the messages of the adapter protocol are built. A schema with an `id`
 * becomes a named type in TypeScript, and a definition in the JSON Schema.
 *
 * @module
 */
import * as z from "zod";
import { suggestion } from "../../../cli/command.ts";

/** An object that has no other fields than these. The error for another field suggests one. */
export function only<Shape extends z.ZodRawShape>(shape: Shape) {
  const names = Object.keys(shape);
  return z.strictObject(shape, {
    error(issue) {
      if (issue.code !== "unrecognized_keys") return undefined;
      const advice = suggestion(issue.keys[0]!, names) || `; the fields are ${names.join(", ")}`;
      return `has the unknown field "${issue.keys[0]}"${advice}`;
    },
  });
}

export const nameSchema = z.string().min(1);

export const positionSchema = z.union([z.string(), z.int()], "must be text or a whole number")
  .meta({
    id: "FeedPosition",
    typescript: "string | number",
    description: "A place in a change feed. Only the store interprets it.",
  });

export const commandSchema = z.array(z.string()).min(1).meta({
  id: "Command",
  description: "A program and its arguments. No shell reads them.",
});

export const storageNodeSchema = z.object({
  name: nameSchema.describe("The node's name in requests."),
  az: nameSchema.describe("The node's availability zone (AZ)."),
}).meta({ id: "StorageNode", description: "A machine and its availability zone." });
