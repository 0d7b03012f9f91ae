// One server of NATS JetStream. Each key is a subject of one stream, and each value a message.
import { writeFileSync } from "node:fs";
import { connect, type NatsConnection } from "npm:@nats-io/transport-node@3.5.0";
import { defineStore, type Node } from "@redoubt/redoubt/drive";

/** The fields of JetStream's answers that this file reads. */
interface Answer {
  readonly error?: { readonly err_code: number; readonly description: string };
  readonly message?: { readonly seq: number; readonly data: string };
}

const NO_SUCH_MESSAGE = 10037;

async function connected<T>({ host, port }: Node, work: (nats: NatsConnection) => Promise<T>) {
  const nats = await connect({ servers: `${host}:${port}`, reconnect: false, timeout: 1000 });
  return await work(nats).finally(() => nats.close());
}

async function ask(nats: NatsConnection, subject: string, body: unknown): Promise<Answer> {
  const answer = (await nats.request(subject, JSON.stringify(body))).json<Answer>();
  const { error } = answer;
  if (error && error.err_code !== NO_SUCH_MESSAGE) throw new Error(error.description);
  return answer;
}

async function read(nats: NatsConnection, subject: string, seq = 1): Promise<string[]> {
  const { message } = await ask(nats, "$JS.API.STREAM.MSG.GET.lists", {
    seq,
    next_by_subj: subject,
  });
  if (message === undefined) return [];
  return [JSON.parse(atob(message.data)), ...await read(nats, subject, message.seq + 1)];
}

export default defineStore({
  name: "NATS 2.15.1, one server",
  transactionSize: 1,
  install: ({ dir }) =>
    writeFileSync(`${dir}/nats.conf`, 'jetstream { store_dir: ".", sync_interval: always }'),
  start: ({ host, port }) => ["nats-server", "-c", "nats.conf", "-a", host, "-p", `${port}`],
  close: (node) => node.signal("SIGINT"),
  create: (node) =>
    connected(
      node,
      (nats) => ask(nats, "$JS.API.STREAM.CREATE.lists", { name: "lists", subjects: ["list.*"] }),
    ),
  transact: (node, [operation]) =>
    connected(node, async (nats) => {
      const [kind, key, value, padded] = operation!;
      if (kind === "read") return [await read(nats, `list.${key}`)];
      await ask(nats, `list.${key}`, padded ?? value);
      return [];
    }),
});
