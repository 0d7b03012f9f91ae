import { type Document, MongoClient, MongoServerSelectionError } from "npm:mongodb@8.0.0";
import { type Cluster, defineStore, type Node, Rejected } from "@redoubt/redoubt/drive";

type List = { _id: number; values: (number | string)[] };
type Member = { _id: number; host: string };

const address = ({ host, port }: Node) => `${host}:${port}`;
const clients = new Map<string, MongoClient>();

function clientOf(node: Node): MongoClient {
  const known = clients.get(address(node));
  if (known) return known;
  const client = new MongoClient(`mongodb://${address(node)}`, {
    directConnection: true,
    serverSelectionTimeoutMS: 1000,
    minHeartbeatFrequencyMS: 100,
    retryWrites: false,
    writeConcern: { w: "majority", journal: true },
  });
  // A client whose first connection fails closes itself, and rejects every later command.
  client.once("topologyClosed", () => clients.delete(address(node)));
  clients.set(address(node), client);
  return client;
}

const admin = (node: Node, command: Document) =>
  clientOf(node).db("admin").command(command, { timeoutMS: 5000 });

const primaryOf = ({ nodes }: Cluster) =>
  Promise.any(
    nodes.filter((node) => node.isRunning).map(async (node) =>
      (await admin(node, { hello: 1 })).isWritablePrimary ? node : Promise.reject()
    ),
  ).catch(() => Promise.reject(new Rejected("there is no primary")));

/** Adds or removes a member, never by force, and waits until a majority has the new members. */
async function setMember(node: Node, cluster: Cluster, isMember: boolean) {
  const others = cluster.nodes.filter((one) => one !== node && one.isHealthy);
  const primary = await primaryOf(cluster);
  if (primary === node && others[0]) await admin(others[0], { replSetStepUp: 1 });
  const { config } = await admin(primary, { replSetGetConfig: 1 });
  const old: Member[] = config.members;
  const members = old.filter(({ host }) => host !== address(node));
  const member = old.find(({ host }) => host === address(node));
  if (isMember) members.push(member ?? { _id: config.version % 250 + 3, host: address(node) });
  await admin(primary, { replSetReconfig: { ...config, members, version: config.version + 1 } });
}

/** Starts an empty node, and waits until it has copied all data and has a vote. */
async function join(node: Node, cluster: Cluster) {
  await node.start();
  const hasConfig = (await admin(node, { hello: 1 })).setName !== undefined;
  if (!hasConfig) await setMember(node, cluster, true);
  const { votingMembersCount, members } = await admin(await primaryOf(cluster), {
    replSetGetStatus: 1,
  });
  const { secondary, isWritablePrimary } = await admin(node, { hello: 1 });
  const isReady = (secondary || isWritablePrimary) && votingMembersCount === members.length;
  if (!isReady) throw new Error(`${node.name} is still copying`);
}

const onHealthyNodes = (database: string, command: Document) => ({ nodes }: Cluster) =>
  Promise.all(
    nodes.filter((node) => node.isHealthy)
      .map((node) => clientOf(node).db(database).command(command)),
  ).catch((error) => {
    // A node that has just restarted does not listen yet. `drive` repeats a rejected request.
    throw error instanceof MongoServerSelectionError ? new Rejected(error.message) : error;
  });

/** A replica set of three. Its timeouts are shorter than the defaults, to shorten the waits. */
export default defineStore({
  name: "MongoDB 8.3.7",
  nodes: 3,
  tolerates: { down: "az", wiped: "az" },
  replicas: true,
  deletes: true,
  consistency: "snapshot-isolation",
  recoverySeconds: 60,
  start: ({ host, port, dir }) => [
    ...["mongod", "--bind_ip", host, "--port", `${port}`, "--dbpath", dir],
    ...["--replSet", "set", "--oplogSize", "100", "--nounixsocket", "--quiet"],
  ],
  async create(_, cluster) {
    const first = cluster.nodes[0]!;
    const members = cluster.nodes.map((node, _id) => ({ _id, host: address(node) }));
    const settings = { electionTimeoutMillis: 2000, heartbeatIntervalMillis: 500 };
    const { setName } = await admin(first, { hello: 1 });
    if (!setName) await admin(first, { replSetInitiate: { _id: "set", members, settings } });
    const db = clientOf(await primaryOf(cluster)).db("db");
    await db.createCollection("lists", { writeConcern: { w: 3 } });
  },
  async transact(node, operations, { replica }) {
    const lists = clientOf(node).db("db").collection<List>("lists");
    // A secondary has no transactions, but serves the reads of a session from one snapshot.
    await using session = clientOf(node).startSession({ snapshot: replica });
    if (!replica) session.startTransaction({ readConcern: { level: "snapshot" } });
    const reads = [];
    for (const [kind, _id, value, padded] of operations) {
      if (kind === "read") reads.push((await lists.findOne({ _id }, { session }))?.values ?? []);
      else if (kind === "delete") await lists.deleteOne({ _id }, { session });
      else {
        const change = { $push: { values: padded ?? value } };
        await lists.updateOne({ _id }, change, { session, upsert: true });
      }
    }
    if (!replica) await session.commitTransaction();
    return reads;
  },
  writer: async (_, cluster) => (await primaryOf(cluster)).name,
  close: (node) => node.signal("SIGTERM"),
  async failover(cluster, to) {
    const old = await primaryOf(cluster).catch(() => undefined);
    const successors = cluster.nodes.filter((node) => node.isHealthy && node !== old);
    const successor = successors.find((node) => node === to) ?? successors[0];
    if (successor === undefined) throw new Rejected("no other member is healthy");
    await admin(successor, { replSetStepUp: 1 });
  },
  repair: join,
  addMember: join,
  removeMember: (node, cluster) => setMember(node, cluster, false),
  maintenance: {
    checkpoint: onHealthyNodes("admin", { fsync: 1 }),
    compact: onHealthyNodes("db", { compact: "lists", force: true }),
  },
});
