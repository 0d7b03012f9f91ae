import { assertEquals } from "@std/assert";
import { parse } from "../../traces/mod.ts";
import { traceText } from "../recording/phases.ts";
import { firstViolation } from "../testing/etcd_recordings.ts";
import { Observer } from "./observer.ts";
import type { WalRecord } from "./wal.ts";

const HEADER = parse(`trace version=2 clock=order terms
declares kinds=write,store,truncate,recovery,commit-acked
group pg=etcd members=m1,m2,m3 write=2/all read=2/all
initial lsn=0
`);

const entry = (term: number, index: number, key?: string) =>
  ({ type: "entry", term, index, put: key ? { key, value: "v" } : undefined }) as const;
const vote = (term: number, candidate: bigint) => ({ type: "vote", term, candidate }) as const;

/** Members that have elected m1, and whose WALs go on like this, one record for each read. */
function observe(...wals: WalRecord[][]): Observer {
  const observer = new Observer();
  for (const [i, more] of wals.entries()) {
    const id = BigInt(i + 1);
    const wal: WalRecord[] = [{ type: "member", id }, vote(2, 1n), entry(2, 1), ...more];
    observer.watch(`m${id}`, { read: () => wal.splice(0, 1) });
  }
  return observer;
}

for (const holders of [0, 1, 2]) {
  Deno.test(`an acknowledgement is checked against the WALs: ${holders} of 3 have the key`, async () => {
    const observer = observe(...[0, 1, 2].map((i) => i < holders ? [entry(2, 2, "k")] : []));
    observer.noteAck("k", "c1");
    const code = holders === 0 ? "C7" : "C2";
    const violation = await firstViolation([...HEADER, ...observer.events], code);
    assertEquals(violation?.kind, holders < 2 ? "commit-acked" : undefined);
  });
}

Deno.test("entries that are read at once are emitted in causal order", () => {
  const observer = observe(
    [vote(3, 1n), entry(3, 2)],
    [entry(2, 2, "k"), vote(3, 3n), entry(3, 2)],
    [vote(3, 3n), entry(3, 2)],
  );
  observer.note({ kind: "crash", node: "m1" });
  assertEquals(traceText(observer.events).trim().split("\n").slice(5), [
    "write lsn=2 pg=etcd prev=1 page=k txn=k cpl commit value=v term=2",
    "store seg=m2 lsn=2 term=2",
    "recovery vepoch=3 responders=m2,m3 from=1 term=2 by=m3",
    "write lsn=2 pg=etcd prev=1 cpl pterm=2 term=3",
    "store seg=m1 lsn=2 term=3",
    "truncate seg=m2 vepoch=3 from=1 to=2 term=2",
    "store seg=m2 lsn=2 term=3",
    "store seg=m3 lsn=2 term=3",
    "crash node=m1",
  ]);
});
