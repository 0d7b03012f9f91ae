import { assert, assertEquals, assertRejects } from "@std/assert";
import { runToEnd } from "../cli/processes.ts";
import { inTempFolder } from "../cli/testing/commands.ts";
import { defineNodes } from "./api/define_nodes.ts";
import { simulateNodes } from "./simulate_nodes.ts";
import { exampleNamed } from "./testing/examples.ts";

const etcdRaft = await exampleNamed("etcd_raft/nodes.ts");

async function builtIn(folder, ...options) {
  const program = `${folder}/etcd_raft`;
  const { success, stderr } = await runToEnd("docs/examples/simulated/etcd_raft/build.sh", [
    program,
    ...options,
  ]);
  assert(success, stderr);
  return defineNodes({ ...etcdRaft.definitionOfNodes, program: [program] });
}

Deno.test("etcd's Raft library holds, with transfers of leadership and changes of members", () =>
  inTempFolder(async (folder) => {
    const { unreached } = await simulateNodes(await builtIn(folder), { runs: 200, out: folder });
    assertEquals(unreached, []);
  }));

Deno.test("etcd's Raft library serves a stale read without its fix for reads before the first commit", () =>
  inTempFolder(async (folder) => {
    const store = await builtIn(folder, "--unfixed");
    const { result } = await assertRejects(() => simulateNodes(store, { out: folder }));
    assertEquals(result.failure.rule, "writer-is-strictly-serializable");
  }));
