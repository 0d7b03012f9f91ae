// Ceph RBD in Aurora's shape: six copies in three AZs, and in each AZ an instance with a writer and
// a monitor. Needs Debian's ceph-mon, ceph-osd and python3-rbd.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { type Cluster, defineStore, type Node, Rejected } from "@redoubt/redoubt/drive";

type Ceph = Cluster<{ writer: string }>;

const FSID = "00000000-0000-4000-8000-000000000001";
const OSDS = ["a1", "a2", "b1", "b2", "c1", "c2"];
const WRITER = ["/usr/bin/python3", `${import.meta.dirname}/writer.py`];
const SETTINGS = readFileSync(`${import.meta.dirname}/ceph.conf`, "utf8");

const placed = (names: string[]) => names.map((name) => ({ name, az: name[0]! }));
const INSTANCES = { nodes: placed(["aw", "bw", "cw"]), holdsData: false };
const inRole = (role: string, { nodes }: Ceph) => nodes.filter((one) => one.roles.includes(role));
const writerOf = ({ nodes, state }: Ceph) => nodes.find(({ name }) => name === state.writer)!;
const monitorAt = ({ host, port }: Node) => `[v2:${host}:${port + 1}]`;
const osdOn = ({ name }: Node) => `ceph-osd --no-mon-config -i ${OSDS.indexOf(name)}`;
const hasOsd = ({ dir }: Node) => existsSync(`${dir}/osd/added`);
const shell = (node: Node, script: string) => node.run(["timeout", "20", "sh", "-ec", script]);

/** Process ids repeat on the testbed, so a daemon must tell its incarnations apart by a nonce. */
const daemon = (line: string) => `env CEPH_USE_RANDOM_NONCE=1 ${line} -d`.split(" ");

async function install(node: Node, cluster: Ceph) {
  const monitors = inRole("monitor", cluster);
  const settings = `${SETTINGS}fsid = ${FSID}\nmon_host = ${monitors.map(monitorAt)}\n[osd]\n` +
    `public_addr = ${node.host}\nms_bind_port_min = ${node.port}\n` +
    `ms_bind_port_max = ${node.port + 9}\n`;
  writeFileSync(`${node.dir}/ceph.conf`, settings);
  if (!monitors.includes(node)) return;
  const peers = monitors.map((one) => `--addv ${one.name} '${monitorAt(one)}'`).join(" ");
  await shell(node, `monmaptool --create --fsid ${FSID} ${peers} monmap`);
  await shell(node, `ceph-mon -i ${node.name} --mkfs --monmap monmap`);
}

/** Makes an empty object storage daemon (OSD) in place of the one that the node may have had. */
async function addOsd(node: Node) {
  const id = OSDS.indexOf(node.name);
  const uuid = crypto.randomUUID();
  if (node.isWiped) {
    await shell(node, `ceph osd down ${id} --definitely-dead`);
    await shell(node, `ceph osd destroy-actual ${id} --yes-i-really-mean-it`);
  }
  await shell(node, `rm -rf osd; mkdir osd; ${osdOn(node)} --mkfs --osd-uuid ${uuid}`);
  await shell(node, `ceph osd new ${uuid} ${id}; touch osd/added; sync -f osd`);
  await node.start();
}

async function repair(node: Node) {
  await (hasOsd(node) ? node.start() : addOsd(node));
  const { state, acting } = JSON.parse(await shell(node, "ceph pg 1.0 query"));
  const isWhole = acting.includes(OSDS.indexOf(node.name)) &&
    /^active(?!.*(recover|backfill))/.test(state);
  if (!isWhole) throw new Error(`the placement group is ${state} on ${acting}`);
}

async function ask({ host, port }: Node, request: object, signal = AbortSignal.timeout(20_000)) {
  const socket = connect({ host, port, signal });
  socket.write(`${JSON.stringify(request)}\n`);
  const answer = await text(socket);
  if (answer === "") throw new Error("the writer has ended");
  const { result, error, isRejected } = JSON.parse(answer);
  if (error) throw isRejected ? new Rejected(error) : new Error(error);
  return result;
}

const onWriter = (op: string) => (cluster: Ceph, fields = {}) =>
  ask(writerOf(cluster), { ...fields, op });
const promote = onWriter("promote");

/** @param minSize How many copies must be in service for a commit. */
function ceph(minSize: number) {
  return defineStore({
    name: `Ceph RBD with min_size ${minSize}`,
    nodes: placed(OSDS),
    tolerates: { down: "az", wiped: "az+1" },
    start: (node) => hasOsd(node) ? daemon(osdOn(node)) : undefined,
    roles: {
      writer: { ...INSTANCES, start: ({ host, port }) => [...WRITER, host, `${port}`] },
      monitor: { ...INSTANCES, start: ({ name }) => daemon(`ceph-mon -i ${name}`) },
    },
    transactionSize: 1,
    clients: 2,
    timeoutSeconds: 2,
    recoverySeconds: 60,
    reusesNames: true,
    state: () => ({ writer: "aw" }),
    install,
    async setUp(cluster) {
      await Promise.all(inRole("monitor", cluster).map((node) => node.start()));
      await Promise.all(inRole("server", cluster).map(addOsd));
      const pool = `ceph osd pool create rbd 1 --size 6; ceph osd pool set rbd min_size ${minSize}`;
      await shell(writerOf(cluster), `${pool}; rbd create v1 --size 4M --object-size 4K`);
    },
    create: (_, cluster) => promote(cluster),
    transact: (node, [operation], { volume, signal }) =>
      ask(node, { op: "transact", volume, operation }, signal),
    writer: (_, { state }) => state.writer,
    failover(cluster) {
      const old = writerOf(cluster);
      const next = inRole("writer", cluster).find((one) => one.isHealthy && one !== old);
      if (next === undefined) throw new Rejected("no other writer is healthy");
      cluster.state.writer = next.name;
      return promote(cluster);
    },
    // A writer that returns has lost its locks, or may finish an old promotion and take them.
    async rejoin(node, cluster) {
      if (node.roles.includes("writer") && writerOf(cluster).isHealthy) await promote(cluster);
    },
    repair,
    mark: onWriter("mark"),
    backtrack: onWriter("backtrack"),
    clone: onWriter("clone"),
    delete: onWriter("delete"),
    maintenance: { flatten: onWriter("flatten"), sparsify: onWriter("sparsify") },
  });
}

export default ceph(4);

/** Unsafe: one copy commits alone. Select it as `ceph.ts#minSize1`. */
export const minSize1 = ceph(1);
