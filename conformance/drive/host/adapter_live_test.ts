/** Tests roles and the operator's calls with real processes, which needs Python and the network. */
import { assert, assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { sleep } from "../../cli/processes.ts";
import { AdapterError } from "../api/adapter.ts";
import {
  type Cluster,
  type Node,
  type ServerStore,
  Unsupported,
  wayFor,
} from "../api/define_store.ts";
import { listenerCommand, openLocalTestbed } from "./testing/local_testbed.ts";

const READ = { volume: "v1", operations: [["read", 0]] } as const;
const N1 = { node: "n1" };

/** Starts a store of two nodes that only listen, with some fields replaced. */
async function openStore(fields: Partial<ServerStore>) {
  let cluster!: Cluster;
  const bed = await openLocalTestbed({
    name: "listeners",
    nodes: 2,
    tolerates: { down: "node", wiped: "node" },
    start: listenerCommand,
    create: (_, ofRun) => cluster = ofRun,
    transact: (node) => node.isRunning ? [[]] : Promise.reject(new Error("no connection")),
    ...fields,
  });
  return Object.assign(bed, { nodes: cluster.nodes, n1: cluster.nodes[0]! });
}

Deno.test("the instances of a store take all transactions, and are listed apart from its storage nodes", async () => {
  await using bed = await openStore({
    replicas: true,
    roles: { sql: { nodes: 2, holdsData: false, start: listenerCommand } },
  });
  const { nodes, instances, readsOnEveryNode } = await bed.hello();
  assertEquals(nodes.map(({ name }) => name), ["n1", "n2"]);
  assertEquals(instances, [{ name: "sql1", az: "az1" }, { name: "sql2", az: "az2" }]);
  assertEquals(readsOnEveryNode, false);
  await bed.crash({ node: "sql1" });
  for (const replica of [{}, {}, { replica: true }, { replica: true }] as const) {
    assertEquals((await bed.transact({ ...READ, ...replica })).node, "sql2");
  }
});

Deno.test("a store's file that answers a read while every node is dead is a mistake, and no pass", async () => {
  await using bed = await openStore({ transact: () => [[]] });
  await Promise.all(bed.nodes.map(({ name }) => bed.crash({ node: name })));
  await assertRejects(async () => await bed.restart(N1), AdapterError, "while every node is dead");
});

Deno.test("wiped disks are untested for a store that tolerates them, but has no repair", async () => {
  await using bed = await openStore({});
  assertStringIncludes((await bed.hello()).untestable!["wipe"]!, "needs `repair`");
});

Deno.test("a store whose client reaches no server is told where the server listens", async () => {
  const transact = () => Promise.reject(new Error("no connection"));
  await assertRejects(
    () => openStore({ transact, recoverySeconds: 0.1 }),
    Error,
    "n1 listens on 127.0.0.1:",
  );
});

Deno.test("a store tolerates only what all of its roles tolerate", async () => {
  const tolerates = { down: "az", wiped: "none" } as const;
  await using bed = await openStore({
    roles: { log: { nodes: 2, tolerates, start: listenerCommand } },
  });
  assertEquals((await bed.hello()).tolerates, { down: "node", wiped: "none", reverted: "none" });
});

Deno.test("the exit of a node's second server is reported with that server's own log", async () => {
  const start = () => ["sh", "-c", "until rm quit 2>&-; do sleep 0.01; done; echo bye; exit 7"];
  await using bed = await openStore({
    roles: { monitor: { nodes: [{ name: "n1", az: "az1" }], start } },
  });
  writeFileSync(`${bed.n1.dir}/quit`, "");
  while (bed.n1.isRunning) await sleep(10);
  const { error = "" } = await bed.transact({ ...READ, ...N1 });
  assertStringIncludes(error, "n1 ended with exit code 7 of its monitor");
  assertStringIncludes(error, "log:\n    bye");
  assertEquals([(await bed.heal(N1)).outcome, bed.n1.isHealthy], ["ok", true]);
});

Deno.test("a run starts from the set-up of the cluster, and a wiped disk from before it", async () => {
  const filesOn = ({ dir }: Node) =>
    ["program", "member"].filter((one) => existsSync(`${dir}/${one}`));
  await using bed = await openStore({
    install: (node) => node.run(["touch", "program"]),
    setUp: ({ nodes }) => Promise.all(nodes.map((node) => node.run(["touch", "member"]))),
    repair: (node) => node.start(),
  });
  assertEquals(filesOn(bed.n1), ["program", "member"]);
  await bed.wipe(N1);
  assertEquals(filesOn(bed.n1), ["program"]);
});

Deno.test("each run of a store has a new state", async () => {
  const states = new Set();
  await using bed = await openStore({ state: () => ({}), mark: ({ state }) => states.add(state) });
  for (const isLastOfRun of [false, true, false]) {
    await bed.mark({ volume: "v1", mark: "m" });
    if (isLastOfRun) await bed.nextRun();
  }
  assertEquals(states.size, 2);
});

Deno.test("a node whose rejoin waits for a quorum does not hold up the rejoin of another", async () => {
  const quorum = Promise.withResolvers<void>();
  await using bed = await openStore({
    recoverySeconds: 3,
    rejoin: ({ name }) => name === "n1" ? quorum.promise : quorum.resolve(),
  });
  for (const { name } of bed.nodes) await bed.crash({ node: name });
  const first = bed.restart(N1);
  while (!bed.n1.isHealthy) await sleep(10);
  const replies = await Promise.all([first, bed.restart({ node: "n2" })]);
  assertEquals(replies.map(({ outcome }) => outcome), ["ok", "ok"]);
});

Deno.test("a repair that a crash interrupts cannot start its node, and is made again at the next restart", async () => {
  const begun = Promise.withResolvers<void>();
  const goOn = Promise.withResolvers<void>();
  const starts: Promise<void>[] = [];
  await using bed = await openStore({
    repair(node) {
      starts.push(starts.length === 0 ? goOn.promise.then(() => node.start()) : node.start());
      begun.resolve();
      return starts.at(-1);
    },
  });
  await bed.wipe(N1);
  const interrupted = bed.restart(N1);
  await begun.promise;
  await bed.crash(N1);
  await assertRejects(() => bed.n1.start(), Error, "n1 is down");
  assertEquals((await interrupted).error, "no answer after a fault");
  assertEquals([(await bed.restart(N1)).outcome, starts.length], ["ok", 2]);
  goOn.resolve();
  await assertRejects(() => starts[0]!, Error, "n1 was killed meanwhile");
  assertEquals([(await bed.restart(N1)).outcome, starts.length], ["ok", 2]);
});

Deno.test("the repeat of an interrupted backtrack begins only when the first attempt has returned", async () => {
  const goOn = Promise.withResolvers<void>();
  let attempts = 0;
  await using bed = await openStore({
    backtrack() {
      attempts++;
      return goOn.promise;
    },
  });
  const request = { volume: "v1", mark: "m" };
  const interrupted = bed.backtrack(request);
  await bed.crash(N1);
  assertEquals((await interrupted).outcome, "unknown");
  const repeat = bed.backtrack(request);
  await bed.restart(N1);
  assertEquals(attempts, 1);
  goOn.resolve();
  assertEquals([(await repeat).outcome, attempts], ["ok", 2]);
});

Deno.test("a store answers `unsupported` by throwing an Unsupported", async () => {
  await using bed = await openStore({ clone: () => Promise.reject(new Unsupported("of a mark")) });
  const reply = await bed.clone({ volume: "v1", as: "v2" });
  assertEquals(reply, { outcome: "unsupported", error: "of a mark" });
});

Deno.test("a fixed leader is the writer, and takes the transactions", async () => {
  await using bed = await openStore({ fixedLeader: "n2" });
  assert((await bed.hello()).capabilities!.includes("writer"));
  const replies = [await bed.writer(READ), await bed.transact(READ), await bed.transact(READ)];
  assertEquals(replies.map(({ node }) => node), ["n2", "n2", "n2"]);
});

Deno.test("a `writer` that names no node is a mistake of the store's file", async () => {
  await using bed = await openStore({ writer: () => "node1" });
  const advice = "`writer` returned 'node1', and not one of n1, n2";
  await assertRejects(async () => await bed.writer(READ), AdapterError, advice);
});

Deno.test("a long trace of a store is passed on in parts, none of which is too long for a reply", async () => {
  const lines = Array.from({ length: 60_000 }, (_, i) => `line ${i}`);
  await using bed = await openStore({ events: () => lines });
  const first = await bed.events({});
  const rest = await bed.events({ from: first.events!.length });
  assertEquals([first.hasMore, rest.hasMore], [true, false]);
  assertEquals([...first.events!, ...rest.events!], lines);
});

Deno.test("a `setUp` that has failed is made again by the next reset, after `install` on empty disks", async () => {
  let attempts = 0;
  await using bed = await openLocalTestbed({
    name: "listener",
    start: listenerCommand,
    transact: () => [[]],
    install: (node) => node.run(["mkdir", "db"]),
    setUp() {
      attempts++;
      if (attempts === 1) throw new Error("not yet");
    },
  }, 2);
  assertEquals([attempts, (await bed.transact(READ)).outcome], [2, "ok"]);
});

Deno.test("a store whose server rejects its first read is shown that request, and no advice about addresses", async () => {
  const transact = () => Promise.reject(new Error("status 400"));
  const { message } = await assertRejects(() => openStore({ transact }), Error);
  assertStringIncludes(message, '`transact` of [["read",0]] keeps failing');
  assert(!message.includes("connect"), message);
});

Deno.test("the reply to a transaction has the way that `wayFor` has chosen for each value", async () => {
  await using bed = await openStore({
    transact(_, operations) {
      for (const [, , value] of operations) wayFor(value ?? 0, ["insert", "upsert"]);
      return [[]];
    },
  });
  const { ways } = await bed.transact({
    volume: "v1",
    operations: [["append", 0, 1], ["read", 0]],
  });
  assertEquals(ways, [{ value: 1, number: 2, of: 2, name: "upsert" }]);
});

Deno.test("an object is hidden in the archive, and not in its copy on the node of a restored volume", async () => {
  const archiveOn = ({ dir }: Node, name: string) => {
    mkdirSync(`${dir}/archive`);
    writeFileSync(`${dir}/archive/${name}`, "");
  };
  await using bed = await openStore({
    archive: { folder: "archive" },
    restore: async (cluster, { as }) => archiveOn(await cluster.spare(as), "copy"),
  });
  archiveOn(bed.n1, "original");
  await bed.restore({ volume: "v1", as: "v2001", time: 0 });
  for (const number of [0, 1]) {
    assertEquals((await bed["hide-object"]({ volume: "v1", number })).object, "archive/original");
    await bed["hide-object"]({ volume: "v1" });
  }
});
