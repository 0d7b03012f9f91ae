/**
 * Turns an embedded store into a server, so that its process can crash and its disk can lose power
 * like any other. Each request is a line of JSON on a TCP connection of its own.
 *
 * @module
 */
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { text } from "node:stream/consumers";
import { messageOf } from "./errors.ts";
import {
  type Cluster,
  type Command,
  type EmbeddedStore,
  type Node,
  type Reads,
  Rejected,
  type ServerStore,
} from "./store.ts";

const ACTIONS = ["mark", "backtrack", "clone", "delete"] as const;

/** A method of the store, and its arguments after the database. */
type Call = readonly [method: "transact" | typeof ACTIONS[number], ...args: unknown[]];

interface Answer {
  readonly reads?: Reads;
  readonly error?: { readonly name: string; readonly message: string };
}

/** Where an embedded store is served. */
export type Place = Pick<Node, "host" | "port" | "dir">;

/**
 * Describes an embedded store as a store of one server.
 *
 * @param commandOf Returns the command of a process that calls {@link serveEmbedded}.
 */
export function asServer(
  { open: _, ...store }: EmbeddedStore<unknown>,
  commandOf: (place: Place) => Command,
): ServerStore {
  const actions = ACTIONS.filter((name) => store[name]).map((name) => [
    name,
    ({ nodes }: Cluster, request: object) => call(nodes[0]!, [name, request]),
  ]);
  return {
    ...store,
    ...Object.fromEntries(actions),
    start: ({ host, port, dir }) => commandOf({ host, port, dir }),
    transact: (node, operations, { volume }) => call(node, ["transact", operations, { volume }]),
  };
}

async function call(node: Node, request: Call): Promise<Reads> {
  const socket = connect({ host: node.host, port: node.port, noDelay: true });
  await once(socket, "connect").catch(() => Promise.reject(new Rejected("the store is not open")));
  socket.write(`${JSON.stringify(request)}\n`);
  const answer = await text(socket);
  if (!answer.endsWith("\n")) throw new Error("the store's process has ended");
  const { reads = [], error }: Answer = JSON.parse(answer);
  if (error !== undefined) throw Object.assign(new Error(), error);
  return reads;
}

/** Opens the store, and then answers calls one at a time until the process is killed. */
export async function serveEmbedded(store: EmbeddedStore<unknown>, place: Place): Promise<void> {
  const database = await store.open(place.dir);
  const answerTo = async (line: string): Promise<Answer> => {
    try {
      const [method, ...args]: Call = JSON.parse(line);
      const result = await Reflect.apply(store[method]!, store, [database, ...args]);
      return method === "transact" ? { reads: result } : {};
    } catch (error) {
      const { name = "Error" } = Object(error);
      const message = messageOf(error);
      console.error(`${line}: ${message}`);
      return { error: { name, message } };
    }
  };
  let calls: Promise<unknown> = Promise.resolve();
  const server = createServer({ noDelay: true }, (socket) => {
    createInterface({ input: socket }).on("error", () => socket.destroy()).once("line", (line) => {
      calls = calls.then(async () =>
        socket.end(`${JSON.stringify(await answerTo(line), asNumbers)}\n`)
      );
    });
  });
  await once(server.listen(place.port, place.host), "listening");
}

/** Database drivers often return integers as `bigint`, which JSON lacks. */
function asNumbers(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? Number(value) : value;
}
