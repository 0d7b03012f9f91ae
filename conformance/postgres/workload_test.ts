import { assertEquals } from "@std/assert";
import { print } from "../../traces/mod.ts";
import type { QueryResult } from "./connections.ts";
import { askForCommit } from "./workload.ts";

const answer = (command: string, ...warnings: readonly string[]): QueryResult => ({
  rows: [],
  command,
  warnings,
});
const error = (severity: string | undefined, message: string) =>
  Object.assign(new Error(message), severity && { severity });

/** What the server says to a `COMMIT`, what the client knows then, and whether it can go on. */
const ANSWERS: readonly [QueryResult | Error, knows: string, isConnected: boolean][] = [
  [answer("COMMIT"), "commit-acked txn=7", true],
  [answer("ROLLBACK"), "commit-failed txn=7 why=rollback", true],
  [answer("COMMIT", "cancelled"), "commit-unknown txn=7 why=cancelled", true],
  [error("ERROR", "duplicate"), "commit-failed txn=7 why=duplicate", true],
  [error("FATAL", "shutdown"), "commit-unknown txn=7 why=shutdown", false],
  [error(undefined, "ECONNRESET"), "commit-unknown txn=7 why=ECONNRESET", false],
];

Deno.test("a client takes for success or failure only what the server says is one", async () => {
  for (const [said, knows, isConnected] of ANSWERS) {
    const query = () => said instanceof Error ? Promise.reject(said) : Promise.resolve(said);
    const seen: string[] = [];
    const goesOn = await askForCommit(query, "7", (event) => seen.push(print(event)));
    assertEquals([...seen, goesOn], ["commit-requested txn=7", knows, isConnected]);
  }
});
