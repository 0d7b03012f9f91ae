#!/usr/bin/env bash
# Icechunk 2.2.2 on S3: `resetBranch` writes the repository's state, but the answer is an error. Another
# client sees the reset, and commits on top of it. The first client's retry then meets a conflict, so it
# resets the branch again, and the commit is gone from it.
# Guess: one call resets a branch once, so a commit that builds on the reset stays.
# Seen: "the commit made [marked,later], and the branch has [marked]".
# Needs Node.js and npm on x86-64, and root for a network namespace of its own.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  micromamba create -q -y -p "$box/env" -c conda-forge minio-server=2025.01.20.14.49.07 sysroot_linux-64=2.39 >/dev/null
  npm install --silent --no-audit --no-fund --prefix "$box" @earthmover/icechunk@2.2.2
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
import { Repository, Storage } from "@earthmover/icechunk";

/** Work that runs after the next conditional write, whose answer is then replaced by an error. */
const inTheGap = [];
createServer((incoming, outgoing) => {
  const { method, url: path, headers } = incoming;
  const target = { host: "127.0.0.1", port: 9000, agent: false };
  incoming.pipe(request({ ...target, method, path, headers }, async (answer) => {
    const work = method === "PUT" && headers["if-match"] && inTheGap.pop();
    if (!work) return answer.pipe(outgoing.writeHead(answer.statusCode, answer.headers));
    await work();
    outgoing.writeHead(500).end();
  }));
}).listen(9001, "127.0.0.1");

function connect(port) {
  const options = { endpointUrl: `http://127.0.0.1:${port}`, allowHttp: true, forcePathStyle: true };
  return Repository.openOrCreate(Storage.newS3("bucket", "repository", { type: "FromEnv" }, options));
}
const [direct, proxied] = [await connect(9000), await connect(9001)];

async function listOf({ store }) {
  const group = await store.get("zarr.json");
  return group ? JSON.parse(Buffer.from(group)).attributes.list : [];
}

async function append(value) {
  const session = await direct.writableSession("main");
  const list = [...await listOf(session), value];
  const group = { zarr_format: 3, node_type: "group", attributes: { list } };
  await session.store.set("zarr.json", Buffer.from(JSON.stringify(group)));
  await session.commit(value);
  return list;
}

await append("marked");
const mark = await direct.lookupBranch("main");
await append("undone");
let made;
inTheGap.push(async () => made = await append("later"));
await proxied.resetBranch("main", mark);
const kept = await listOf(await direct.writableSession("main"));
console.log(`the commit made [${made}], and the branch has [${kept}]`);
process.exit();
JS
# The library needs a newer glibc than Debian 12 has.
glibc=$PWD/env/x86_64-conda-linux-gnu/sysroot/lib64
seen=$("$glibc/ld-linux-x86-64.so.2" --library-path "$glibc:/usr/lib/x86_64-linux-gnu" "$(command -v node)" show.mjs)
echo "$seen"
[ "$seen" = "the commit made [marked,later], and the branch has [marked]" ] || { echo "this has changed"; exit 1; }
