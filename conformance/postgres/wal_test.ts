import { assertEquals, assertThrows } from "@std/assert";
import { Buffer } from "node:buffer";
import { inTempFolder } from "../testing/commands.ts";
import {
  endOf,
  firstDifference,
  readMessage,
  readWalContents,
  readWalDump,
  segmentName,
  segmentStart,
  startAfter,
  startAfterSwitch,
  statusMessage,
  WalDumpError,
  type WalLayout,
  WalStore,
} from "./wal.ts";

const MIB: WalLayout = { page: 8192n, segment: 1n << 20n };

Deno.test("a record ends behind its padding to eight bytes", () => {
  assertEquals(endOf(0x800270n, 34n, MIB), 0x800298n);
  assertEquals(endOf(0x800318n, 64n, MIB), 0x800358n);
});

Deno.test("a record that fills its page ends at the border, and the next starts behind a header", () => {
  assertEquals(endOf(0xa11d18n, 740n, MIB), 0xa12000n);
  assertEquals(startAfter(0xa12000n, MIB), 0xa12018n);
});

Deno.test("a record that goes on in the next segment leaves room for its long header", () => {
  assertEquals(endOf(0xaffd20n, 1085n, MIB), 0xb00188n);
});

Deno.test("a record over several pages leaves room for the header of each", () => {
  const page = MIB.page - 24n;
  assertEquals(endOf(0x2018n, 3n * page, MIB), 0x8000n);
  assertEquals(endOf(0x2018n, 3n * page + 1n, MIB), 0x8000n + 24n + 8n);
});

Deno.test("a record that ends inside a page is followed at once", () => {
  assertEquals(startAfter(0x800298n, MIB), 0x800298n);
});

Deno.test("a segment switch is followed by the next segment, even from its very end", () => {
  assertEquals(startAfterSwitch(0x800640n, MIB), 0x900028n);
  assertEquals(startAfterSwitch(0x900000n, MIB), 0x900028n);
});

Deno.test("segments start at multiples of their size and are named as PostgreSQL names them", () => {
  assertEquals(segmentStart(0x7cb200n, MIB), 0x700000n);
  assertEquals(segmentName(0x7cb200n, 1, MIB), "000000010000000000000007");
  const usual: WalLayout = { page: 8192n, segment: 16n << 20n };
  assertEquals(segmentName((2n << 32n) + 0x1ff0000n, 3, usual), "000000030000000200000001");
});

const SMALL_SEGMENTS: WalLayout = { page: 8192n, segment: 1n << 20n };

/** Printed by pg_waldump 15.18. */
const COMMIT = `
rmgr: Heap        len (rec/tot):     54/   406, tx:        728, lsn: 0/00800028, prev 0/00700370, desc: INSERT off 4 flags 0x00, blkref #0: rel 1663/5/16384 blk 0 FPW
rmgr: Btree       len (rec/tot):     53/   173, tx:        728, lsn: 0/008001C0, prev 0/00800028, desc: INSERT_LEAF off 4, blkref #0: rel 1663/5/16389 blk 1 FPW
rmgr: Transaction len (rec/tot):     34/    34, tx:        728, lsn: 0/00800270, prev 0/008001C0, desc: COMMIT 2026-11-21 08:51:14.529904 UTC
`;
const SWITCH = `
rmgr: Transaction len (rec/tot):     34/    34, tx:        732, lsn: 0/00800550, prev 0/00800510, desc: ABORT 2026-11-21 08:51:14.603210 UTC
rmgr: Standby     len (rec/tot):     50/    50, tx:          0, lsn: 0/00800578, prev 0/00800550, desc: RUNNING_XACTS nextXid 733 latestCompletedXid 732 oldestRunningXid 733
rmgr: XLOG        len (rec/tot):    114/   114, tx:          0, lsn: 0/008005B0, prev 0/00800578, desc: CHECKPOINT_ONLINE redo 0/800578; tli 1; prev tli 1; fpw true
rmgr: XLOG        len (rec/tot):     24/    24, tx:          0, lsn: 0/00800628, prev 0/008005B0, desc: SWITCH 
rmgr: Heap        len (rec/tot):     54/   714, tx:        733, lsn: 0/00900028, prev 0/00800628, desc: INSERT off 9 flags 0x00, blkref #0: rel 1663/5/16384 blk 0 FPW
`;
const PAGE_FILLED = `
rmgr: Heap        len (rec/tot):    740/   740, tx:        736, lsn: 0/00A11D18, prev 0/00A11CD8, desc: INSERT off 6 flags 0x00, blkref #0: rel 1663/5/24576 blk 5
rmgr: Btree       len (rec/tot):     64/    64, tx:        736, lsn: 0/00A12018, prev 0/00A11D18, desc: INSERT_LEAF off 63, blkref #0: rel 1663/5/24578 blk 1
`;
const SEGMENT_CROSSED = `
rmgr: Heap        len (rec/tot):   1085/  1085, tx:        763, lsn: 0/00AFFD20, prev 0/00AFFCE0, desc: INSERT off 4 flags 0x00, blkref #0: rel 1663/5/24576 blk 114
rmgr: Btree       len (rec/tot):     64/    64, tx:        763, lsn: 0/00B00188, prev 0/00AFFD20, desc: INSERT_LEAF off 57, blkref #0: rel 1663/5/24578 blk 5
`;

Deno.test("a record is told with its kind, its bytes, its images and the files it changes", () => {
  assertEquals(readWalContents(COMMIT), [
    { start: 0x800028n, kind: "INSERT", bytes: 406, images: 1, files: ["16384"] },
    { start: 0x8001c0n, kind: "INSERT_LEAF", bytes: 173, images: 1, files: ["16389"] },
    { start: 0x800270n, kind: "COMMIT", bytes: 34, images: 0, files: [] },
  ]);
});

Deno.test("a commit record is told with its transaction, its start and its end", () => {
  const records = readWalDump(COMMIT, SMALL_SEGMENTS);
  assertEquals(records.map(({ commit }) => commit), [false, false, true]);
  assertEquals(records[2], {
    start: 0x800270n,
    end: 0x800298n,
    prev: 0x8001c0n,
    txn: "728",
    commit: true,
  });
});

Deno.test("an abort is no commit, and a record of no transaction has none", () => {
  const records = readWalDump(SWITCH, SMALL_SEGMENTS);
  assertEquals(records.some(({ commit }) => commit), false);
  assertEquals(records.map(({ txn }) => txn), ["732", undefined, undefined, undefined, "733"]);
});

Deno.test("ends fit the next start at a page border, in a new segment and after a switch", () => {
  assertEquals(readWalDump(PAGE_FILLED, SMALL_SEGMENTS)[0]!.end, 0xa12000n);
  assertEquals(readWalDump(SEGMENT_CROSSED, SMALL_SEGMENTS)[0]!.end, 0xb00188n);
  assertEquals(readWalDump(SWITCH, SMALL_SEGMENTS)[3]!.end, 0x800640n);
});

Deno.test("what pg_waldump says before the first record is passed over", () => {
  const preamble = "first record is after 0/800000, at 0/800028, skipping over 40 bytes\n";
  assertEquals(readWalDump(preamble + COMMIT, SMALL_SEGMENTS), readWalDump(COMMIT, SMALL_SEGMENTS));
});

Deno.test("a missing record is found, by the back-link of the one after it", () => {
  const torn = COMMIT.split("\n").filter((line) => !line.startsWith("rmgr: Btree")).join("\n");
  assertThrows(
    () => readWalDump(torn, SMALL_SEGMENTS),
    WalDumpError,
    "its back-link names 0/8001C0",
  );
});

Deno.test("a length that does not lead to the next record is found", () => {
  const longer = COMMIT.replace("53/   173", "53/   181");
  assertThrows(
    () => readWalDump(longer, SMALL_SEGMENTS),
    WalDumpError,
    "was computed to end at 0/800278",
  );
});

Deno.test("a line that is no record is an error that shows it", () => {
  const error = "pg_waldump: error: something";
  assertThrows(() => readWalDump(`${COMMIT}${error}`, SMALL_SEGMENTS), WalDumpError, error);
});

/** Segments of 64 bytes, so that a test crosses them. */
const TINY: WalLayout = { page: 32n, segment: 64n };
const BASE = 128n;
const FILES = ["000000010000000000000002", "000000010000000000000003"];

const bytes = (length: number) => Uint8Array.from({ length }, (_, i) => i);

Deno.test("a store starts at its base and ends where its bytes do", () =>
  inTempFolder((folder) => {
    const store = new WalStore(folder, BASE, TINY);
    assertEquals(store.end, BASE);
    store.write(bytes(10));
    assertEquals(store.end, BASE + 10n);
    store.close();
  }));

Deno.test("a copy differs at the first byte that is wrong or missing, in the files of its timeline", () =>
  inTempFolder((folder) => {
    const copies = [`${folder}/one`, `${folder}/other`] as const;
    for (const copy of copies) {
      Deno.mkdirSync(copy);
      for (const name of FILES) Deno.writeFileSync(`${copy}/${name}`, bytes(64));
    }
    const upTo = (to: bigint, timeline = { id: 1, start: BASE }) =>
      firstDifference(copies, { from: BASE + 5n, to, timeline }, TINY);
    assertEquals([upTo(256n), upTo(257n)], [undefined, 256n]);
    const forked = { id: 2, start: 200n };
    assertEquals([upTo(200n, forked), upTo(201n, forked)], [undefined, 192n]);
    Deno.writeFileSync(`${copies[0]}/${FILES[1]}`, bytes(64).with(3, 99));
    assertEquals([upTo(195n), upTo(196n)], [undefined, 195n]);
  }));

Deno.test("bytes go on in the next segment file, without a gap", () =>
  inTempFolder((folder) => {
    const store = new WalStore(folder, BASE, TINY);
    store.write(bytes(100));
    store.close();
    const [first, second] = FILES.map((name) => Deno.readFileSync(`${folder}/${name}`));
    assertEquals([...first!, ...second!], [...bytes(100)]);
    assertEquals(first!.length, 64);
  }));

Deno.test("a store that is opened again goes on where its files end", () =>
  inTempFolder((folder) => {
    const store = new WalStore(folder, BASE, TINY);
    store.write(bytes(100));
    store.close();
    const again = new WalStore(folder, BASE, TINY);
    assertEquals(again.end, BASE + 100n);
    again.write(bytes(28));
    assertEquals(again.end, BASE + 128n);
    again.close();
    const full = new WalStore(folder, BASE, TINY);
    assertEquals(full.end, BASE + 128n);
    full.close();
  }));

Deno.test("a base inside a segment is rejected", () =>
  inTempFolder((folder) => {
    assertThrows(() => new WalStore(folder, BASE + 1n, TINY), RangeError, "starts no segment");
  }));

function walMessage(start: bigint, bytes: readonly number[]): Buffer {
  const message = Buffer.alloc(25 + bytes.length);
  message.write("w");
  message.writeBigUInt64BE(start, 1);
  message.writeBigUInt64BE(start + BigInt(bytes.length), 9);
  message.set(bytes, 25);
  return message;
}

Deno.test("WAL comes with the place of its first byte", () => {
  const message = readMessage(walMessage(0x700000n, [1, 2, 3]));
  assertEquals(message, { kind: "wal", start: 0x700000n, bytes: new Uint8Array([1, 2, 3]) });
});

Deno.test("WAL that was read stays as it is when the client uses its buffer again", () => {
  const buffer = walMessage(0x700000n, [1, 2, 3]);
  const message = readMessage(buffer);
  buffer.fill(0xff);
  assertEquals(message.kind === "wal" && message.bytes, new Uint8Array([1, 2, 3]));
});

Deno.test("a message in the middle of a larger buffer is read from its own start", () => {
  const larger = Buffer.concat([Buffer.from("noise"), walMessage(7n, [9])]);
  const message = readMessage(larger.subarray(5));
  assertEquals(message, { kind: "wal", start: 7n, bytes: new Uint8Array([9]) });
});

Deno.test("a keepalive says whether the server wants an answer", () => {
  const quiet = Buffer.alloc(18);
  quiet.write("k");
  assertEquals(readMessage(quiet), { kind: "keepalive", reply: false });
  quiet[17] = 1;
  assertEquals(readMessage(quiet), { kind: "keepalive", reply: true });
});

Deno.test("a message of an unknown kind is rejected", () => {
  assertThrows(() => readMessage(Buffer.from("x")), RangeError, "unknown kind: 120");
});

Deno.test("a status says what is flushed, and the time since 2000", () => {
  const second = 1_000_000n;
  const status = Buffer.from(statusMessage(0x700038n, 946_684_800n * second + 5n));
  assertEquals(status.length, 34);
  assertEquals(status.toString("latin1", 0, 1), "r");
  assertEquals(status.readBigUInt64BE(1), 0x700038n); // written
  assertEquals(status.readBigUInt64BE(9), 0x700038n); // flushed
  assertEquals(status.readBigUInt64BE(17), 0n); // applied
  assertEquals(status.readBigInt64BE(25), 5n);
  assertEquals(status[33], 0);
});
