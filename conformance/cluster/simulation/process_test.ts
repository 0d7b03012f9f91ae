import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Buffer } from "node:buffer";
import { Random } from "../../../model/checker/mod.ts";
import { VirtualDisk } from "./disk.ts";
import { VirtualNetwork } from "./network.ts";
import { VirtualProcess } from "./process.ts";
import { VirtualTime } from "./virtual_time.ts";

const SYNC_MS = 10;

/** A process that commits a row and then tells a peer, twice in one task. It is killed at a time. */
async function killedAt(ms: number) {
  const time = new VirtualTime();
  const network = new VirtualNetwork(time, { latency: 1, sync: SYNC_MS, byte: 0 }, new Random(1));
  const [node, peer, successor] = ["node", "peer", "node"].map((name) =>
    new VirtualProcess(name, time, (error) => heard.push(`${error}`))
  ) as [VirtualProcess, VirtualProcess, VirtualProcess];
  const heard: string[] = [];
  const endpoint = { host: "peer", port: 1 };
  network.listen(peer, endpoint, (socket) => {
    socket.on("data", (bytes) => heard.push(`${bytes}`));
    socket.on("close", () => heard.push("closed"));
  });
  const disk = new VirtualDisk();
  const sqlite = disk.openBy(node, () => SYNC_MS);
  sqlite.prepare("create table t(v)").run();
  node.soon(() => {
    const socket = network.connect(node, endpoint);
    node.after(50, () => heard.push("timer"));
    for (const nth of [1, 2]) {
      sqlite.begin();
      sqlite.prepare("insert into t values (?)").run(nth);
      sqlite.commit(nth);
      socket.write(Buffer.from(`row ${nth}`));
    }
  });
  await time.advance(ms);
  node.kill();
  await time.advance(100);
  const rows = disk.openBy(successor, () => SYNC_MS).prepare("select v from t").all().length;
  disk.close();
  return { rows, heard };
}

describe("a kill in virtual time undoes what a task has done after that moment", () => {
  it("a process that dies inside a sync loses that transaction, and sends nothing after it", async () => {
    assertEquals(await killedAt(5), { rows: 0, heard: ["closed"] });
    assertEquals(await killedAt(15), { rows: 1, heard: ["row 1", "closed"] });
  });

  it("a process that dies at the end of a sync keeps a transaction of which nobody has heard", async () => {
    assertEquals(await killedAt(19), { rows: 2, heard: ["row 1", "closed"] });
  });

  it("the timers of a killed process do not fire", async () => {
    assertEquals((await killedAt(30)).heard, ["row 1", "row 2", "closed"]);
    assertEquals((await killedAt(60)).heard, ["row 1", "row 2", "timer", "closed"]);
  });
});
