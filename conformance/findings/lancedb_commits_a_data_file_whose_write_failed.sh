#!/usr/bin/env bash
# LanceDB 0.40.0, on a local disk: `add` reports success although the last write to its data file
# has failed. The commit refers to the incomplete file, so scans of the table fail from then on. A
# disk that is full for a moment does this. Here a limit of 2 KiB on files stands in for it: the row
# fits, and the footer does not. An error in an earlier write is reported.
# Guess: `add` fails, and the table keeps its first row.
# Seen: "add: ok", then "2 counted, the scan fails".
# Needs Node.js and npm.
set -eu
cd "$(mktemp -d)"
trap 'rm -rf "$PWD"' EXIT
npm install --silent --no-audit --no-fund @lancedb/lancedb@0.40.0 apache-arrow@18.1.0

cat >table.mjs <<'END'
import { randomBytes } from "node:crypto";
import { connect } from "@lancedb/lancedb";

const db = await connect(`${process.cwd()}/db`);
const table = await db.createTable("t", [{ text: "first" }], { existOk: true });
if (process.argv[2] === "add") {
  const row = { text: randomBytes(1000).toString("hex") };
  console.log("add:", await table.add([row]).then(() => "ok", ({ message }) => message));
} else {
  const scan = await table.query().toArray().then(() => "works", () => "fails");
  console.log(`${await table.countRows()} counted, the scan ${scan}`);
}
END

{ node table.mjs scan && (ulimit -f 2 && node table.mjs add) && node table.mjs scan; } | tee output
diff - output <<'END'
1 counted, the scan works
add: ok
2 counted, the scan fails
END
