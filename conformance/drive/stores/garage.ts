// Garage 2.2.0, whose program must be on the path. conda-forge has it as `garage`.
import { writeFileSync } from "node:fs";
import { defineStore, type Node, type ServerStore, wayFor } from "@redoubt/redoubt/drive";
import { KEYS, OBJECTS, send } from "./helpers/s3_client.ts";

const GARAGE = ["garage", "-c", "garage.toml"];
const garage = (node: Node, ...args: string[]) => node.run([...GARAGE, ...args]);

/** Garage syncs nothing by default. Its manual names SQLite as the engine for unclean shutdowns. */
const settingsOf = ({ host, port, dir }: Node, peers: readonly string[]) => `
metadata_dir = "${dir}/meta"
data_dir = "${dir}/data"
db_engine = "sqlite"
metadata_fsync = true
data_fsync = true
replication_factor = 3
rpc_bind_addr = "${host}:${port + 1}"
rpc_public_addr = "${host}:${port + 1}"
rpc_secret = "${KEYS[1]}"
bootstrap_peers = ${JSON.stringify(peers)}
[s3_api]
api_bind_addr = "${host}:${port}"
s3_region = "us-east-1"
`;

const configure = (node: Node, peers: readonly string[]) =>
  writeFileSync(`${node.dir}/garage.toml`, settingsOf(node, peers));

const GARAGE_STORE = {
  name: "Garage 2.2.0",
  nodes: 3,
  tolerates: { down: "az", wiped: "none" },
  // Garage promises that a read sees every acknowledged write, but not that it is linearizable.
  consistency: "serializable",
  recoverySeconds: 45,
  async setUp({ nodes }) {
    const first = nodes[0]!;
    const peers: string[] = [];
    for (const node of nodes) {
      configure(node, []);
      await node.start();
      const address = (await garage(node, "node", "id", "--quiet")).trim();
      if (node !== first) await garage(first, "node", "connect", address);
      await garage(first, "layout", "assign", address.slice(0, 16), "-z", node.az, "-c", "1G");
      peers.push(address);
    }
    for (const node of nodes) configure(node, peers);
    await garage(first, "layout", "apply", "--version", "1");
    await garage(first, "key", "import", "--yes", ...KEYS);
    await garage(first, "bucket", "create", "lists");
    await garage(first, "bucket", "allow", "lists", "--read", "--write", "--key", KEYS[0]);
  },
  start: () => [...GARAGE, "server"],
  close: (node) => node.signal("SIGTERM"),
  ...OBJECTS,
} satisfies ServerStore;

export default defineStore(GARAGE_STORE);

/** Some objects are written under another name, and then copied into place. */
export const withCopies = defineStore({
  ...GARAGE_STORE,
  // The store above shows what a power cut does.
  survivesPowerCuts: false,
  async transact(node, operations, options) {
    const [kind, key, value, list] = operations[0]!;
    const isCopied = kind === "overwrite" && wayFor(value, ["put", "copy"]) === "copy";
    if (!isCopied) return await OBJECTS.transact(node, operations, options);
    const { signal } = options;
    await send(node, `/draft-${value}`, { method: "PUT", body: list, signal });
    const headers = { "x-amz-copy-source": `/lists/draft-${value}` };
    await send(node, `/${key}`, { method: "PUT", headers, signal });
    return [];
  },
});
