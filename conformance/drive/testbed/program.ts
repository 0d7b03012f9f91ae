/**
 * Puts an adapter in any language on the testbed. The adapter has the capability `start`, and
 * answers it with the command of a node. Each request tells it where the nodes are.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Hello, Reply } from "../protocol/protocol.ts";
import { type Cluster, type Command, type Node, Rejected, type ServerStore } from "./store.ts";

type Answer = Reply & { readonly id: number; readonly command?: Command };

const placeOf = ({ name, host, port, dir }: Node) => ({ name, host, port, dir });

/**
 * Starts an adapter, and describes it as a store.
 *
 * @param onFault Called if the adapter ends or breaks the protocol.
 */
export async function programStore(
  [program, ...args]: Command,
  onFault: (message: string) => void,
): Promise<ServerStore> {
  const child = spawn(program!, args, { stdio: ["pipe", "pipe", "inherit"] });
  child.on("exit", (code, signal) => onFault(`${program} ended with ${signal ?? code}`));
  const waiting = new Map<unknown, (answer: Answer) => void>();
  createInterface({ input: child.stdout }).on("line", (line) => {
    try {
      const answer = JSON.parse(line);
      waiting.get(answer.id)!(answer);
      waiting.delete(answer.id);
    } catch {
      onFault(`${program} wrote a line that is no reply to an open request: ${line.slice(0, 300)}`);
    }
  });
  let id = 0;
  const send = (op: string, fields: object) => {
    id++;
    child.stdin.write(`${JSON.stringify({ id, op, ...fields })}\n`);
    return new Promise<Answer>((resolve) => waiting.set(id, resolve));
  };
  const ask = async (op: string, { nodes }: Cluster, at?: Node, fields = {}) => {
    const answer = await send(op, { ...fields, at: at && placeOf(at), nodes: nodes.map(placeOf) });
    if (answer.outcome === "ok") return answer;
    const message = answer.error ?? answer.outcome;
    throw answer.outcome === "unknown" ? new Error(message) : new Rejected(message);
  };
  const { capabilities = [], ...hello } = await send("hello", { version: 1 }) as unknown as Hello;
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
  return {
    ...hello,
    ...Object.fromEntries(Object.entries(optional).filter(([op]) => capabilities.includes(op))),
    start: async (node, cluster) => (await ask("start", cluster, node)).command ?? [],
    create: (node, cluster) => ask("reset", cluster, node, { volume: "v1" }),
    async transact(node, operations, { cluster, volume, replica }) {
      const fields = { volume, operations, ...replica && { replica } };
      return (await ask("transact", cluster, node, fields)).reads ?? [];
    },
  };
}
