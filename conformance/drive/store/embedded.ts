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
import type { Requests } from "../protocol/protocol.ts";
import { messageOf } from "./errors.ts";
import {
  type Cluster,
  type Command,
  type EmbeddedStore,
  IS_EMBEDDED,
  type Node,
  type Reads,
  Rejected,
  type ServerStore,
} from "./define.ts";

const ACTIONS = ["mark", "backtrack", "clone", "delete"] as const;

/** A request to the store. */
type Call = {
  [Name in "transact" | "maintain" | typeof ACTIONS[number]]: readonly [Name, Requests[Name]];
}["transact" | "maintain" | typeof ACTIONS[number]];

/** The connection that a process opens on its start, and that a request without a name uses. */
const FIRST_CONNECTION = "c1";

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
  const forward = (name: Call[0]) => ({ nodes }: Cluster, request: object) =>
    call(nodes[0]!, [name, request] as Call);
  const actions = ACTIONS.filter((name) => store[name]).map((name) => [name, forward(name)]);
  const operations = Object.keys(store.maintenance ?? {});
  return {
    ...store,
    ...Object.fromEntries(actions),
    [IS_EMBEDDED]: true,
    maintenance: Object.fromEntries(operations.map((name) => [name, forward("maintain")])),
    start: ({ host, port, dir }) => commandOf({ host, port, dir }),
    transact: (node, operations, { volume, connection }) =>
      call(node, ["transact", { volume, operations, ...connection && { connection } }]),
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

async function perform(store: EmbeddedStore<unknown>, database: unknown, [name, request]: Call) {
  if (name === "transact") {
    return {
      reads: await store.transact(database, request.operations, { volume: request.volume }),
    };
  }
  if (name === "maintain") await store.maintenance![request.operation]!(database, request);
  else await store[name]!(database, request as never);
  return {};
}

/** Opens the store, and then answers calls one at a time until the process is killed. */
export async function serveEmbedded(store: EmbeddedStore<unknown>, place: Place): Promise<void> {
  const databases = new Map([[FIRST_CONNECTION, await store.open(place.dir)]]);
  const answerTo = async (line: string): Promise<Answer> => {
    try {
      const request: Call = JSON.parse(line);
      const { connection = FIRST_CONNECTION } = request[1];
      if (!databases.has(connection)) databases.set(connection, await store.open(place.dir));
      return await perform(store, databases.get(connection), request);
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
