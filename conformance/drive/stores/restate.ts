// Restate: a quorum log with a sequencer and seals, state that each node derives from the log, and
// snapshots of that state in S3. Needs restate-server and restatectl, which its makers publish on npm.
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import {
  createEndpointHandler,
  handlers,
  object,
  type ObjectContext,
  type ObjectSharedContext,
} from "npm:@restatedev/restate-sdk@1.17.2/node";
import {
  type Cluster,
  defineStore,
  type Node,
  Rejected,
  type ServerStore,
} from "@redoubt/redoubt/drive";

type List = (number | string)[];

const read = async (context: ObjectSharedContext) => await context.get<List>("list") ?? [];

/** The service that Restate calls: an object for each key, whose state is the key's list. */
const LISTS = object({
  name: "lists",
  handlers: {
    append: async (context: ObjectContext, value: List[0]) =>
      context.set("list", [...await read(context), value]),
    delete: (context: ObjectContext) => Promise.resolve(context.clear("list")),
    exclusive: (context: ObjectContext) => read(context),
    shared: handlers.object.shared(read),
  },
});

let service: Server | undefined;

/** Serves the lists in this process, which the nodes reach where they reach their bucket. */
async function serviceFor(node: Node): Promise<string> {
  const { hostname } = new URL((await node.bucket()).endpoint);
  if (service === undefined) {
    service = createServer(createEndpointHandler({ services: [LISTS], logger: () => {} }));
    await once(service.listen(0, hostname).unref(), "listening");
  }
  return `http://${hostname}:${(service.address() as AddressInfo).port}`;
}

const peerOf = ({ host, port }: Node) => `http://${host}:${port + 1}`;

function install(node: Node, { nodes }: Cluster): void {
  const { name, host, port, dir } = node;
  const settings = `node-name = "${name}"
base-dir = "${dir}"
listen-mode = "tcp"
bind-address = "${host}:${port + 1}"
advertised-address = "${peerOf(node)}"
auto-provision = ${node === nodes[0]}
default-num-partitions = 1
default-replication = ${Math.min(2, nodes.length)}
disable-telemetry = true
log-format = "compact"
log-disable-ansi-codes = true
metadata-client.addresses = ${JSON.stringify(nodes.map(peerOf))}
ingress.bind-address = "${host}:${port}"
admin.bind-address = "${host}:${port + 2}"
worker.snapshots.aws-allow-http = true
`;
  writeFileSync(`${dir}/restate.toml`, settings);
}

async function post(url: string, body?: unknown, signal = AbortSignal.timeout(5000)) {
  const json = { headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
  const answer = await fetch(url, { method: "POST", signal, ...body !== undefined && json });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${answer.status} ${text}`);
  return text === "" ? undefined : JSON.parse(text);
}

const probe = ({ host, port }: Node) => post(`http://${host}:${port}/lists/probe/exclusive`);

const control = (node: Node, ...words: string[]) =>
  node.run(["timeout", "20", "restatectl", "--yes", "-s", peerOf(node), ...words]);

const onAHealthyNode = (...words: string[]) => ({ nodes }: Cluster) =>
  control(nodes.find((node) => node.isHealthy) ?? nodes[0]!, ...words);

/** Runs a script on the folder of the only node while that is stopped, and waits until it serves. */
async function offline({ nodes: [node] }: Cluster, script: string): Promise<void> {
  await node!.stop();
  await node!.run(["sh", "-ec", `${script}; sync -f .`]);
  await node!.start();
  while (node!.isRunning && !await probe(node!).catch(() => false)) await sleep(100);
}

function restate(count: number, more: Partial<ServerStore>) {
  return defineStore({
    name: `Restate 1.7.12, ${count === 1 ? "one node" : `${count} nodes`}`,
    nodes: count,
    tolerates: { down: count > 1 ? "node" : "none", wiped: "none" },
    bucket: true,
    transactionSize: 1,
    clients: 3,
    padding: true,
    deletes: true,
    timeoutSeconds: 4,
    recoverySeconds: 90,
    variants: { reads: ["exclusive", "shared"] },
    install,
    start: async (node) => [
      ...["env", `RESTATE_WORKER__SNAPSHOTS__DESTINATION=${(await node.bucket()).url}`],
      ...["restate-server", "--no-logo", "-c", "restate.toml"],
    ],
    async create(node, { nodes }) {
      const members = (await control(node, "metadata-server", "list")).match(/ Member /g) ?? [];
      if (members.length < nodes.length) throw new Error("some nodes have not joined");
      const deployment = { uri: await serviceFor(node), use_http_11: true, force: true };
      await post(`http://${node.host}:${node.port + 2}/deployments`, deployment);
      await Promise.all(nodes.map(probe));
    },
    async transact({ host, port }, [operation], { cluster, signal }) {
      const [kind, key, value, padded] = operation!;
      const handler = kind === "read" ? cluster.variant["reads"] : kind;
      const list = await post(
        `http://${host}:${port}/lists/${key}/${handler}`,
        padded ?? value,
        signal,
      );
      return kind === "read" ? [list] : [];
    },
    close: (node) => node.signal("SIGTERM"),
    ...more,
  });
}

/** For a moment after a start, no node is known to be able to take a snapshot. The exit code is still 0. */
const snapshotWith = (...flags: string[]) => async (cluster: Cluster) => {
  const output = await onAHealthyNode("snapshots", "create", ...flags)(cluster);
  if (!output.includes("Snapshot created")) throw new Rejected("no snapshot was created");
};

export default restate(3, {
  // The log is trimmed up to the snapshot, however short it is.
  trimsLogAfter: { commits: 10 },
  maintenance: { snapshot: snapshotWith("--trim-log"), seal: onAHealthyNode("logs", "seal", "0") },
});

/** The documented backup of one node is a copy of its folder. */
export const alone = restate(1, {
  mark: (cluster, { mark }) => offline(cluster, `rm -rf ${mark}; cp -a n1 ${mark}`),
  backtrack: (cluster, { mark }) => offline(cluster, `rm -rf n1; cp -a ${mark} n1`),
  maintenance: {
    snapshot: snapshotWith(),
    // The state is derived anew from the last snapshot and the log, as on a node that is added.
    rebuild: (cluster) => offline(cluster, "rm -rf n1/db"),
  },
});
