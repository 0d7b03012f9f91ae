// The shipped NATS, with backups of its stream. A second stream copies the first, as a source or as a
// mirror, and the readers follow the copy.
import { setTimeout as sleep } from "node:timers/promises";
import { createInbox } from "@nats-io/transport-node";
import { type Cluster, defineStore, type ServerStore } from "@redoubt/redoubt/drive";
import type { Client } from "./nats/client.ts";
import shipped from "./nats/mod.ts";

const { isStoreDefinition: _, ...nats } = shipped as ServerStore<Client> & typeof shipped;

/** The backups by mark, as `nats stream backup` would save them. */
const backups = new WeakMap<Client, Map<string, { stream: string; chunks: Uint8Array[] }>>();

const healthyIn = ({ nodes }: Cluster) => nodes.find((node) => node.isHealthy) ?? nodes[0]!;

const api = <Answer>(cluster: Cluster<Client>, name: string, body: unknown = {}) =>
  cluster.state.ask<Answer>(healthyIn(cluster), `$JS.API.STREAM.${name}`, JSON.stringify(body));

async function backUp(cluster: Cluster<Client>) {
  const inbox = createInbox();
  const parts = (await cluster.state.connectionTo(healthyIn(cluster))).subscribe(inbox);
  const { config, state } = await api<{ config: object; state: object }>(
    cluster,
    "SNAPSHOT.lists",
    { deliver_subject: inbox },
  );
  const chunks = [];
  for await (const part of parts) {
    if (part.data.length === 0) break;
    chunks.push(part.data);
    part.respond();
  }
  return { stream: JSON.stringify({ config, state }), chunks };
}

export default defineStore<Client>({
  ...nats,
  name: `${nats.name} with a copy of its stream`,
  variants: { copy: ["source", "mirror"] },
  deletes: false,
  // NATS does not tell a reader about a restore. A copy takes up to 30 seconds to reconnect.
  feed: { hidesBacktracks: true },
  recoverySeconds: 60,
  async create(node, cluster) {
    await nats.create!(node, cluster);
    const origin = { name: "lists" };
    const link = cluster.variant["copy"] === "mirror" ? { mirror: origin } : { sources: [origin] };
    await api(cluster, "CREATE.copy", { name: "copy", num_replicas: 3, ...link });
  },
  changes: (node, { cluster, ...options }) => cluster.state.changes(node, options, "copy"),
  async failover(cluster, to) {
    await nats.failover!(cluster, to);
    await api(cluster, "LEADER.STEPDOWN.copy");
  },
  // The stream is missing for a moment during a restore, and must not be created again.
  writer: (node, { state }) => state.leaderOf(node),
  async mark(cluster, { mark }) {
    if (!backups.has(cluster.state)) backups.set(cluster.state, new Map());
    backups.get(cluster.state)!.set(mark, await backUp(cluster));
  },
  async backtrack(cluster, { mark }) {
    const { stream, chunks } = backups.get(cluster.state)!.get(mark)!;
    await api(cluster, "DELETE.lists").catch((error) => {
      if (error.message !== "stream not found") throw error;
    });
    // The servers delete their files after they have answered.
    await sleep(500);
    const upload = await api<{ deliver_subject: string }>(
      cluster,
      "RESTORE.lists",
      JSON.parse(stream),
    );
    const connection = await cluster.state.connectionTo(healthyIn(cluster));
    for (const chunk of chunks) await connection.request(upload.deliver_subject, chunk);
    const end = await connection.request(upload.deliver_subject, undefined, { timeout: 10_000 });
    if ("error" in end.json<object>()) throw new Error(end.string());
  },
});
