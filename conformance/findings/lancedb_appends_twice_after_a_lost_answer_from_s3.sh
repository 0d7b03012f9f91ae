#!/usr/bin/env bash
# LanceDB 0.37.1 on S3: the write of a new version is applied, but answered with 500. The retry finds that
# version, takes it for another writer's, and appends the same row again. No second client is needed.
# Guess: one successful `add` of one row adds one row.
# Seen: "0.37.1: the count is 2", and "0.40.0: the count is 1".
# Needs Node.js, npm, and root for a network namespace of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
  for version in 0.37.1 0.40.0; do
    npm install --silent --no-audit --no-fund --ignore-scripts --omit optional --prefix "$box/$version" \
      @lancedb/lancedb{,-linux-"$(node -p process.arch)"-gnu}@$version
  done
  unshare --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$1/env/bin:$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up
mkdir -p data/bucket
env -i HOME="$PWD" MINIO_BROWSER=off MINIO_UPDATE=off env/bin/minio server --address 127.0.0.1:9000 data >log 2>&1 &
timeout 60 sh -c 'until curl -sf 127.0.0.1:9000/minio/health/cluster; do sleep 0.2; done'
export AWS_ACCESS_KEY_ID=minioadmin AWS_SECRET_ACCESS_KEY=minioadmin AWS_REGION=us-east-1

cat >show.mjs <<'JS'
import { createServer, request } from "node:http";
import { createRequire } from "node:module";

const version = process.argv[2];
const { connect } = createRequire(`${process.cwd()}/${version}/`)("@lancedb/lancedb");

let answersToLose = 0;
createServer((incoming, outgoing) => {
  const { method, url: path, headers } = incoming;
  const target = { host: "127.0.0.1", port: 9000, agent: false };
  incoming.pipe(request({ ...target, method, path, headers }, (answer) => {
    if (answersToLose > 0 && method === "PUT" && headers["if-none-match"]) {
      answersToLose--;
      outgoing.writeHead(500).end();
    } else {
      answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers));
    }
  }));
}).listen(9001, "127.0.0.1");

const storageOptions = { endpoint: "http://127.0.0.1:9001", allowHttp: "true" };
const db = await connect(`s3://bucket/${version}`, { storageOptions });
const table = await db.createTable("t", [{ id: 0 }]);
answersToLose = 1;
await table.add([{ id: 1 }]);
console.log(`${version}: the count is ${await table.countRows("id = 1")}`);
process.exit(answersToLose);
JS
seen=$(node show.mjs 0.37.1 && node show.mjs 0.40.0)
echo "$seen"
[ "$seen" = "0.37.1: the count is 2
0.40.0: the count is 1" ] || { echo "this has changed"; exit 1; }
