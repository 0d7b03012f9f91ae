// MinIO 2025-01-20, whose program must be on the path. conda-forge has it as `minio-server`.
import { defineStore } from "@redoubt/redoubt/drive";
import { KEYS, OBJECTS, send } from "./helpers/s3_client.ts";

/** Six nodes with one drive each. By default, a write needs four drives and a read needs three. */
export default defineStore({
  name: "MinIO 2025-01-20",
  nodes: ["a1", "a2", "b1", "b2", "c1", "c2"].map((name) => ({ name, az: name[0]! })),
  tolerates: { down: "az", wiped: "none" },
  // The lock that a dead node holds on an object expires after one to two minutes.
  recoverySeconds: 130,
  start: ({ host, port }, { nodes }) => [
    ...["env", `MINIO_ROOT_USER=${KEYS[0]}`, `MINIO_ROOT_PASSWORD=${KEYS[1]}`],
    ...["MINIO_BROWSER=off", "MINIO_UPDATE=off"],
    ...["minio", "server", "--quiet", "--address", `${host}:${port}`],
    ...nodes.map((node) => `http://${node.host}:${node.port}${node.dir}`),
  ],
  async create(first, { nodes }) {
    await send(first, "", { method: "PUT" }, "BucketAlreadyOwnedByYou");
    // A node serves no request until it has found the other drives.
    for (const { host, port } of nodes) {
      const url = `http://${host}:${port}/minio/health/cluster?maintenance=true`;
      if (!(await fetch(url, { method: "HEAD" })).ok) throw new Error(`${host} is not ready`);
    }
  },
  close: (node) => node.signal("SIGTERM"),
  ...OBJECTS,
});
