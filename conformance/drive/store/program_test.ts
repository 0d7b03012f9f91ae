import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { programStore } from "./program.ts";
import type { Cluster, Node } from "./define.ts";

/** A shell adapter that answers `ok` only to a removal and then an addition of n2, and then ends. */
const ADAPTER = `
  read line
  echo '{"id":1,"name":"shell","nodes":[],"tolerates":{"down":"node","wiped":"node"},' \\
    '"capabilities":["start","repair","remove-member","add-member"]}'
  for request in '2,"op":"remove-member"' '3,"op":"add-member"'; do
    read line
    case $line in *$request',"node":"n2","at":{"name":"n2"'*) word=ok;; *) word=failed;; esac
    echo '{"id":'"\${request%,*}"',"outcome":"'$word'"}'
  done`;

it("an adapter program on the testbed is asked to remove a node, and to add it once it is started", async () => {
  const ended = Promise.withResolvers<string>();
  const store = await programStore(["sh", "-c", ADAPTER], ended.resolve);
  let starts = 0;
  const start = () => {
    starts++;
  };
  const node = { name: "n2", start } as unknown as Node;
  const cluster = { nodes: [node] } as unknown as Cluster;
  await store.removeMember!(node, cluster);
  assertEquals(starts, 0);
  await store.addMember!(node, cluster);
  assertEquals([starts, await ended.promise], [1, "sh ended with exit code 0"]);
});
