#!/usr/bin/env bash
# SurrealDB 3.0.2 (npm @surrealdb/node 3.0.3): an UPSERT of a record that exists computes its SET clause
# as if the record were empty, and so overwrites the earlier commits. There is one client, and no fault.
# UPDATE with the same clause, and UPSERT with the operator `+=`, do read the record.
# Known: https://github.com/surrealdb/surrealdb/issues/7036, fixed in the server after this package.
# Guess: on a record that exists, UPSERT does what UPDATE does.
# Seen, after a record with n = 1 and two increments: "UPSERT: 1", "UPSERT with +=: 3" and "UPDATE: 3".
# Needs Node.js 22 and npm.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
npm install --silent --no-audit --no-fund --prefix . @surrealdb/node@3.0.3 surrealdb@2.2.2

cat >show.mjs <<'JS'
import { createNodeEngines } from "@surrealdb/node";
import { Surreal } from "surrealdb";

const db = new Surreal({ engines: createNodeEngines() });
await db.connect("surrealkv://data");
await db.use({ namespace: "test", database: "test" });
const increments = {
  "UPSERT": "UPSERT t:1 SET n = (n ?? 0) + 1",
  "UPSERT with +=": "UPSERT t:1 SET n += 1",
  "UPDATE": "UPDATE t:1 SET n = (n ?? 0) + 1",
};
for (const [name, increment] of Object.entries(increments)) {
  for (const statement of ["UPSERT t:1 SET n = 1", increment, increment]) await db.query(statement);
  console.log(`${name}: ${await db.query("t:1.n").collect()}`);
}
process.exit(0);
JS
node show.mjs | tee seen
printf 'UPSERT: 1\nUPSERT with +=: 3\nUPDATE: 3\n' | cmp -s - seen || { echo "this has changed"; exit 1; }
