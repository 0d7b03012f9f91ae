#!/usr/bin/env bash
# SlateDB 0.12.1 on S3: one answer 409 leaves a hole in the write-ahead log. S3 gives that answer to a
# conditional write that races with another request, and asks for a retry. Nothing was written.
# Guess: a 409 is retried or reported, as a 500 is.
# A writer that opens fences the old one with an empty object in the log. It takes the 409 to mean that
# this object exists, and goes on to the next number. The replay needs every number since the last
# flush, so this open fails, and so does each later one, with a healthy S3.
# Seen: "after a 500: reads [before,after]"; "after a 409: does not open: 404".
# Needs Node.js and npm on x86-64, and root for a network namespace of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge minio-server=2025.01.20.14.49.07 >/dev/null
  npm install --silent --no-audit --no-fund --prefix "$box" @slatedb/uniffi@0.12.1
  unshare --net --pid --fork --kill-child bash "$0" "$box"
  exit
fi
PATH=$PATH:/usr/sbin:/sbin
cd "$1"
ip link set lo up
mkdir -p data/bucket
env -i HOME="$PWD" MINIO_BROWSER=off MINIO_UPDATE=off env/bin/minio server --address 127.0.0.1:9000 data >log 2>&1 &
timeout 60 sh -c 'until curl -sf 127.0.0.1:9000/minio/health/cluster; do sleep 0.2; done'
export AWS_ACCESS_KEY_ID=minioadmin AWS_SECRET_ACCESS_KEY=minioadmin AWS_REGION=us-east-1
export AWS_ENDPOINT=http://127.0.0.1:9001 AWS_ALLOW_HTTP=true NO_PROXY='*'

# One process of a writer. It answers its first write to the log with `status`, if that is given.
cat >writer.mjs <<'JS'
import { createServer, request } from "node:http";
import { DbBuilder, ObjectStore } from "@slatedb/uniffi";

const [name, key, ...statuses] = process.argv.slice(2);
createServer((incoming, outgoing) => {
  const { method, url: path, headers } = incoming;
  const status = method === "PUT" && path.includes("/wal/") && statuses.pop();
  if (status) return incoming.resume().on("end", () => outgoing.writeHead(Number(status)).end());
  const target = { host: "127.0.0.1", port: 9000, agent: false, method, path, headers };
  incoming.pipe(request(target, (answer) => answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers))));
}).listen(9001, "127.0.0.1");

const db = await new DbBuilder(name, ObjectStore.resolve("s3://bucket")).build().catch((error) => {
  console.log(`does not open: ${/\b404\b/.exec(error.message) ?? error.message}`);
  process.exit();
});
if (key) {
  await db.put(Buffer.from(key), Buffer.from(key));
} else {
  const values = await Promise.all(["before", "after"].map((one) => db.get(Buffer.from(one))));
  console.log(`reads [${values.map((value) => value && Buffer.from(value))}]`);
}
process.exit();
JS
for status in 500 409; do
  node writer.mjs "db$status" before
  node writer.mjs "db$status" after "$status" >/dev/null
  node writer.mjs "db$status" >/dev/null
  echo "after a $status: $(node writer.mjs "db$status")"
done | tee seen
[ "$(cat seen)" = $'after a 500: reads [before,after]\nafter a 409: does not open: 404' ] && exit
echo "this has changed"
exit 1
