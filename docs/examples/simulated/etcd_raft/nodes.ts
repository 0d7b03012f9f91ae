/** etcd's Raft library as nodes. `build.sh` makes the program, which must be on the PATH. */
import { defineNodes } from "@redoubt/redoubt/nodes";

export default defineNodes({
  name: "etcd-raft",
  program: ["etcd_raft"],
  nodes: 3,
  tolerates: { down: "node", wiped: "none" },
  capabilities: ["failover", "remove-member", "add-member"],
  timeoutMs: 150,
});
