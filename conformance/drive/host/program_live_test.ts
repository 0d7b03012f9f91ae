/** Drives the example adapter in Python on the testbed. Needs redis-server, python3 and root. */
import { assertEquals, assertRejects } from "@std/assert";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { assertCaught, assertPasses, resultsOf } from "../testing/adapters.ts";
import { AdapterError } from "../api/adapter.ts";
import { programStore } from "./program.ts";
import { openLocalTestbed } from "./testing/local_testbed.ts";

const ADAPTER = fileURLToPath(new URL("../../../docs/examples/redis_adapter.py", import.meta.url));
const SCENARIOS = ["power-cut-under-load", "power-cut-after-first-commit"];

Deno.test("Redis with `appendfsync always` survives power cuts when tested through an adapter written in Python", (t) =>
  assertPasses(t, ["python3", ADAPTER], SCENARIOS));

Deno.test("Redis with appendfsync everysec loses commits in a power cut", () =>
  assertCaught(["python3", ADAPTER, "everysec"], SCENARIOS, "commit-is-never-lost"));

/** For each mistake: the Python statement that makes it in `start`, and a part of the error. */
const MISTAKES = {
  "exits": ["import os; os._exit(7)", "python3 ended with exit code 7"],
  "prints a log line": ['print("starting", flush=True)', "python3 wrote a line that is not JSON"],
  "answers start without a command": ["return {}", 'wrong reply to start: "command" is missing'],
} as const;

for (const [mistake, [statement, message]] of Object.entries(MISTAKES)) {
  Deno.test(`the error of \`drive\` names the cause when a user's adapter ${mistake}`, async () => {
    const source = readFileSync(ADAPTER, "utf8").replace(/^def start.*\n/m, `$&    ${statement}\n`);
    const run = () => resultsOf(["python3", "-c", source], SCENARIOS.slice(0, 1));
    await assertRejects(run, AdapterError, message);
  });
}

/** An adapter with an instance, which answers `mark` with the diary of its requests and calls. */
const DIARIST = `
import json, sys
LISTEN = "import signal, socket, sys; s = socket.create_server(('', int(sys.argv[1]))); signal.pause()"
CAPABILITIES = "start install set-up rejoin repair remove-member add-member mark clone changes".split()
diary = []
def call(call, node, **fields):
    print(json.dumps({"id": request["id"], "call": call, "node": node, **fields}), flush=True)
    return json.loads(input())
def answer(op, at=None, **_):
    if op == "hello":
        return {"name": "diarist", "nodes": [{"name": "n1", "az": "a"}], "capabilities": CAPABILITIES,
          "tolerates": {"down": "none", "wiped": "none"}, "roles": {"sql": {"holdsData": False}}}
    server = at and ["/usr/bin/python3", "-c", LISTEN, str(at["port"])]
    if op == "start": return {"command": None if at["isWiped"] else server}
    if op == "mark": return {"outcome": "unsupported", "error": ", ".join(diary)}
    if op == "changes" and "from" in _: return {"outcome": "failed", "isGone": True}
    if op == "changes": return {"changes": [{"position": at["name"], "writes": [["delete", 1]]}]}
    diary.append(f"{op} {at['name']}" if at else op)
    if op == "set-up": diary.append(call("run", "n1", command=["printf", "output"])["output"])
    if op == "clone": diary.append(call("spare", "v2")["at"]["name"])
    if op == "add-member": diary.append(str(at["isRunning"]))
    if op == "add-member": diary.append(str(call("start", "n1", command=server)["at"]["isRunning"]))
    return {"reads": [[]]}
for line in sys.stdin:
    request = json.loads(line)
    print(json.dumps({"id": request["id"], "outcome": "ok", **answer(**request)}), flush=True)
    if request["op"] == "mark": break`;

Deno.test("an adapter program on the testbed has roles, a set-up, calls on nodes, spares, a feed and `unsupported`", async () => {
  const ended = Promise.withResolvers<string>();
  await using bed = await openLocalTestbed(
    await programStore(["python3", "-c", DIARIST], ended.resolve),
  );
  const reader = { volume: "v1", reader: "r1", stream: 1, node: "sql1" };
  assertEquals((await bed.changes(reader)).changes, [{
    position: "sql1",
    writes: [["delete", 1]],
  }]);
  assertEquals((await bed.changes({ ...reader, from: "sql1" })).isGone, true);
  await bed.crash({ node: "sql1" });
  await bed.restart({ node: "sql1" });
  await bed["remove-member"]({ node: "n1" });
  await bed.wipe({ node: "n1" });
  await bed["add-member"]({ node: "n1" });
  await bed.clone({ volume: "v1", as: "v2" });
  assertEquals(await bed.mark({ volume: "v1", mark: "m" }), {
    outcome: "unsupported",
    error: "install n1, install sql1, set-up, output, reset sql1, transact sql1, rejoin sql1, " +
      "remove-member n1, add-member n1, False, True, clone, v2",
  });
  await ended.promise;
});
