import { MongoClient } from "npm:mongodb@8.0.0";
import { type Cluster, defineStore, type Node } from "@redoubt/redoubt/drive";

type List = { _id: number; values: (number | string)[] };

async function connected<T>({ host, port }: Node, work: (client: MongoClient) => Promise<T>) {
  const client = new MongoClient(`mongodb://${host}:${port}`, {
    directConnection: true,
    serverSelectionTimeoutMS: 1000,
    retryWrites: false,
    readConcern: { level: "majority" },
    writeConcern: { w: "majority", journal: true },
  });
  return await work(client).finally(() => client.close());
}

const running = (database: string, command: object) => ({ nodes }: Cluster) =>
  connected(nodes[0]!, (client) => client.db(database).command(command));

/** A replica set of one member, so that no other copy hides what a disk has lost. */
export default defineStore({
  name: "MongoDB 8.3.7",
  consistency: "snapshot-isolation",
  recoverySeconds: 60,
  start: ({ host, port, dir }) => [
    ...["mongod", "--bind_ip", host, "--port", `${port}`, "--dbpath", dir],
    ...["--replSet", "set", "--oplogSize", "100", "--nounixsocket", "--quiet"],
  ],
  create: (node) =>
    connected(node, async (client) => {
      const { setName } = await client.db("admin").command({ hello: 1 });
      const set = { _id: "set", members: [{ _id: 0, host: `${node.host}:${node.port}` }] };
      if (!setName) await client.db("admin").command({ replSetInitiate: set });
      await client.db("db").createCollection("lists");
    }),
  transact: (node, operations) =>
    connected(node, async (client) => {
      const lists = client.db("db").collection<List>("lists");
      const session = client.startSession();
      session.startTransaction({ readConcern: { level: "snapshot" } });
      const reads = [];
      for (const [kind, _id, value, padded] of operations) {
        if (kind === "read") reads.push((await lists.findOne({ _id }, { session }))?.values ?? []);
        else {
          const change = { $push: { values: padded ?? value } };
          await lists.updateOne({ _id }, change, { session, upsert: true });
        }
      }
      await session.commitTransaction();
      return reads;
    }),
  maintenance: {
    checkpoint: running("admin", { fsync: 1 }),
    compact: running("db", { compact: "lists", force: true }),
  },
});
