import { assertEquals, assertThrows } from "@std/assert";
import { parseLine, print, type TraceEvent } from "../../traces/mod.ts";
import { mergeTrace, openJournal } from "./journal.ts";
import type { WalRecord } from "./wal.ts";

Deno.test("every writer appends whole lines, each with who noted it and when", async () => {
  const path = await Deno.makeTempFile();
  try {
    const one = openJournal(path, "a1");
    const other = openJournal(path, "recorder");
    one({ kind: "scl", seg: "a1", lsn: 0x700038n });
    other({ kind: "commit-acked", txn: "7" }, "client1");
    one({ kind: "scl", seg: "a1", lsn: 0x700070n });
    const events = (await Deno.readTextFile(path)).trimEnd().split("\n").map((line) =>
      parseLine(line)!
    );
    assertEquals(events.map(({ kind, by }) => [kind, by]), [
      ["scl", "a1"],
      ["commit-acked", "client1"],
      ["scl", "a1"],
    ]);
    const times = events.map(({ t }) => t!);
    assertEquals(times, times.toSorted((a, b) => Number(a - b)));
  } finally {
    await Deno.remove(path);
  }
});

const START = { pg: "1", timeline: { id: 1, start: 100n }, writer: "primary" };
/** Two records of transaction 7, the second its commit, and one of no transaction. */
const RECORDS: readonly WalRecord[] = [
  { start: 100n, end: 110n, prev: 90n, txn: "7", commit: false },
  { start: 110n, end: 120n, prev: 100n, txn: "7", commit: true },
  { start: 120n, end: 130n, prev: 110n, commit: false },
];
const scl = (lsn: bigint): TraceEvent => ({ kind: "scl", seg: "a1", lsn });
const ACKED: TraceEvent = { kind: "commit-acked", txn: "7" };

function lines(...seen: TraceEvent[]): string[] {
  return mergeTrace(seen, RECORDS, START).map((event) => print(event));
}

Deno.test("a record stands just before the first report that covers all of it", () => {
  assertEquals(lines(scl(100n), scl(115n), scl(130n)), [
    "scl seg=a1 lsn=100 term=1",
    "write lsn=110 pg=1 prev=100 txn=7 cpl term=1 by=primary",
    "scl seg=a1 lsn=115 term=1",
    "write lsn=120 pg=1 prev=110 txn=7 cpl commit term=1 by=primary",
    "write lsn=130 pg=1 prev=120 cpl term=1 by=primary",
    "scl seg=a1 lsn=130 term=1",
  ]);
});

Deno.test("a record that only an acknowledgement shows stands before that", () => {
  assertEquals(lines(ACKED), [
    "write lsn=110 pg=1 prev=100 txn=7 cpl term=1 by=primary",
    "write lsn=120 pg=1 prev=110 txn=7 cpl commit term=1 by=primary",
    "commit-acked txn=7 scn=120 term=1",
  ]);
});

Deno.test("records that nothing shows are left out, and none is written twice", () => {
  assertEquals(lines(scl(129n), scl(129n), ACKED).filter((line) => line.startsWith("write")), [
    "write lsn=110 pg=1 prev=100 txn=7 cpl term=1 by=primary",
    "write lsn=120 pg=1 prev=110 txn=7 cpl commit term=1 by=primary",
  ]);
});

Deno.test("an acknowledgement of a transaction without a commit record is rejected", () => {
  const stranger: TraceEvent = { kind: "commit-acked", txn: "8" };
  assertThrows(() => lines(stranger), RangeError, "transaction 8 was acknowledged");
});

Deno.test("an asynchronous commit may have no record: the primary crashed before it wrote one", () => {
  assertEquals(lines({ kind: "commit-acked", txn: "8", async: true }), [
    "commit-acked txn=8 async",
  ]);
});
