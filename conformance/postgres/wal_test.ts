import { assertEquals, assertThrows } from "@std/assert";
import { readWalContents, WalDumpError } from "./wal.ts";

/** Printed by pg_waldump 15.18. */
const COMMIT = `
rmgr: Heap        len (rec/tot):     54/   406, tx:        728, lsn: 0/00800028, prev 0/00700370, desc: INSERT off 4 flags 0x00, blkref #0: rel 1663/5/16384 blk 0 FPW
rmgr: Btree       len (rec/tot):     53/   173, tx:        728, lsn: 0/008001C0, prev 0/00800028, desc: INSERT_LEAF off 4, blkref #0: rel 1663/5/16389 blk 1 FPW
rmgr: Transaction len (rec/tot):     34/    34, tx:        728, lsn: 0/00800270, prev 0/008001C0, desc: COMMIT 2026-11-21 08:51:14.529904 UTC
`;

Deno.test("the pg_waldump parser reads each record's kind, size, full-page images and files", () => {
  assertEquals(readWalContents(COMMIT), [
    { start: 0x800028n, kind: "INSERT", bytes: 406, images: 1, files: ["16384"] },
    { start: 0x8001c0n, kind: "INSERT_LEAF", bytes: 173, images: 1, files: ["16389"] },
    { start: 0x800270n, kind: "COMMIT", bytes: 34, images: 0, files: [] },
  ]);
});

Deno.test("the pg_waldump parser skips the notice before the first record", () => {
  const preamble = "first record is after 0/800000, at 0/800028, skipping over 40 bytes\n";
  assertEquals(readWalContents(preamble + COMMIT), readWalContents(COMMIT));
});

Deno.test("the pg_waldump parser rejects a line that is not a record, and quotes the line", () => {
  const error = "pg_waldump: error: something";
  assertThrows(() => readWalContents(`${COMMIT}${error}`), WalDumpError, error);
});
