// Three servers on PySyncObj, a Raft library, with a journal and a dump. Needs Debian's python3-pysyncobj.
import { defineStore, type Node } from "@redoubt/redoubt/drive";

const raftAddress = ({ host, port }: Node) => `${host}:${port + 1}`;

async function call(node: Node, name: string, argument = {}, signal = AbortSignal.timeout(1000)) {
  const request = { method: "POST", body: JSON.stringify(argument), signal };
  const response = await fetch(`http://${node.host}:${node.port}/${name}`, request);
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

export default defineStore({
  name: "PySyncObj 0.3.11",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  // PySyncObj never syncs its journal.
  survivesPowerCuts: false,
  trimsLogAfter: { commits: 10 },
  start: (node, { nodes }) => [
    ...["/usr/bin/python3", `${import.meta.dirname}/server.py`, node.host, `${node.port}`],
    ...[node, ...nodes.filter((peer) => peer !== node)].map(raftAddress),
  ],
  // Values have no padding, with which a start takes much longer.
  transact: (node, operations, { signal }) =>
    call(node, "transact", operations.map((operation) => operation.slice(0, 3)), signal),
  async writer(node, { nodes }) {
    const leader = await call(node, "leader");
    return nodes.find((one) => raftAddress(one) === leader)?.name;
  },
  maintenance: {
    async compact({ nodes }) {
      for (const node of nodes) if (node.isHealthy) await call(node, "compact");
    },
  },
});
