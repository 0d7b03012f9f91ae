import { assertEquals, assertStringIncludes } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { wakeEventLoop } from "../../cli/processes.ts";
import { inTempFolder, runCli } from "../../cli/testing/commands.ts";
import { HEADER, imported } from "./testing/imported.ts";

/** Tests of `import`. DuckDB needs `--allow-ffi`. */

const MAPPING = `${HEADER}
-- group
SELECT 'p0' AS pg, 'a,b,c' AS members, '2/all' AS write, '2/all' AS read;
-- write
SELECT row, lsn, 'p0' AS pg, lsn - 1 AS prev, tx AS txn, true AS cpl, true AS commit
FROM log WHERE event = 'appended';
-- store
SELECT row, node AS seg, lsn FROM log WHERE event = 'stored';
`;

const CSV = "event,lsn,tx,node\nappended,1,t 1,\nstored,1,,a\nstored,1,,b\n";
const OBJECTS = [
  { event: "appended", lsn: 1, tx: "t 1" },
  { event: "stored", lsn: 1, node: "a" },
  { event: "stored", lsn: 1, node: "b" },
];
const HEADER_LINE = "trace version=2 clock=order\n";
const TRACE = `${HEADER_LINE}declares kinds=write,store
group pg=p0 members=a,b,c write=2/all read=2/all
write lsn=1 pg=p0 prev=0 txn="t 1" cpl commit
store seg=a lsn=1
store seg=b lsn=1
`;

async function gzipped(text: string): Promise<Uint8Array> {
  const packed = new Blob([text]).stream().pipeThrough(new CompressionStream("gzip"));
  return new Uint8Array(await new Response(packed).arrayBuffer());
}

/** Converts CSV to Parquet. */
async function parquet(csv: string): Promise<Uint8Array> {
  using _ = wakeEventLoop();
  const { DuckDBInstance } = await import("@duckdb/node-api");
  const connection = await (await DuckDBInstance.create()).connect();
  let held = new Uint8Array();
  await inTempFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/x.csv`, csv);
    await connection.run(`COPY (FROM '${folder}/x.csv') TO '${folder}/x.parquet'`);
    held = await Deno.readFile(`${folder}/x.parquet`);
  });
  connection.closeSync();
  return held;
}

describe("`import` reads logs in each supported file format", () => {
  const lines = OBJECTS.map((object) => `${JSON.stringify(object)}\n`).join("");
  const cases: readonly [name: string, log: () => string | Promise<string | Uint8Array>][] = [
    ["log.csv", () => CSV],
    ["log.tsv", () => CSV.replaceAll(",", "\t")],
    ["log.csv.gz", () => gzipped(CSV)],
    ["log.jsonl", () => lines],
    ["store.log", () => lines],
    ["store.log.gz", () => gzipped(lines)],
    ["log.json", () => JSON.stringify(OBJECTS, undefined, 2)],
    ["log.parquet", () => parquet(CSV)],
  ];
  for (const [name, log] of cases) {
    it(`\`import\` converts a log file named ${name} to the expected trace`, async () => {
      const { code, out, err } = await imported(MAPPING, { [name]: await log() });
      assertEquals([err, out, code], ["", TRACE, 0]);
    });
  }

  it("`import` reads a plain text log as one row for each line", async () => {
    const mapping = `${HEADER}-- store
      SELECT row, split_part(text, ' ', 1) AS seg, split_part(text, '"', 2) AS lsn
      FROM log WHERE text LIKE '%has%';
      -- ignore
      FROM log WHERE text LIKE 'starting%';`;
    const log = 'starting, at last\n\na has "1/2", [b]\n';
    const { out } = await imported(mapping, { "node.log": log });
    assertStringIncludes(out, "\nstore seg=a lsn=1/2\n");
  });

  it("`import --text` reads a log that starts with a brace as plain text", async () => {
    const mapping = `SET TimeZone = 'CET';\n${HEADER}-- vdl\nSELECT row, text[-1] AS lsn FROM log;`;
    const logs = { "node.log": "{main} durable up to 7\n" };
    assertStringIncludes((await imported(mapping, logs)).err, "add --text");
    assertStringIncludes((await imported(mapping, logs, "--text")).out, "\nvdl lsn=7\n");
  });

  it("`import` renames log columns named file and row to file_1 and row_1", async () => {
    const mapping = `${HEADER}-- store\nSELECT file, row, file_1 AS seg, row_1 AS lsn FROM log;`;
    const log = "file,row\na,7\n";
    const { out } = await imported(mapping, { "a.csv": log, "b.csv": log });
    assertStringIncludes(out, "\nstore seg=a lsn=7\nstore seg=a lsn=7\n");
  });

  it("`import` reads the CSV logs of 20 nodes within its memory limit", async () => {
    const mapping = `${HEADER}-- store\nSELECT file, row, seg, lsn FROM log;`;
    const nodes = Array.from({ length: 20 }, (_, nth) => `n${nth}`);
    const logs = Object.fromEntries(nodes.map((node) => [`${node}.csv`, `seg,lsn\n${node},7\n`]));
    const { out, err } = await imported(mapping, logs);
    assertEquals(err, "");
    assertStringIncludes(out, nodes.map((node) => `store seg=${node} lsn=7\n`).join(""));
  });

  it("`import` reads a text value that follows 30,000 numbers in a CSV column", async () => {
    const mapping = `${HEADER}-- x-seen\nSELECT row, id::VARCHAR AS "x-id" FROM log;`;
    const numbers = Array.from({ length: 30_000 }, (_, i) => `${i}\n`).join("");
    const { out } = await imported(mapping, { "log.csv": `id\n${numbers}last\n` });
    assertEquals(out.split("\n").slice(-3), ["x-seen x-id=29999", "x-seen x-id=last", ""]);
  });
});

describe("`import` turns log rows into trace events, in time order", () => {
  const cases: readonly [what: string, columns: string, line: string][] = [
    ["a name that contains a space in quotes", `'a 1' AS seg, 1 AS lsn`, 'store seg="a 1" lsn=1'],
    ["a number as a segment name", "7 AS seg, 1 AS lsn", "store seg=7 lsn=1"],
    ["a floating-point 3.0 as the LSN 3", "'a' AS seg, 3.0::DOUBLE AS lsn", "store seg=a lsn=3"],
    [
      "the largest 64-bit LSN exactly",
      "'a' AS seg, 18446744073709551615 AS lsn",
      "store seg=a lsn=18446744073709551615",
    ],
    [
      "no field for a column that is NULL",
      "'a' AS seg, 1 AS lsn, NULL AS vepoch",
      "store seg=a lsn=1",
    ],
    [
      "a timestamp as microseconds",
      "'a' AS seg, 1 AS lsn, TIMESTAMP '1970-01-01 00:00:02' AS t",
      "store seg=a lsn=1 t=2000000",
    ],
    [
      "a custom x- column as a field",
      `'a' AS seg, 1 AS lsn, 'nvme 0' AS "x-disk"`,
      'store seg=a lsn=1 x-disk="nvme 0"',
    ],
  ];
  for (const [what, columns, line] of cases) {
    it(`\`import\` writes ${what}`, async () => {
      const mapping = `${HEADER}-- store\nSELECT row, ${columns} FROM log;`;
      const { out, err } = await imported(mapping, { "log.csv": "id\n1\n" });
      assertEquals([err, out.split("\n")[2]], ["", line]);
    });
  }

  it("`import` carries optional data into the trace, such as the initial LSN, leader terms and empty values", async () => {
    const mapping = `${HEADER}-- declares\nSELECT 'scl' AS polled;
      -- start\nSELECT row, 'failover' AS op FROM log;
      -- scl\nSELECT row, 'a' AS seg, id AS lsn, 2 AS term FROM log;
      -- read\nSELECT row, 'x' AS page, '' AS value FROM log;
      -- initial\nSELECT 5 AS lsn;`;
    const { out, err } = await imported(mapping, { "log.csv": "id\n7\n" });
    assertEquals(
      [err, ...out.trimEnd().split("\n").slice(1)],
      [
        "",
        "declares kinds=start,scl,read polled=scl",
        "initial lsn=5",
        "start op=failover",
        "scl seg=a lsn=7 term=2",
        'read page=x value=""',
      ],
    );
  });

  it("`import` accepts the members of a protection group as a list or as text, with ports and AZs", async () => {
    const group = (members: string) =>
      `-- group\nSELECT 'p' AS pg, ${members} AS members, '1/all' AS write, '2 / all' AS read;`;
    const mapping = `${HEADER}${group("['n1:2380', 'n2']")}${group("'n1:2380@A, b1@B:tail'")}
      -- end\nSELECT max(row) AS row FROM log;-- store\nSELECT row, 'n2' AS seg, 1 AS lsn FROM log;`;
    const { out, err } = await imported(mapping, { "log.csv": "id\n1\n" });
    assertEquals(
      [err, out.split("\n").slice(2)],
      ["", [
        'group pg=p members="n1:2380",n2 write=1/all read=2/all',
        'group pg=p members="n1:2380"@A,b1@B:tail write=1/all read=2/all',
        "store seg=n2 lsn=1",
        "end",
        "",
      ]],
    );
  });

  it("`import` merges several logs by time, and keeps the order within each log", async () => {
    const mapping = `${HEADER}-- store\nSELECT file, row, t, node AS seg, lsn FROM log;`;
    const { out } = await imported(mapping, {
      "a.csv": "t,node,lsn\n10,a,1\n5,a,2\n40,a,3\n",
      "b.csv": "t,node,lsn\n7,b,1\n20,b,2\n",
    });
    const order = out.matchAll(/seg=(\S+) lsn=(\d)/g).map(([, seg, lsn]) => `${seg}${lsn}`);
    assertEquals([...order], ["b1", "a1", "a2", "b2", "a3"]);
  });

  it("`import` orders requests and replies by time when one row holds both", async () => {
    const mapping = `${HEADER}-- commit-acked\nSELECT row, done AS t, txn FROM log;
      -- commit-requested\nSELECT row, sent AS t, txn FROM log;`;
    for (const rows of [["2,3,b", "4,4,c", "1,9,a"], ["1,9,a", "2,3,b", "4,4,c"]]) {
      const { out } = await imported(mapping, { "a.csv": `sent,done,txn\n${rows.join("\n")}\n` });
      assertEquals(
        out.match(/(?<=^commit-)\w+ txn=\w/gm)!.join(),
        [
          "requested txn=a,requested txn=b,acked txn=b",
          "requested txn=c,acked txn=c,acked txn=a",
        ].join(),
      );
    }
  });

  it("`import` places a reply that has no timestamp after its request and after later requests", async () => {
    const mapping = `${HEADER}-- commit-unknown\nSELECT row, done AS t, txn FROM log;
      -- commit-requested\nSELECT row, sent AS t, txn FROM log;`;
    const { out } = await imported(mapping, { "a.csv": "sent,done,txn\n1,2,a\n3,,b\n4,5,c\n" });
    assertEquals(
      out.match(/(?<=^commit-)\w+ txn=[bc]/gm)!.join(),
      "requested txn=b,requested txn=c,unknown txn=b,unknown txn=c",
    );
  });

  it("`import` orders replies by their times, even if the log lists them in request order", async () => {
    const mapping = `${HEADER}-- commit-acked\nSELECT row, done AS t, txn FROM log;`;
    const { out } = await imported(mapping, { "a.csv": "sent,done,txn\n1,9,a\n2,3,b\n" });
    assertEquals(out.match(/(?<=txn=)\w/g), ["b", "a"]);
  });
});

describe("`import` rejects a faulty log or SQL mapping, and says what is wrong", () => {
  const store = (columns: string) => `${HEADER}\n-- store\nSELECT row, ${columns} FROM log;`;
  const cases: readonly [what: string, mapping: string, log: string, says: string][] = [
    [
      "a row with a negative LSN",
      store("node AS seg, lsn"),
      "node,lsn\na,1\na,-1\n",
      `log.csv, row 2, produces an invalid store event at m.sql:5
> 2 | store seg=a lsn=-1
                      ^~
Expected an LSN such as 17 or 0/15232A8`,
    ],
    [
      "a row that lacks a required value",
      store("node AS seg, lsn"),
      "node,lsn\na,1\n,2\n",
      `log.csv, row 2, produces an invalid store event at m.sql:5
> 2 | store lsn=2
                 ^
Expected a value in the column seg`,
    ],
    [
      "a log row that no query of the mapping selects",
      `${MAPPING}-- ignore\nFROM log WHERE event = 'ping';`,
      `${CSV}ping,,,a\nwiped,,,a\n,1,,b\n`,
      `log.csv, row 5, is not selected by any query in m.sql (2 such rows)
> 5 | wiped a
Map the row to an event, or ignore it like this:
    -- ignore
    SELECT row FROM log WHERE ...;`,
    ],
    [
      "an ignore query without the column row",
      `${HEADER}-- ignore\nSELECT node FROM log;`,
      CSV,
      "m.sql:4: ignore needs a column row",
    ],
    [
      "a query that lacks a required field",
      store("node AS seg"),
      "node\na\n",
      "m.sql:5: store needs a column lsn",
    ],
    [
      "a query with a misspelled event field",
      store("node AS seg, 1 AS lsm, 1 AS lsn"),
      "node\na\n",
      "m.sql:5: store has no field lsm; did you mean lsn?",
    ],
    [
      "a query without an event kind",
      `${HEADER}-- stroe\nFROM log;`,
      "node\na\n",
      "m.sql:4: expected a comment above the query that names its event kind, such as `-- store`; stroe is not a kind, did you mean store?",
    ],
    [
      "a query that reads a column which no log has",
      store("nod AS seg, 1 AS lsn"),
      "node\na\n",
      `m.sql:5: Referenced column "nod" not found in FROM clause! Candidate bindings: "node", "row"
    SELECT row, nod AS seg, 1 AS lsn FROM log
                ^^^
If only the logs of other nodes have this column, import all the logs together.
If no log of this run has the column, declare it at the top of the mapping:
    ALTER TABLE log ADD COLUMN IF NOT EXISTS "nod" BIGINT;`,
    ],
    [
      "a value that SQL cannot convert",
      store("\n node::BIGINT AS seg, 1 AS lsn"),
      "node\na\n",
      `log.csv, row 1, fails at m.sql:6: Could not convert string 'a' to INT64 when casting from source column node
     node::BIGINT AS seg, 1 AS lsn FROM log
         ^^^^^^^^`,
    ],
    [
      "a mapping without a query for the trace header",
      "-- store\nSELECT row, 'a' AS seg, 1 AS lsn FROM log;",
      "node\na\n",
      "m.sql: expected a query for the first line: `-- trace`",
    ],
    [
      "a mapping without a query for events",
      HEADER,
      "node\na\n",
      "m.sql: expected a query for an event, such as `-- store`",
    ],
    [
      "a mapping with two queries for the trace header",
      `${store("1 AS seg, 1 AS lsn")}${HEADER}`,
      "node\na\n",
      "m.sql:6: expected `-- trace` to return one row",
    ],
    [
      "a flag that is not a boolean",
      store("1 AS seg, 1 AS lsn").replace("store", "write").replace(
        "1 AS seg",
        "'p' AS pg, 0 AS prev, 2 AS cpl",
      ),
      "node\na\n",
      "m.sql:5: expected cpl to be a BOOLEAN, not INTEGER",
    ],
    [
      "a CSV log with rows of different lengths",
      store("a AS seg, b AS lsn"),
      "a,b\n1,2\n3,4,5\n6,7\n",
      "log.csv, line 3: expected 2 columns, as line 1 has, not 3\nGive all rows one width, and remove any title.",
    ],
  ];
  for (const [what, mapping, log, says] of cases) {
    it(`\`import\` exits with 3 and explains ${what}`, async () => {
      const { code, out, err } = await imported(mapping, { "log.csv": log });
      assertEquals([err, out, code], [`error: ${says}\n  help: deno task import --help\n`, "", 3]);
    });
  }

  it("`import` suggests a working ALTER TABLE for a column that the given logs lack", async () => {
    const follower = { "b.csv": "event,lsn,node\nstored,1,b\n" };
    const [remedy] = /ALTER .*/.exec((await imported(MAPPING, follower)).err)!;
    assertStringIncludes((await imported(`${remedy}\n${MAPPING}`, follower)).out, "store seg=b");
    assertEquals((await imported(`${remedy}\n${MAPPING}`, { "a.csv": CSV })).out, TRACE);
  });

  it("`import` notes in the trace header that a node's log is missing, instead of failing", async () => {
    const mapping = `${store("node AS seg, lsn").replace(/;\s*$/, " WHERE event = 'stored';")}
      -- ack
      SELECT row, node AS seg, lsn, lsn AS scl FROM log WHERE event = 'acked';`;
    const log = "event,lsn,node\nstored,1,a\nacked,1,a\nacked,1,b\nacked,1,c d\n";
    const { out } = await imported(mapping, { "log.csv": log });
    assertStringIncludes(out, 'declares kinds=store,ack except="c d",b  #');
  });

  it("`import` names the log row that has text in a numeric column", async () => {
    const mapping = store("node AS seg, lsn + 1 AS lsn");
    const logs = {
      "a.csv": "node,lsn\na,1\na,x2\na,3\n",
      "a.jsonl": [1, "x2", 3].map((lsn) => `${JSON.stringify({ node: "a", lsn })}\n`).join(""),
    };
    for (const [name, log] of Object.entries(logs)) {
      const { err } = await imported(mapping, { [name]: log });
      assertStringIncludes(
        err,
        `${name}, row 2: expected a number in lsn, as other rows have, not "x2"`,
      );
    }
  });

  it("`import` names the row at which a JSON log is malformed", async () => {
    const good = '{"lsn":1}\n';
    for (const before of [0, 1, 50_000]) {
      const { err } = await imported(MAPPING, {
        "x.jsonl": `${good.repeat(before)}{"lsn" 1}\n${good}`,
      });
      assertStringIncludes(err, `error: x.jsonl, row ${before + 1}: expected JSON; `);
    }
  });

  it("`import` of several logs rejects a SQL query that does not say which file each row came from", async () => {
    const { err } = await imported(MAPPING, { "a.csv": CSV, "b.csv": CSV });
    assertStringIncludes(err, "error: m.sql:7: write needs a column file\n");
  });

  it("`import` rejects a log row that no SQL query selects, even if another log's row of that number is", async () => {
    const mapping = `${HEADER}-- vdl\nSELECT file, row, lsn FROM log WHERE lsn = 1;`;
    const { err } = await imported(mapping, { "a.csv": "lsn\n1\n", "b.csv": "lsn\n2\n" });
    assertStringIncludes(err, "error: b.csv, row 1, is not selected");
  });

  it("`import --out` never overwrites a hand-written trace, nor any file if a row fails", () =>
    inTempFolder(async (folder) => {
      const mapping = `${folder}/m.sql`;
      const log = `${folder}/log.csv`;
      const out = `${folder}/x.trace`;
      const importing = async (csv: string) => {
        await Deno.writeTextFile(log, csv);
        const { code } = await runCli("import", mapping, log, "--out", out);
        return [code, (await Deno.readTextFile(out)).replace(/^# Written by .*\n/, "")];
      };
      await Deno.writeTextFile(mapping, MAPPING);
      await Deno.writeTextFile(out, HEADER_LINE);
      assertEquals(await importing(CSV), [3, HEADER_LINE]);
      await Deno.remove(out);
      assertEquals(await importing(CSV), [0, TRACE]);
      assertEquals(await importing(`${CSV}stored,-1,,b\n`), [3, TRACE]);
      assertEquals(await importing(`${CSV}stored,1,,c\n`), [0, `${TRACE}store seg=c lsn=1\n`]);
    }));

  it("`import` rejects a mapping if it tries to write files", () =>
    inTempFolder(async (folder) => {
      const file = `'${folder}/written'`;
      for (
        const sql of [
          `COPY log TO ${file}`,
          `SET enable_external_access = true; ATTACH ${file}`,
          `SET log_query_path = ${file}`,
          `PRAGMA enable_profiling = 'no_output'; PRAGMA profiling_output = ${file}`,
        ]
      ) {
        const { code } = await imported(`${sql};\n${MAPPING}`, { "log.csv": CSV });
        assertEquals([sql, code, [...Deno.readDirSync(folder)]], [sql, 3, []]);
      }
    }));
});

describe("`import` either reads an unusual log correctly or rejects it", () => {
  const vdl = (columns: string) =>
    `${HEADER}-- vdl\nSELECT row, ${columns} FROM log -- no semicolon`;

  it("`import` accepts upper-case column names, custom boolean fields, and times such as 00:00:02", async () => {
    const { out } = await imported(vdl('LSN, t, true AS "x-ok"'), {
      "a.csv": "LSN,t\n1,00:00:02\n",
    });
    assertStringIncludes(out, "vdl lsn=1 t=2000000 x-ok=true\n");
  });

  it("`import` keeps CSV IDs such as 1.10 and 1.1 distinct, and reads fractions as numbers", async () => {
    const mapping = `${HEADER}-- commit-acked\nSELECT row, txn, part * 2 AS scn FROM log`;
    for (const names of [["1.10", "1.1"], ["12345678901234567890123", "5"]]) {
      const { out } = await imported(mapping, {
        "a.csv": `txn,part\n${names[0]},0.5\n${names[1]},1.5\n`,
      });
      assertEquals(out.match(/(?<=txn=).*/g), [`${names[0]} scn=1`, `${names[1]} scn=3`]);
    }
  });

  it("`import` converts times that are given as text to microseconds", async () => {
    const times = ["1970-01-01T02:00:01+02:00", "1970-01-01 00:00:02,5", "00:00:03", "4"];
    const log = times.map((t) => `${JSON.stringify({ lsn: 1, t })}\n`).join("");
    const { out } = await imported(vdl("lsn, t"), { "a.json": log });
    assertEquals(out.match(/(?<= t=).*/g), ["1000000", "2500000", "3000000", "4"]);
  });

  it("`import` rejects times in fractional seconds and in nanoseconds", async () => {
    for (const t of ["1772366400.25", "1772366400250000000"]) {
      const { err } = await imported(vdl("lsn, t"), { "a.csv": `lsn,t\n1,${t}\n` });
      assertStringIncludes(err, "Expected a timestamp, or whole microseconds, in the column t");
    }
  });

  it("`import` names the log row at which SQL fails, or whose time is invalid", async () => {
    for (const columns of ["n::INT AS lsn", "1 AS lsn, n AS t"]) {
      const { err } = await imported(vdl(columns), { "a.csv": "n,m\n1,1\n2,1\nx,1\n4,1\n" });
      assertStringIncludes(err, "error: a.csv, row 3, ");
    }
  });

  it("`import` accepts JSON nested 128 levels deep, and rejects deeper JSON", async () => {
    const nested = (levels: number) =>
      `{"lsn":1,"text":"\\"${"[".repeat(2000)}\\\\","own":${"[".repeat(levels - 1)}${
        "]".repeat(levels - 1)
      }}\n`;
    assertStringIncludes(
      (await imported(vdl("lsn"), { "a.json": nested(128) })).out,
      "vdl lsn=1\n",
    );
    const log = await gzipped(nested(2) + nested(129));
    const { code, err } = await imported(vdl("lsn"), { "a.json.gz": log });
    assertStringIncludes(err, "a.json.gz, line 2: expected complete JSON of at most 128 levels");
    assertEquals(code, 3);
  });

  it("`import` numbers rows in the same way for LF and CRLF line endings", async () => {
    const mapping = `${HEADER}-- vdl\nSELECT file, row, row AS lsn FROM log WHERE text = 'd';
      -- ignore\nFROM log WHERE text < 'd'`;
    const { out } = await imported(mapping, {
      "a.txt": "a\nb\r\n\r\nd\n",
      "b.csv": "n,text\r\n1,a\n2,d\r\n",
    });
    assertStringIncludes(out, "vdl lsn=4\nvdl lsn=2\n");
  });

  it("`import` does not treat the path of a log as a glob or as a Hive partition", () =>
    inTempFolder(async (folder) => {
      await Deno.mkdir(`${folder}/node=z`);
      await Deno.writeTextFile(`${folder}/node=z/a[1].csv`, CSV);
      await Deno.writeTextFile(`${folder}/node=z/a1.csv`, "other\n1\n");
      await Deno.writeTextFile(`${folder}/m.sql`, MAPPING);
      const { out } = await runCli("import", `${folder}/m.sql`, `${folder}/node=z/a[1].csv`);
      assertEquals(out, TRACE);
    }));

  it("`import` rejects a .gz file without gzip data, a device, and an empty file name", async () => {
    assertStringIncludes((await imported(MAPPING, { "a.gz": CSV })).err, "holds no gzip data");
    assertStringIncludes((await runCli("import", "--columns", "/dev/null")).err, "only once");
    assertEquals((await runCli("import", "--columns", "")).code, 3);
  });
});
