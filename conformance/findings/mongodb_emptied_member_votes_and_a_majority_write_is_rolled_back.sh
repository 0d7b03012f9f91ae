#!/usr/bin/env bash
# MongoDB 8.3.7 (conda-forge), three members: a write with `w: majority` is rolled back, although only
# one disk was lost and the primary still had the write. A member that restarts with an empty folder
# votes at once, before it has copied any data, and so elects a member that never got the write.
# This is a documented trade-off: the manual lets a member vote during its initial sync, unless it was
# newly added, and warns that a resync can lose data. With that member left off, the write survives.
# Guess: a member without data does not vote until it has caught up.
# Seen: "left off: 1 2" and "emptied: 1".
# Needs micromamba and npm.
set -eu
box=$(mktemp -d)
trap 'rm -rf "$box"' EXIT
cd "$box"
micromamba create -qy -p "$box/env" -c conda-forge mongodb=8.3.7 nodejs=22 >/dev/null
PATH=$box/env/bin:$PATH
npm install --silent --no-audit --prefix "$box" mongodb@8.0.0

cat >run.mjs <<'JS'
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { MongoClient } from "mongodb";

const PORTS = [27611, 27612, 27613];
const [A, B, C] = PORTS;
const servers = new Map();
process.on("exit", () => servers.forEach((server) => server.kill("SIGKILL")));

function start(port) {
  mkdirSync(`${port}`, { recursive: true });
  const place = ["--bind_ip", "127.0.0.1", "--port", port, "--dbpath", port, "--nounixsocket"];
  servers.set(port, spawn("mongod", [...place, "--replSet", "set"], { stdio: "ignore" }));
}

async function kill(port) {
  const server = servers.get(port);
  servers.delete(port);
  server.kill("SIGKILL");
  await once(server, "exit");
}

/** Repeats a request to one member until its result is truthy. */
async function until(port, request) {
  for (let tries = 0; tries < 120; tries++) {
    const options = { directConnection: true, serverSelectionTimeoutMS: 1000 };
    const client = new MongoClient(`mongodb://127.0.0.1:${port}`, options);
    const result = await request(client.db("db")).catch(() => false).finally(() => client.close());
    if (result) return result;
    await sleep(500);
  }
  throw new Error(`no answer from ${port}`);
}

const write = (port, _id, w) =>
  until(port, (db) =>
    db.collection("rows").replaceOne({ _id }, {}, { upsert: true, writeConcern: { w, j: true } }));
const stepUp = (port) => until(port, (db) => db.admin().command({ replSetStepUp: 1 }));

PORTS.forEach(start);
for (const port of PORTS) await until(port, (db) => db.command({ ping: 1 }));
const members = PORTS.map((port, _id) => ({ _id, host: `127.0.0.1:${port}` }));
await until(A, (db) => db.admin().command({ replSetInitiate: { _id: "set", members } }));
await write(A, 1, 3);
await kill(C);
await write(A, 2, "majority");

await kill(A);
await kill(B);
rmSync(`${B}`, { recursive: true });
start(C);
if (process.argv[2] === "emptied") {
  start(B);
  await stepUp(C);
  await write(C, 0, "majority");
}
start(A);
const primary = process.argv[2] === "emptied" ? C : A;
if (primary === A) await stepUp(A);
await write(primary, -1, servers.size);
const rows = await until(A, (db) => db.collection("rows").find({ _id: { $gt: 0 } }).toArray());
console.log(`${process.argv[2]}: ${rows.map(({ _id }) => _id).join(" ")}`);
process.exit();
JS

for case in "left off" emptied; do
  mkdir "$case"
  (cd "$case" && node ../run.mjs "$case")
done | tee seen
[ "$(cat seen)" = $'left off: 1 2\nemptied: 1' ]
