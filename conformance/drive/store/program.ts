/**
 * Puts an adapter in any language on the testbed. The adapter has the capability `start`, and
 * answers it with the command of a node. Each request tells it where the nodes are.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { mistakeIn, type Request } from "../schema/validate.ts";
import type { Hello, Reply } from "../protocol/protocol.ts";
import { takeLine } from "./transport.ts";
import { type Cluster, type Command, type Node, Rejected, type ServerStore } from "./define.ts";

type Answer = Reply & { readonly id: number; readonly command?: Command };

const placeOf = ({ name, host, port, dir }: Node) => ({ name, host, port, dir });

/** How many characters of a wrong line an error shows. */
const LINE_SHOWN = 300;

/** Starts an adapter. The function that it returns sends a request, and waits for a valid reply. */
function startProgram([program, ...args]: Command, onFault: (message: string) => void) {
  const child = spawn(program!, args, { stdio: ["pipe", "pipe", "inherit"] });
  child.on("error", ({ message }) => onFault(`${program} cannot be started: ${message}`));
  child.on("exit", (code, signal) => {
    onFault(`${program} ended with ${signal ?? `exit code ${code}`}`);
  });
  child.stdin.on("error", () => {}); // The exit is reported.
  const open = new Map<unknown, { request: Request; resolve: (answer: Answer) => void }>();
  const lines = createInterface({ input: child.stdout });
  const reject = (mistake: string, line = "") => {
    // Take no more replies, because the errors that they lead to would hide this one.
    lines.removeAllListeners("line");
    onFault(`${program} ${mistake}\n  ${line.slice(0, LINE_SHOWN)}`);
  };
  const onReply = (id: unknown, reply: unknown, line?: string) => {
    const pending = open.get(id);
    const mistake = mistakeIn(reply, pending?.request);
    if (mistake !== undefined) return reject(mistake, line);
    open.delete(id);
    pending!.resolve(reply as Answer);
  };
  lines.on("line", (line) => takeLine(line, { onReply, onFault: reject }));
  let id = 0;
  return (op: string, fields: object) => {
    id++;
    const request = { id, op, ...fields };
    child.stdin.write(`${JSON.stringify(request)}\n`);
    return new Promise<Answer>((resolve) => open.set(request.id, { request, resolve }));
  };
}

/**
 * Starts an adapter, and describes it as a store.
 *
 * @param onFault Called if the adapter ends or breaks the protocol.
 */
export async function programStore(
  command: Command,
  onFault: (message: string) => void,
): Promise<ServerStore> {
  const send = startProgram(command, onFault);
  const ask = async (op: string, { nodes }: Cluster, at?: Node, fields = {}) => {
    const answer = await send(op, { ...fields, at: at && placeOf(at), nodes: nodes.map(placeOf) });
    if (answer.outcome === "ok") return answer;
    const message = answer.error ?? answer.outcome;
    throw answer.outcome === "unknown" ? new Error(message) : new Rejected(message);
  };
  const answer = await send("hello", { version: 1 }) as unknown as Hello;
  const { capabilities = [], maintenance = [], ...hello } = answer;
  const maintain = (cluster: Cluster, request: object) =>
    ask("maintain", cluster, undefined, request);
  const optional: Partial<ServerStore> = {
    writer: async (node, cluster) => (await ask("writer", cluster, node, { volume: "v1" })).node,
    failover: (cluster) => ask("failover", cluster, undefined, { volume: "v1" }),
    async repair(node, cluster) {
      await node.start();
      await ask("repair", cluster, node);
    },
    mark: (cluster, request) => ask("mark", cluster, undefined, request),
    backtrack: (cluster, request) => ask("backtrack", cluster, undefined, request),
    clone: (cluster, request) => ask("clone", cluster, undefined, request),
    delete: (cluster, request) => ask("delete", cluster, undefined, request),
  };
  const ofMembers: Partial<ServerStore> = {
    removeMember: (node, cluster) => ask("remove-member", cluster, node, { node: node.name }),
    async addMember(node, cluster) {
      await node.start();
      await ask("add-member", cluster, node, { node: node.name });
    },
  };
  return {
    ...hello,
    ...capabilities.includes("remove-member") && ofMembers,
    ...Object.fromEntries(Object.entries(optional).filter(([op]) => capabilities.includes(op))),
    maintenance: Object.fromEntries(maintenance.map((name) => [name, maintain])),
    start: async (node, cluster) => (await ask("start", cluster, node)).command,
    create: (node, cluster) => ask("reset", cluster, node, { volume: "v1" }),
    async transact(node, operations, { cluster, volume, replica, connection }) {
      const fields = { volume, operations, connection, ...replica && { replica } };
      return (await ask("transact", cluster, node, fields)).reads ?? [];
    },
  };
}
