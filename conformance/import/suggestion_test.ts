import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { inTempFolder, runCli } from "../testing/commands.ts";

/** Needs `--allow-ffi`, for DuckDB. */

const CSV = "event,lsn,tx,node\nappended,1,t 1,\nstored,1,,a\nstored,1,,b\ncommitted,1,t 1,\n";

describe("import --suggest", () => {
  it("shows the columns, and a mapping that runs and is checked", () =>
    inTempFolder(async (folder) => {
      const log = `${folder}/log.csv`;
      await Deno.writeTextFile(log, CSV);
      const { out: mapping } = await runCli("import", "--suggest", log);
      assertStringIncludes(mapping, "\n--   event  VARCHAR  stored, ");
      await Deno.writeTextFile(`${folder}/m.sql`, mapping);
      const trace = `${folder}/x.trace`;
      assertEquals((await runCli("import", `${folder}/m.sql`, log, "--out", trace)).code, 0);
      const { code, out } = await runCli("check", trace, "--only", "D1a,D1b");
      assertEquals(code, 0, out);
      assertStringIncludes(out, "holds");
    }));

  for (
    const [what, edit, code] of [
      ["that is correct", (text: string) => text, 0],
      ["that logs no previous terms", (text: string) => text.replace(/,"prev_term":\d/g, ""), 0],
      ["that loses a commit", (text: string) => text.replace("timeout,,", "ok,1,2"), 1],
    ] as const
  ) {
    it(`leads to the verdict on the folder of a Raft cluster ${what}`, () =>
      inTempFolder(async (folder) => {
        for (const name of ["n1.log", "n2.log", "n3.log", "client.csv"]) {
          const log = new URL(`../../docs/examples/raft/${name}`, import.meta.url);
          await Deno.writeTextFile(`${folder}/${name}`, edit(await Deno.readTextFile(log)));
        }
        const [mapping, trace] = [`${folder}/m.sql`, `${folder}/x.trace`];
        const suggested = (await runCli("import", "--suggest", folder)).out;
        await Deno.writeTextFile(mapping, suggested.replace("NULL AS error", "100 AS error"));
        await runCli("import", mapping, folder, "--out", trace);
        assertEquals((await runCli("check", trace)).code, code);
        assertEquals((await runCli("check", trace, "--only", "D1a,D1b")).code, code);
      }));
  }

  const iso = (ms: number) => new Date(ms).toISOString();
  for (
    const [what, timeOf] of Object.entries({
      seconds: (ms: number) => ms / 1000,
      milliseconds: (ms: number) => ms,
      "microseconds in quotes": (ms: number) => `${ms}000`,
      nanoseconds: (ms: number) => ms * 1e6,
      "text with nanoseconds": (ms: number) => iso(ms).replace("Z", "000001Z"),
      "text that drops zeros": (ms: number) => iso(ms).replace(".000", ""),
    })
  ) {
    it(`finds an early answer by times in ${what}, nested fields and the log of a client`, () =>
      inTempFolder(async (folder) => {
        const start = Date.UTC(2026, 0);
        const row = (ms: number, fields: object) =>
          `${JSON.stringify({ time: timeOf(start + ms), ...fields })}\n`;
        const wal = { seq: 1, term: 1 };
        const logs = {
          a: row(0, { msg: "append", wal, tx: "t1" }) + row(125, { msg: "fsync", wal }),
          b: row(500, { msg: "fsync", wal }),
          c: row(500, { msg: "fsync", wal }),
          client: row(250, { status: "ok", tx: "t1", ...wal }),
        };
        for (const [name, text] of Object.entries(logs)) {
          await Deno.writeTextFile(`${folder}/${name}.log`, text);
        }
        const [mapping, trace] = [`${folder}/m.sql`, `${folder}/x.trace`];
        const suggested = (await runCli("import", "--suggest", folder)).out;
        await Deno.writeTextFile(mapping, suggested.replace("NULL AS error", "1000 AS error"));
        assertEquals((await runCli("import", mapping, folder, "--out", trace)).code, 0);
        const text = await Deno.readTextFile(trace);
        assertStringIncludes(text, "/c.log write=2/all ");
        assertStringIncludes(text, `/client.log t=${start + 250}000\n`);
        assertEquals((await runCli("check", trace, "--only", "D1a,D1b")).code, 1);
      }));
  }

  it("says what is left to fill in, and gives no trace until then", () =>
    inTempFolder(async (folder) => {
      for (const node of "ab") await Deno.writeTextFile(`${folder}/${node}.log`, "hello\n");
      const { out } = await runCli("import", "--suggest", folder);
      assertEquals(out.match(/(?<=^-- Fill in: )[^,]+/gm), [
        ...["under write", "under store", "under commit-acked"],
        ...["for NULL", "a time", "under trace"],
      ]);
      await Deno.writeTextFile(`${folder}/m.sql`, out);
      const { code, err } = await runCli("import", `${folder}/m.sql`, folder);
      assertStringIncludes(err, ": no query for write, store, commit-acked selects a row");
      assertEquals(code, 3);
    }));

  for (const [idx, term, rid] of [["idx", "epoch", "rid"], ["slot", "view", "cmd_id"]] as const) {
    it(`maps logs with ${idx}, ${term} and ${rid}, whatever time and kind are called`, () =>
      inTempFolder(async (folder) => {
        let ms = 0;
        const row = (host: string, what: string, fields: object) => {
          const crc = 1e9 + ++ms * 1e8;
          return `${JSON.stringify({ crc, when: 1.79e9 + ms / 1000, host, what, ...fields })}\n`;
        };
        const entry = { [idx]: 1, [term]: 1 };
        const logs = {
          a: row("a", "propose", { ...entry, [rid]: "r1" }) + row("a", "disk", entry) +
            row("a", "peer_ok", { ...entry, peer: "b" }) + row("a", "commit_moved", entry) +
            row("a", "reply_error", { ...entry, [rid]: "r0" }) +
            row("a", "reply_ok", { ...entry, [rid]: "r1" }) +
            row("a", "election_timeout", {}) + row("a", "reply_unknown", { [rid]: "r2" }),
          b: row("b", "disk", { [idx]: 1, [term]: 2, [`entry_${term}`]: 1 }),
        };
        for (const [name, text] of Object.entries(logs)) {
          await Deno.writeTextFile(`${folder}/${name}.log`, text);
        }
        await Deno.writeTextFile(
          `${folder}/m.sql`,
          (await runCli("import", "--suggest", folder)).out,
        );
        const { out, err } = await runCli("import", `${folder}/m.sql`, folder);
        assertEquals([err, ...out.trimEnd().split("\n").slice(3)], [
          "",
          "write lsn=1 pg=p0 prev=0 txn=r1 cpl commit term=1 by=a t=1790000000001000",
          "store seg=a lsn=1 term=1 by=a t=1790000000002000",
          "ack seg=b lsn=1 scl=1 term=1 by=a t=1790000000003000",
          "commit-acked txn=r1 scn=1 term=1 by=a t=1790000000006000",
          "commit-unknown txn=r2 by=a t=1790000000008000",
          "store seg=b lsn=1 term=1 by=b t=1790000000009000",
        ]);
      }));
  }

  it("takes a column of a few texts for the kind, though it knows none of them", () =>
    inTempFolder(async (folder) => {
      const rows = [1, 2, 3, 4].flatMap((n) =>
        ["x", "y", "z"].map((it) => `L${n % 2},${it},${n}\n`)
      );
      await Deno.writeTextFile(`${folder}/x.csv`, `level,what,seq\n${rows.join("")}`);
      const { out } = await runCli("import", "--suggest", `${folder}/x.csv`);
      assertStringIncludes(out, "is on the disk of a segment: what = '...'");
    }));

  it("finds the column that says what happened by its words, and shows them all", () =>
    inTempFolder(async (folder) => {
      const words = ["boot", "vote", "propose", "wal_sync", "peer_ack", "reply_ok"];
      const rows = [1, 2, 3].flatMap((n) => words.map((word) => `op${n},${word},${n}\n`));
      await Deno.writeTextFile(`${folder}/x.csv`, `op,ev,seq\n${rows.join("")}`);
      const { out } = await runCli("import", "--suggest", `${folder}/x.csv`);
      assertEquals(/-- +ev +VARCHAR +(.*)/.exec(out)![1]!.split(", ").sort(), words.toSorted());
      assertEquals(out.match(/(?<=FROM log WHERE ev = ')\w+/g), [
        "propose",
        "wal_sync",
        "reply_ok",
      ]);
    }));
});
