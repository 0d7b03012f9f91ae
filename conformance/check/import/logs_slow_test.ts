import { assertEquals, assertMatch, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Buffer } from "node:buffer";
import { HEADER, imported } from "./testing/imported.ts";

type Logs = Parameters<typeof imported>[1];

/** A mapping with one query, whose columns are `txn` and perhaps `t` or `scn`. */
const acked = (columns: string, rest = "") =>
  `${HEADER}-- commit-acked\nSELECT file, row, ${columns} FROM log ${rest};`;

/** The fields of the imported events, from the value of `txn` on. */
async function events(mapping: string | Uint8Array, logs: Logs): Promise<string[]> {
  const { out, err } = await imported(mapping, logs);
  assertEquals(err, "");
  return [...out.match(/(?<=txn=).*/g)!];
}

async function assertRejected(mapping: string, logs: Logs, ...parts: string[]): Promise<void> {
  const { code, err } = await imported(mapping, logs);
  for (const part of parts) assertStringIncludes(err, part);
  assertEquals(code, 3);
}

const csv = (header: string, ...rows: string[]) => `${[header, ...rows].join("\n")}\n`;

describe("`import` keeps names as the log has them", () => {
  const numbers = Array.from({ length: 30_000 }, (_, i) => `${i}`);
  for (const name of ["0-1-5", "1:10", "1.10", "1e5", "0x1F", "True", "'a'"]) {
    it(`\`import\` keeps the name ${name} of a CSV log, beside a computed column`, async () => {
      const log = csv("txn,n", `${name},0x10`);
      const found = await events(acked("txn, n + 1 AS scn"), { "a.csv": log });
      assertEquals(found.map((line) => line.replaceAll('"', "")), [`${name} scn=17`]);
    });
  }

  it("`import` keeps a fraction that follows 30,000 whole numbers", async () => {
    const found = await events(acked("txn"), { "a.csv": csv("txn", ...numbers, "7.4") });
    assertEquals(found.at(-1), "7.4");
  });

  it("`import` keeps names whose types differ between logs", async () => {
    const logs = { "a.csv": "txn\ntrue\n", "b.csv": "txn\n1\n" };
    assertEquals(await events(acked("txn"), logs), ["true", "1"]);
    const mixed = { "a.csv": "txn\na\n", "b.json": '{"txn":1}\n{"txn":"x"}' };
    assertEquals(await events(acked("txn"), mixed), ["a", "1", "x"]);
  });

  it("`import` keeps JSON numbers and nested strings as they are written", async () => {
    const log = '{"n":1.10,"a":{"b":["0-1-5"]},"s":0.50}\n{"n":1.1,"a":{"b":["0-1-6"]},"s":2}\n';
    const found = await events(acked("n || '/' || a.b[1] AS txn, s * 2 AS scn"), { "a.json": log });
    assertEquals(found, ["1.10/0-1-5 scn=1", "1.1/0-1-6 scn=4"]);
  });
});

describe("`import` converts the text that a mapping computes with", () => {
  const log = csv(
    "id,hex,part,ok,ts",
    "1.10,0x10,10.0,True,2026-03-01T11:00:00+02:00",
    "1.20,0x9,0.30,False,2026-03-01T10:00:00Z",
  );
  const cases: readonly [value: string, expected: string][] = [
    ["hex", "16,9"],
    ["hex >> 1", "8,4"],
    ["rank() OVER (ORDER BY hex)", "2,1"],
    ["max(hex) OVER ()", "16,16"],
    ["(part > 9)::INT", "1,0"],
    ["(part = 0)::INT", "0,0"],
    ["if(ok, 1, 0)", "1,0"],
    ["hour(ts + INTERVAL 1 HOUR)", "10,11"],
    ["hour(ts::TIMESTAMP)", "9,10"],
    ["length(id) + (hex >> 1)", "12,8"],
  ];
  for (const [value, expected] of cases) {
    it(`\`import\` computes ${value}, and keeps the names in another column`, async () => {
      const found = await events(acked(`id AS txn, ${value} AS scn`), { "a.csv": log });
      const [first, second] = expected.split(",");
      assertEquals(found, [`1.10 scn=${first}`, `1.20 scn=${second}`]);
    });
  }

  it("`import` computes with a nested field that a view renames", async () => {
    const view = "CREATE VIEW v AS SELECT file, row, a.secs AS s FROM log;\n";
    const mapping = view + acked("'x' AS txn, max(s) OVER () AS scn").replace("FROM log", "FROM v");
    const log = '{"a":{"secs":10.0}}\n{"a":{"secs":9.5}}\n';
    assertEquals(await events(mapping, { "a.json": log }), ["x scn=10", "x scn=10"]);
  });

  const COPY = "CREATE TABLE t AS SELECT n, row, id FROM log WHERE id + 0 > 0;";
  for (
    const [setup, query] of [
      [`${COPY} ALTER TABLE t RENAME TO u;`, "SELECT row, id AS txn FROM u"],
      [`${COPY} ALTER TABLE t DROP n;`, "SELECT row, id AS txn FROM t"],
      ["ALTER TABLE log RENAME id TO who;", "SELECT row, who AS txn FROM log WHERE who + 0 > 0"],
      [
        "",
        "WITH RECURSIVE r(row, a, b, c, k) AS (SELECT row, 0::DOUBLE, 0::DOUBLE, id, 0 FROM log " +
        "WHERE id + 0 > 0 UNION ALL SELECT row, b, c, c, k + 1 FROM r WHERE k < 2) " +
        "SELECT row, a AS txn FROM r WHERE k = 2",
      ],
    ]
  ) {
    it(`\`import\` does not respell a name through ${setup || "a recursive query"}`, async () => {
      const mapping = `${HEADER}${setup}\n-- commit-acked\n${query};`;
      await assertRejected(mapping, { "a.csv": "id,n\n1.10,1\n1.1,2\n" }, "1.1 for 1.10");
    });
  }

  const sorted = "(FROM log ORDER BY hex)";
  for (
    const query of [
      "SELECT row, VALUE AS txn, hex + 1 AS scn FROM log",
      "SELECT row, 't' || max(VALUE) AS txn, max(hex) AS scn FROM log GROUP BY row",
      `SELECT row, if(row > 0, lag(VALUE, 0) OVER (ORDER BY hex), NULL) AS txn FROM log`,
      `SELECT row, 'x' AS txn FROM log UNION ALL SELECT row, unnest([VALUE]) FROM ${sorted}`,
      `WITH w AS ${sorted} SELECT row, VALUE AS txn FROM (VALUES (1, 2)), w WHERE row IN (SELECT row FROM w)`,
      `SELECT row, (SELECT max(VALUE) FROM log WHERE row = a.row) AS txn FROM ${sorted} a`,
      `SELECT row, 'x' AS txn, s.a AS "x-a" FROM (SELECT row, {a: VALUE} AS s FROM ${sorted})`,
      "SELECT row, VALUE AS txn FROM copied",
      `SELECT row, txn FROM ${sorted}, unnest([VALUE]) AS items(txn)`,
    ]
  ) {
    it(`\`import\` rejects only a name that it would respell in ${query}`, async () => {
      const mapping = (value: string) =>
        `CREATE TABLE copied AS FROM ${sorted};\n${HEADER}-- commit-acked\n` +
        query.replace(/\bVALUE\b/, value);
      await assertRejected(mapping("hex"), { "a.csv": log }, "16 for 0x10", "hex::BIGINT");
      for (const value of ["row", "hex + 1"]) await events(mapping(value), { "a.csv": log });
    });
  }

  it("`import` follows a respelled name through UPDATE and INSERT", async () => {
    const setup = `CREATE TABLE t (row INT, a TEXT, b TEXT); INSERT INTO t (row, a) SELECT row, hex
      FROM log ORDER BY hex; UPDATE t SET b = a;\n`;
    const mapping = `${setup}${HEADER}-- commit-acked\nSELECT row, b AS txn FROM t`;
    await assertRejected(mapping, { "a.csv": log }, "16 for 0x10");
  });

  it("`import` tells a nested name from the nested number beside it", async () => {
    const logs = { "a.json": '{"a":{"id":"1.10","s":0.50}}\n{"a":{"id":"2","s":0.5}}\n' };
    const mapping = acked("a.id AS txn, a.s * 2 AS scn");
    assertEquals(await events(mapping, logs), ["1.10 scn=1", "2 scn=1"]);
    await assertRejected(mapping.replace("a.id", "a.s"), logs, "a.s::DOUBLE");
  });

  it("`import` keeps a name that the mapping casts to a number itself", async () => {
    const mapping = acked("hex AS txn, hex::BIGINT + 1 AS scn");
    assertEquals(await events(mapping, { "a.csv": log }), ["0x10 scn=17", "0x9 scn=10"]);
  });
});

describe("`import` gives a time one meaning, or rejects it", () => {
  const mapping = (t = "ts") =>
    `SET TimeZone = 'Europe/Berlin';\n${acked(`'x' AS txn, ${t} AS t`)}`;
  const logOf = (...times: string[]) => ({ "a.csv": csv("ts,n", ...times.map((t) => `${t},1`)) });
  const TEN_UTC = `x t=${Date.UTC(2026, 6, 25, 10) * 1000}`;
  for (
    const time of [
      "2026-07-25 12:00:00",
      "2026-07-25 12:00:00.000 CEST",
      "2026-07-25 11:00:00 +0100 BST",
      "2026-07-25 11:00 Europe/London",
      "2026/07/25 09:30:00 -00:30",
      "25.07.2026 12:00:00",
      "07/25/2026 12:00:00",
    ]
  ) {
    it(`\`import\` reads ${time} in Berlin as 10:00 UTC`, async () => {
      assertEquals(await events(mapping(), logOf(time)), [TEN_UTC]);
    });
  }

  const rejected: readonly [time: string, says: string][] = [
    ["2026-07-25 11:00:00 BST", "replace(ts, 'BST', '+01:00')"],
    ["03/01/2026 10:00:00", "The order of day, month and year in 03/01/2026 is unknown"],
    ["26-03-01 10:00:00", "The order of day, month and year"],
    ["2026-03-29 02:30:00", "clock change"],
    ["2026-10-25 02:30:00", "clock change"],
    ["2026-07-25 11:00:00 Europe/Londn", "Unknown TimeZone"],
    ["Jul 25 11:00:00", "strptime"],
  ];
  for (const [time, says] of rejected) {
    it(`\`import\` rejects ${time} in Berlin, and says how to give it a meaning`, () =>
      assertRejected(mapping(), logOf("2026-01-01 00:00:00", time), "a.csv, row 2", says));
  }

  it("`import` accepts the expressions that its advice on times gives", async () => {
    const advised = [
      ["replace(ts, 'BST', '+01:00')", "2026-07-25 11:00:00 BST"],
      ["ts || '+01:00'", "2026-07-25 11:00:00"],
      ["strptime(ts, '%d/%m/%Y %H:%M:%S')", "25/07/2026 12:00:00"],
    ] as const;
    for (const [t, time] of advised) assertEquals(await events(mapping(t), logOf(time)), [TEN_UTC]);
  });

  it("`import` rejects a cast of a time whose zone is ambiguous", () =>
    assertRejected(mapping("ts::TIMESTAMP"), logOf("2026-07-25 11:00:00 BST"), "row 1", "+01:00"));

  it("`import` rejects an ambiguous abbreviation in SET TimeZone", () =>
    assertRejected(mapping().replace("Europe/Berlin", "BST"), logOf("10:00"), "m.sql:1: BST is"));

  it("`import` reads the local times just before and after a repeated hour", async () => {
    const found = await events(mapping(), logOf("2026-10-25 01:59:00", "2026-10-25 03:00:00"));
    const instants = [Date.UTC(2026, 9, 24, 23, 59), Date.UTC(2026, 9, 25, 2)];
    assertEquals(found, instants.map((millis) => `x t=${millis * 1000}`));
  });

  it("`import` rejects a computed timestamp in the repeated hour", () =>
    assertRejected(mapping("ts + INTERVAL 1 HOUR"), logOf("2026-10-25 01:30:00"), "clock change"));
});

describe("`import` reads a log as people save it", () => {
  const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, "utf16le");
  const ways: Readonly<Record<string, (text: string) => string | Uint8Array>> = {
    "a byte order mark": (text) => `\ufeff${text}`,
    "UTF-16": utf16,
    "big-endian UTF-16": (text) => utf16(text).swap16(),
    "CRLF and blank rows": (text) => `\n${text}`.replaceAll("\n", "\r\n \t\r\n\r\n"),
  };
  const logs = [
    ["a.csv", "txn,n\na,1\nb,2\n", "txn"],
    ["a.log", '{"txn":"a"}\n{"txn":"b"}\n', "txn"],
    ["a.json", '[\n{"txn":"a"},\n{"txn":"b"}\n]\n', "txn"],
    ["a.txt", "a\nb\n", "text AS txn"],
  ] as const;
  for (const [way, save] of Object.entries(ways)) {
    it(`\`import\` reads a mapping and each format of log with ${way}`, async () => {
      for (const [name, log, columns] of logs) {
        assertEquals(await events(save(acked(columns)), { [name]: save(log) }), ["a", "b"]);
      }
    });
  }

  for (const title of ["Export", "Export,,\n,,", "Export, 8 January\n", "# Orders\n# Node 1"]) {
    it(`\`import\` skips the title ${JSON.stringify(title)} of a CSV log`, async () => {
      const log = `${title}\ntxn,n,m\na,1,\n,,\nb,2,3\n`;
      assertEquals(await events(acked("txn, row AS scn"), { "a.csv": log }), [
        "a scn=1",
        "b scn=3",
      ]);
    });
  }

  it("`import` skips a title with as many commas as the header, whose names start with digits", async () => {
    const log = "Export of node 1, 2026-01-01\ntxn,1st\na,1\n";
    assertEquals(await events(acked("txn"), { "a.csv": log }), ["a"]);
  });

  const unclear = [
    ["txn,op\na,x\nb,x,y\nc,x,y\nd,x,y\n", "line 3: expected 2 columns"],
    ["txn,op,err\na,x\nb,x\n", "line 2: expected 3 columns"],
    ["txn\na,x\nb,y\n", "line 1: expected a header"],
    ["A,,\nb,ok,x\nc,ok,y\n", "line 1: expected a header"],
    ["Report,node one\ntxn,op\na,x\n", "row 1: txn is a column"],
    ["Export\ntxn\na\n", "row 1: txn is a column"],
  ] as const;
  for (const [log, says] of unclear) {
    it(`\`import\` does not guess the header of ${JSON.stringify(log)}`, () =>
      assertRejected(acked("txn"), { "a.csv": log, "b.csv": "txn\nz\n" }, `a.csv, ${says}`));
  }

  it("`import --columns` lists each nested field", async () => {
    const { out } = await imported(
      "",
      { "a.json": '{"a":{"b":{"term":7},"c":["x"]}}' },
      "--columns",
    );
    assertMatch(out, /^ {2}a\.b\.term +BIGINT +7\n {2}a\.c\[\] +VARCHAR +x$/m);
  });

  it("`import` takes a space after every comma for a part of the delimiter", async () => {
    const log = 'n, txn\n1, a\n2, "b,c"\n';
    assertEquals(await events(acked("txn"), { "a.csv": log }), ["a", '"b,c"']);
  });

  it("`import` keeps a CSV row whose only value is another delimiter", async () => {
    assertEquals(await events(acked("txn"), { "a.csv": "txn,n\na,1\n;,\n" }), ["a", '";"']);
  });

  it("`import` says why a log has no columns: it is empty, or its JSON follows a title", async () => {
    const logs = { "a.csv": "", "a.log": 'Export\n{"txn":"a"}\n' };
    await assertRejected(acked("txn"), logs, "a.csv has no rows", "a.log is read as plain text");
  });

  it("`import` keeps a sparse first row of a CSV log without a header", async () => {
    assertEquals(await events(acked("column0 AS txn"), { "a.csv": "1,,\n2,3,4\n" }), ["1", "2"]);
  });

  it("`import` keeps blank lines and delimiters inside a quoted CSV value", async () => {
    const log = 'txn,n\n"a,""\n \n,\nb",1\n5" disk,2\n';
    const expected = ['a,"\n \n,\nb', '5" disk'].map((name) => JSON.stringify(name));
    assertEquals(await events(acked("txn"), { "a.csv": log }), expected);
  });

  it("`import` counts blank lines in the row numbers of a JSON log", async () => {
    const log = '\n{"txn":"a"}\n\n{"txn":"b"}\n';
    assertEquals(await events(acked("txn, row AS scn"), { "a.json": log }), ["a scn=2", "b scn=4"]);
  });

  it("`import` finds the columns of a JSON log with 600 kinds of line", async () => {
    const log = Array.from({ length: 30_000 }, (_, i) => `{"txn":"k${i}","f${i % 600}":${i}}\n`);
    const found = await events(acked("txn, f7 + 1 AS scn"), { "a.json": log.join("") });
    assertEquals([found.length, found[7]], [30_000, "k7 scn=8"]);
  });

  it("`import` keeps JSON fields whose names differ only in case", async () => {
    const log = '{"id":"a","ID":"b","o":{"k":"c"}}\n';
    assertEquals(await events(acked("id || ID_1 || o.k AS txn"), { "a.json": log }), ["abc"]);
  });

  it("`import` reads a line of 5 MB, and a JSON array of 12 MB on one line", async () => {
    const long = "é".repeat(2_500_000);
    const array = JSON.stringify(Array(5).fill({ text: long }));
    const logs = { "a.txt": `${long}\n`, "a.csv": csv("text,n", `${long},1`), "a.json": array };
    assertEquals(await events(acked("length(text) AS txn"), logs), Array(7).fill("2500000"));
  });
});

describe("`import` names the line at which a log is damaged", () => {
  const long = "x".repeat(10_100_000);
  const cases: readonly [what: string, name: string, log: string | Uint8Array, says: string][] = [
    ["a number that is cut off", "a.csv", "txn,n\na,998\nb,1000\nc,10", "10 seems to be cut"],
    ["a row that lacks columns", "a.csv", "Title\ntxn,n,m\na,1,2\nb,1", "3 columns"],
    ["a header that is repeated", "a.csv", "txn,n\na,1\nb,2\ntxn,n\nc,3\n", "the header again"],
    ["an open quote", "a.csv", 'txn,n\na,1\n\nb,"x\n', "a closing quote"],
    ["JSON that is cut off", "a.json", '{"txn":1}\n\n\n{"txn":2', "may be cut off"],
    ["an overlong line of text", "a.txt", `a\nb\nc\n${long}\nd\n`, "a row of at most"],
    ["an overlong JSON row", "a.json", `{}\n{}\n{}\n{"a":"${long}"}\n`, "a row of at most"],
    ["Latin-1", "a.txt", Buffer.from("a\nb\nc\né\n", "latin1"), "UTF-8"],
    ["a title above JSON", "a.jsonl", '\n\n\nExport\n{"txn":1}\n', "not a title"],
    ["a number among JSON objects", "a.json", "{}\n{}\n{}\n42\n", "a JSON object"],
  ];
  for (const [what, name, log, says] of cases) {
    it(`\`import\` rejects ${what}`, () =>
      assertRejected(acked("txn"), { [name]: log }, `${name}, line 4: `, says));
  }

  it("`import` reads a last row without a line break, and notes that it may be cut off", async () => {
    const logs = { "a.csv": "text,n\na,1\nb,2", "a.txt": "c" };
    const { code, err } = await imported(acked("text AS txn"), logs);
    assertEquals(
      [code, err.match(/^note: .*?:/gm)],
      [0, [
        "note: a.csv, line 3:",
        "note: a.txt, line 1:",
      ]],
    );
  });
});
