// dqlite: SQLite whose pages travel in a Raft log. Needs `dqlite-demo` of Debian's go-dqlite.
import { defineStore, type Node } from "@redoubt/redoubt/drive";

const peerOf = ({ host, port }: Node) => `${host}:${port + 1}`;

const ask = (node: Node, command: string) =>
  node.run(["timeout", "2", "dqlite", "-s", peerOf(node), "demo", command]);

export default defineStore({
  name: "dqlite 1.11.1",
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  transactionSize: 1,
  overwrites: true,
  // A snapshot is taken after 1,024 entries. The number also allows for 8,192 older ones that are kept.
  trimsLogAfter: { commits: 9300 },
  timeoutSeconds: 4,
  recoverySeconds: 90,
  start: (node, { nodes: [first] }) => [
    ...[
      "dqlite-demo",
      "--dir",
      node.dir,
      "--api",
      `${node.host}:${node.port}`,
      "--db",
      peerOf(node),
    ],
    ...node === first ? [] : ["--join", peerOf(first!)],
  ],
  async create(_, { nodes }) {
    const members = await ask(nodes[0]!, ".cluster");
    if (members.match(/voter/g)?.length !== nodes.length) throw new Error(members);
  },
  async transact({ host, port }, [operation], { signal }) {
    const [kind, key, , body] = operation!;
    const request = kind === "read" ? { signal } : { signal, method: "PUT", body: body! };
    const answer = await (await fetch(`http://${host}:${port}/${key}`, request)).text();
    if (answer.includes("no rows in result set")) return [[]];
    if (answer.startsWith("Error")) throw new Error(answer);
    return kind === "read" ? [JSON.parse(answer)] : [];
  },
  async writer(node, { nodes }) {
    const leader = (await ask(node, ".leader")).trim();
    return nodes.find((one) => peerOf(one) === leader)?.name;
  },
  close: (node) => node.signal("SIGTERM"),
});
