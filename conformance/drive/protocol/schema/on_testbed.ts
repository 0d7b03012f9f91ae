/**
 * The messages between the testbed and an adapter program that runs on it. They are `defineStore`
 * as JSON lines: the testbed's requests stand for the store's functions, and the program's calls
 * for the methods of nodes and of the cluster.
 *
 * @module
 */
import * as z from "zod";
import { commandSchema, nameSchema, only, storageNodeSchema } from "./parts.ts";
import { replySchema } from "./reply.ts";
import { type RequestKinds, variantSchema } from "./requests.ts";

export const placeSchema = z.object({
  ...storageNodeSchema.shape,
  roles: z.array(nameSchema).describe("The names of the node's roles."),
  host: z.string().describe("The address at which clients and the other nodes reach the node."),
  port: z.int().describe("The port for clients. The next nine ports are also free."),
  dir: z.string().describe("The data folder, and the working folder of the node's programs."),
  logs: z.string().describe("A folder for logs and traces, which no fault touches."),
  isRunning: z.boolean().describe("True while the node's servers run, even if they are paused."),
  isHealthy: z.boolean().describe("True if the node runs, has no fault, and is a member."),
  isWiped: z.boolean().describe("True from the loss of the node's disk until it is repaired."),
  version: z.string().describe(
    "Which of the hello's `versions` the node is to run. Empty without any.",
  ),
}).meta({ id: "Place", description: "A node of the testbed, as it is now." });

const at = placeSchema.describe("The node that the request is for.");

/** The fields that the testbed adds to every request. */
export const addedFieldsSchema = z.object({
  run: z.int().describe("The number of the run. When it changes, drop the previous state."),
  variant: variantSchema.describe("The variant of the run."),
  nodes: z.array(placeSchema).describe("The nodes of all roles."),
  at: placeSchema.optional().describe("The node that the request is for, if it is for one."),
});

/** The requests that only the testbed makes. Each is a capability. */
export const TESTBED_REQUESTS: RequestKinds = {
  start: {
    summary: "Asks for the `command` of a server, which is `null` if none is to run now.",
    fields: { at, role: nameSchema.describe("The server's role: `server`, or one of `roles`.") },
    answer: "command",
  },
  install: {
    summary: "Prepares a node's empty disk, once. A wiped disk returns to this state.",
    fields: { at },
    needs: ["start"],
  },
  "set-up": {
    summary: "Sets up the whole cluster, once, after `install`. Every run starts from the result.",
    fields: {},
    needs: ["start"],
  },
  rejoin: {
    summary: "Says that a node's fault has ended. It is repeated until it is `ok`.",
    fields: { at },
    needs: ["start"],
  },
  ready: {
    summary: "Asks whether a node is ready for faults. It is repeated until it is `ok`.",
    fields: { at },
    needs: ["start"],
  },
  repair: {
    summary: "Says that a wiped node was started. It is `ok` once the node has all data again.",
    fields: { at },
    needs: ["start"],
  },
};

export const testbedReplySchema = z.object({
  ...replySchema.shape,
  command: commandSchema.nullable().optional().describe("For `start`: the command of the server."),
});

export const callSchema = only({
  id: z.int().describe("The id of the open request that the call is part of."),
  call: z.enum(["start", "stop", "run", "spare"]).describe(
    "`start` starts the node's servers, `stop` kills its processes, and `run` runs a program on " +
      "it. `spare` makes the spare node of that name, unless it exists.",
  ),
  node: nameSchema.describe("The name of a node, or of a spare node."),
  command: commandSchema.optional().describe(
    "For `run`: the program. For `start`, optionally: the command of the node's first role.",
  ),
}).refine(({ call, command }) => call !== "run" || command !== undefined, {
  path: ["command"],
  error: "is missing",
});

export const callResultSchema = z.object({
  id: z.int().describe("The id of the call."),
  op: z.literal("result").describe("Distinguishes a result from a request."),
  error: z.string().optional().describe("Why the call has failed, if it has."),
  output: z.string().optional().describe("For `run`: the program's standard output."),
  at: placeSchema.optional().describe("The node after the call, if the call succeeded."),
  nodes: z.array(placeSchema).describe("The nodes of all roles, after the call."),
});
