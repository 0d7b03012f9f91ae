/**
 * NATS JetStream on the testbed: one stream on three servers in three availability zones. The
 * stream's leader is the writer.
 *
 * @module
 */
import { writeFileSync } from "node:fs";
import { runToEnd, sleep } from "../../../cli/processes.ts";
import { AdapterError } from "../../api/adapter.ts";
import { defineStore, type Node, type StoreDefinition } from "../../api/define_store.ts";
import { Client } from "./client.ts";

/** `findings/nats_loses_messages_acknowledged_after_a_failed_sync.sh` shows this loss. */
const AFTER_FAILED_SYNC =
  "After a failed sync, a restarted server reads its Raft log from the kernel's cache, and appends " +
  "after an entry that never reaches the disk. After a power cut it lacks messages that it has " +
  "acknowledged, and can elect a leader without them.";

/** `findings/nats_follower_discards_acknowledged_messages_after_a_full_disk.sh` shows this loss. */
const AFTER_FULL_DISK =
  "A follower whose disk was full for a moment goes on acknowledging messages, and then deletes " +
  "its Raft log. Until it has fetched that again, it can elect a leader without those messages.";

/** `docs/real_bugs.md` lists this stall as seen, but not confirmed. */
const WITHOUT_LEADER =
  "After a server has had a full disk, two of three servers may elect no leader.";

/** `docs/real_bugs.md` lists this stall, which also occurs without Redoubt. */
const WITH_A_TAIL =
  "A replaced leader takes seconds to discard each entry that it could not commit. Until it has " +
  "discarded them all, it does not count towards a quorum.";

/** `docs/reference/losses.md` has this loss for a single server. */
const AFTER_FAILED_STAT =
  "A server takes the error for a missing stream, and deletes the stream's files. Until it has " +
  "fetched them again, it helps to elect no leader.";

const KNOWN_FAILURES = [
  {
    kind: "loss",
    after: ["fail-sync", "cut-power"],
    atMost: 0,
    plusLater: true,
    cause: AFTER_FAILED_SYNC,
  },
  // A server without a Raft log votes for any other, however far that one lags.
  { kind: "loss", after: ["fill-disk"], atMost: "all", cause: AFTER_FULL_DISK },
  { kind: "stall", after: ["fill-disk"], cause: WITHOUT_LEADER },
  { kind: "stall", after: ["isolate", "fault"], cause: WITH_A_TAIL },
  {
    kind: "stall",
    after: ["failed-call:stat(jetstream/$G/streams/lists)"],
    cause: AFTER_FAILED_STAT,
  },
] as const;

const VERSION = await serverVersion();

export default nats();

/** The stores that `--misconfig` selects. */
export const UNSAFE_NATS = {
  /** Without `sync_interval: always`, a server syncs only every two minutes. */
  "default-sync": nats("default-sync"),
  /** The stream is kept in memory, so it is lost when all servers stop. */
  "memory-stream": nats("memory-stream"),
};

function nats(misconfig?: "default-sync" | "memory-stream"): StoreDefinition {
  const syncsAlways = misconfig !== "default-sync";
  const storage = misconfig === "memory-stream" ? "memory" : "file";
  return defineStore({
    name: `NATS ${VERSION}`,
    nodes: 3,
    // NATS reports a wiped server as current too early, so the end of a repair cannot be known.
    tolerates: { down: "az", wiped: "none" },
    // An unsafe setting loses commits for its own reason, which must not pass as the known one.
    knownFailures: misconfig ? [] : KNOWN_FAILURES,
    transactionSize: 1,
    padding: true,
    deletes: true,
    // A delete removes messages that a reader may not have had.
    feed: { expires: true },
    // A stream's Raft log is compacted at 8 MiB, and no setting changes that.
    trimsLogAfter: { bytes: 9 * 2 ** 20 },
    // An election begins after 4 to 9 s without a leader, and no setting shortens that.
    recoverySeconds: 40,
    install: (node, { nodes }) =>
      writeFileSync(`${node.dir}/nats.conf`, configuration(node, nodes, syncsAlways)),
    start: () => ["nats-server", "--config", "nats.conf"],
    state: () => new Client(),
    create: (node, { state }) => state.createStream(node, storage),
    transact: (node, [operation], { cluster }) => cluster.state.transact(node, operation!),
    changes: (node, options) => options.cluster.state.changes(node, options),
    writer: (node, { state }) =>
      state.leaderOf(node).catch(async (error) => {
        // Create a lost stream again, as an application would. Reads then show what was lost.
        if (error.message === "stream not found") await state.createStream(node, storage);
        throw error;
      }),
    rejoin: (node, { nodes }) =>
      nodes.some((one) => one !== node && one.isHealthy) && catchUp(node),
    failover: ({ nodes, state }, to) =>
      state.stepDown(nodes.find((node) => node.isHealthy) ?? nodes[0]!, to),
  });
}

/** How long a returning server is given to catch up, and how often it is asked. */
const CATCH_UP_MS = 15_000;
const POLL_MS = 100;

/**
 * Waits for a server's health check, as a rolling restart does. A server that has not caught up helps
 * to elect no leader. After a disk fault a server may disable JetStream, or fail the check for good.
 */
async function catchUp({ host, port }: Node): Promise<void> {
  const signal = AbortSignal.timeout(CATCH_UP_MS);
  while (!signal.aborted) {
    const health = await fetch(`http://${host}:${port + 2}/healthz`, { signal })
      .then((response) => response.json(), () => undefined);
    if (health?.status === "ok" || health?.error?.startsWith("JetStream not enabled")) return;
    await sleep(POLL_MS);
  }
}

/** Returns the version of nats-server, which must have `sync_interval`. */
async function serverVersion(): Promise<string> {
  const version = /v(\d\S*)/.exec((await runToEnd("nats-server", ["--version"])).stdout)?.[1];
  if (version && version.localeCompare("2.10", "en", { numeric: true }) >= 0) return version;
  throw new AdapterError(
    `found ${version ? `nats-server ${version}` : "no nats-server"}: install version 2.10 or ` +
      "newer (on Debian 13: apt-get install nats-server)",
  );
}

function configuration(node: Node, nodes: readonly Node[], syncsAlways: boolean): string {
  const routeTo = ({ host, port }: Node) => `${host}:${port + 1}`;
  return JSON.stringify({
    server_name: node.name,
    listen: `${node.host}:${node.port}`,
    http: `${node.host}:${node.port + 2}`,
    jetstream: { store_dir: node.dir, ...syncsAlways && { sync_interval: "always" } },
    cluster: {
      name: "redoubt",
      listen: routeTo(node),
      // A server counts its routes to learn the size of a new cluster, so they include its own.
      routes: nodes.map((peer) => `nats://${routeTo(peer)}`),
    },
  });
}
