import { assertEquals } from "@std/assert";
import { inTempFolder } from "../testing/commands.ts";
import { WalReader, type WalRecord } from "./wal.ts";

/** Of a single etcd 3.4.23, after `put apple 1`, `del apple` and `put pear 2`. */
const WAL = Uint8Array.fromBase64(
  Deno.readTextFileSync(new URL("../testdata/etcd_wal.base64", import.meta.url)),
);
/** As `etcdctl endpoint status` told it, with term 2 and index 7. */
const ID = 0x8e9e05c52164694dn;

for (const step of [WAL.length, 1]) {
  Deno.test(`a WAL that grows in steps of ${step} shows its member, votes and entries`, async () => {
    const records: WalRecord[] = [];
    await inTempFolder((folder) => {
      const reader = new WalReader(`${folder}/wal`);
      assertEquals(reader.read(), []);
      using file = Deno.createSync(`${folder}/wal`);
      file.truncateSync(2 * WAL.length);
      for (let at = 0; at < WAL.length; at += step) {
        file.writeSync(WAL.subarray(at, at + step));
        records.push(...reader.read());
      }
    });
    assertEquals(records[0], { type: "member", id: ID });
    const vote = records.find(({ type }) => type === "vote");
    assertEquals(vote, { type: "vote", term: 2, candidate: ID });
    const entries = records.filter((record) => record.type === "entry");
    assertEquals(
      entries.map(({ term, index, put }) =>
        `${term}/${index}${put ? ` ${put.key}=${put.value}` : ""}`
      ),
      ["1/1", "2/2", "2/3", "2/4", "2/5 apple=1", "2/6", "2/7 pear=2"],
    );
  });
}
