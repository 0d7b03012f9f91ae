import { assertEquals } from "@std/assert";
import { inTempFolder } from "../../../cli/testing/commands.ts";
import { traceOfLogs } from "../../api/trace_of_logs.ts";
import { logsAmong } from "./log_names.ts";

const MAPPING = new URL(
  "../../../../docs/examples/zookeeper_ensemble/mapping.sql",
  import.meta.url,
);

Deno.test("the mapping of ZooKeeper links a transaction that was logged twice to the one before it", () =>
  inTempFolder(async (folder) => {
    const lines = [1, 2, 3, 2, 3, 4].map((n) => `session 0x1 zxid 0x10000000${n} create /${n},\n`);
    Deno.writeTextFileSync(`${folder}/zk1.txt`, lines.join(""));
    Deno.writeTextFileSync(`${folder}/client.csv`, `path,zxid\n/1,${0x100000001}\n`);
    const trace = await traceOfLogs(MAPPING, [`${folder}/zk1.txt`, `${folder}/client.csv`]);
    const links = trace.flatMap((line) => /^write .* prev=(\S+)/.exec(line)?.[1] ?? []);
    assertEquals(links.slice(1), ["1/1", "1/2", "1/3"]);
  }));

Deno.test("the logs of ZooKeeper are read in order beyond the fifteenth epoch", () => {
  const logs = ["log.100000001", "log.f00000001", "log.1000000001"];
  assertEquals(logsAmong(["snapshot.0", ...logs].sort()), logs);
});
