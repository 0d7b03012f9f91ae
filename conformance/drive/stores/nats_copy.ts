// Three servers of NATS JetStream, with backups of one stream. Each key is a subject, and each message a
// list of values. A second stream copies the first, as a source or as a mirror, and the readers follow it.
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { connect, createInbox, type NatsConnection } from "npm:@nats-io/transport-node@3.5.0";
import { type Cluster, defineStore, type Node } from "@redoubt/redoubt/drive";

/** The fields of JetStream's answers that this file reads. */
interface Answer {
  readonly error?: { readonly description: string };
  readonly seq: number;
  readonly message: { readonly seq: number; readonly subject: string; readonly data: string };
  readonly cluster: { readonly leader?: string };
  readonly config: object;
  readonly state: { readonly last_seq: number };
  readonly deliver_subject: string;
}

/** A backup, as `nats stream backup` would save it. */
interface Backup {
  readonly stream: Pick<Answer, "config" | "state">;
  readonly chunks: readonly Uint8Array[];
}

const open = ({ host, port }: Node) =>
  connect({ servers: `${host}:${port}`, reconnect: false, timeout: 1000 });

async function connected<T>(node: Node, work: (nats: NatsConnection) => Promise<T>) {
  const nats = await open(node);
  return await work(nats).finally(() => nats.close());
}

const healthyIn = ({ nodes }: Cluster) => nodes.find((node) => node.isHealthy) ?? nodes[0]!;

async function ask(nats: NatsConnection, subject: string, body?: unknown, timeout = 1000) {
  const answer = (await nats.request(subject, JSON.stringify(body), { timeout })).json<Answer>();
  if (answer.error) throw new Error(answer.error.description);
  return answer;
}

const api = (nats: NatsConnection, name: string, body?: object) =>
  ask(nats, `$JS.API.STREAM.${name}`, body);

const unless = (expected: string) => (error: Error) => {
  if (error.message !== expected) throw error;
};

/** The first message of a stream after a sequence number, among those of a subject. */
async function next(nats: NatsConnection, stream: string, subject: string, after: number) {
  const { message } = await api(nats, `MSG.GET.${stream}`, {
    seq: after + 1,
    next_by_subj: subject,
  });
  const values: (number | string)[] = JSON.parse(atob(message.data));
  return { position: message.seq, key: Number(message.subject.split(".")[1]), values };
}

/** A deposed leader would answer with stale data, so a read goes up to an empty message of its own. */
async function read(nats: NatsConnection, subject: string) {
  const { seq: end } = await ask(nats, subject, []);
  const messages = [await next(nats, "lists", subject, 0)];
  while (messages.at(-1)!.position < end) {
    messages.push(await next(nats, "lists", subject, messages.at(-1)!.position));
  }
  return messages.flatMap(({ values }) => values);
}

async function backUp(nats: NatsConnection): Promise<Backup> {
  const inbox = createInbox();
  const parts = nats.subscribe(inbox);
  const { config, state } = await api(nats, "SNAPSHOT.lists", { deliver_subject: inbox });
  const chunks = [];
  for await (const part of parts) {
    if (part.data.length === 0) return { stream: { config, state }, chunks };
    chunks.push(part.data);
    part.respond();
  }
  throw new Error("the connection has ended");
}

async function restore(nats: NatsConnection, { stream, chunks }: Backup) {
  await api(nats, "DELETE.lists").catch(unless("stream not found"));
  // The servers delete their files after they have answered.
  await sleep(500);
  const { deliver_subject: subject } = await api(nats, "RESTORE.lists", stream);
  for (const chunk of chunks) await nats.request(subject, chunk);
  await ask(nats, subject, undefined, 10_000);
}

function configuration(node: Node, nodes: readonly Node[]): string {
  const routeTo = ({ host, port }: Node) => `${host}:${port + 1}`;
  const routes = nodes.map((peer) => `nats://${routeTo(peer)}`);
  return JSON.stringify({
    server_name: node.name,
    listen: `${node.host}:${node.port}`,
    jetstream: { store_dir: ".", sync_interval: "always" },
    cluster: { name: "redoubt", listen: routeTo(node), routes },
  });
}

export default defineStore({
  name: "NATS 2.15.1 with a copy of its stream",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  transactionSize: 1,
  variants: { copy: ["source", "mirror"] },
  // NATS does not tell a reader about a restore. A copy takes up to 30 seconds to reconnect.
  feed: { hidesBacktracks: true },
  recoverySeconds: 60,
  state: () => new Map<string, Backup>(),
  install: (node, { nodes }) => writeFileSync(`${node.dir}/nats.conf`, configuration(node, nodes)),
  start: () => ["nats-server", "--config", "nats.conf"],
  create: (node, { variant }) =>
    connected(node, async (nats) => {
      const origin = { name: "lists" };
      const link = variant["copy"] === "mirror" ? { mirror: origin } : { sources: [origin] };
      await api(nats, "CREATE.lists", { ...origin, num_replicas: 3, subjects: ["list.*"] });
      await api(nats, "CREATE.copy", { name: "copy", num_replicas: 3, ...link });
    }),
  transact: (node, [operation]) =>
    connected(node, async (nats) => {
      const [kind, key, value, padded] = operation!;
      if (kind === "read") return [await read(nats, `list.${key}`)];
      await ask(nats, `list.${key}`, [padded ?? value]);
      return [];
    }),
  async *changes(node, { from }) {
    const nats = await open(node);
    try {
      let position = Number(from ?? (await api(nats, "INFO.copy")).state.last_seq);
      yield { position };
      // The error that there is no further message ends the feed, and the reader resumes.
      for (;;) {
        const message = await next(nats, "copy", "list.*", position);
        position = message.position;
        yield {
          position,
          writes: message.values.map((one) => ["append", message.key, one] as const),
        };
      }
    } finally {
      await nats.close();
    }
  },
  writer: (node) => connected(node, async (nats) => (await api(nats, "INFO.lists")).cluster.leader),
  failover: (cluster) =>
    connected(healthyIn(cluster), async (nats) => {
      for (const stream of ["lists", "copy"]) await api(nats, `LEADER.STEPDOWN.${stream}`);
    }),
  mark: async (cluster, { mark }) =>
    cluster.state.set(mark, await connected(healthyIn(cluster), backUp)),
  backtrack: (cluster, { mark }) =>
    connected(healthyIn(cluster), (nats) => restore(nats, cluster.state.get(mark)!)),
});
