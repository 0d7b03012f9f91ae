// A client of ZooKeeper. Each key is a node of the tree, and each value a child of that node.
import { Buffer } from "node:buffer";
import { appendFileSync } from "node:fs";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
// @ts-types="npm:@types/node-zookeeper-client@1.1.0"
import zookeeper, { type Client, type Stat } from "npm:node-zookeeper-client@1.1.3";
import type { ListOperation, Node, Reads } from "@redoubt/redoubt/drive";

const ERRORS = { noNode: -101, nodeExists: -110 };

const unless = (code: number) => (error: { code?: number }) =>
  error.code === code ? undefined : Promise.reject(new Error(`${error}`));

/** The sessions of one run. A session ends with its connection, so that no request is sent twice. */
export class Sessions {
  readonly #open = new Map<Node, Promise<Client>>();

  #to(node: Node): Promise<Client> {
    const known = this.#open.get(node);
    if (known) return known;
    const client = zookeeper.createClient(`${node.host}:${node.port}`, { sessionTimeout: 4000 });
    const { promise, resolve, reject } = Promise.withResolvers<Client>();
    const end = () => {
      if (this.#open.get(node) === promise) this.#open.delete(node);
      client.close();
      reject(new Error("no session"));
    };
    const timer = setTimeout(end, 1000);
    client.once("disconnected", end).once("connected", () => {
      clearTimeout(timer);
      resolve(client);
    });
    client.connect();
    this.#open.set(node, promise);
    return promise;
  }

  async transact(node: Node, operation: ListOperation, isReplica: boolean): Promise<Reads> {
    const client = await this.#to(node);
    const [kind, key, value, padded] = operation;
    if (kind === "read") return [await read(client, `/${key}`, isReplica)];
    const create = promisify<string, Buffer, string>(client.create.bind(client));
    const path = `/${key}/${value}`;
    await create(`/${key}`, Buffer.from("-")).catch(unless(ERRORS.nodeExists));
    await create(path, Buffer.from(padded ?? `${value}`));
    // The mapping takes the acknowledgements from this file.
    appendFileSync(
      `${node.logs}/acknowledged.csv`,
      `${path},${(await entryAt(client, path)).zxid}\n`,
    );
    return [];
  }
}

function entryAt(client: Client, path: string): Promise<{ value: string; zxid: bigint }> {
  return new Promise((resolve, reject) =>
    client.getData(path, (error, data, stat: Stat) => {
      if (error) return reject(new Error(`${error}`));
      resolve({ value: data.toString(), zxid: (stat.czxid as Buffer).readBigInt64BE() });
    })
  );
}

/** A server answers a read from its own state, so a read of the writer follows a write. */
async function read(client: Client, path: string, isReplica: boolean) {
  if (!isReplica) {
    await promisify<string, Buffer, Stat>(client.setData.bind(client))("/", Buffer.from("-"));
  }
  const children = await promisify<string, string[]>(client.getChildren.bind(client))(path)
    .catch(unless(ERRORS.noNode)) ?? [];
  const entries = await Promise.all(children.map((child) => entryAt(client, `${path}/${child}`)));
  return entries.sort((a, b) => Number(a.zxid - b.zxid)).map(({ value }) => Number(value) || value);
}

/** Asks a server whether it is the `leader` or a `follower`. Undefined if it serves no client. */
export async function modeOf({ host, port }: Node): Promise<string | undefined> {
  const socket = connect({ host, port }).setTimeout(500, () => socket.destroy());
  socket.write("srvr");
  return /Mode: (\w+)/.exec(await text(socket).catch(() => ""))?.[1];
}
