/**
 * A store of our own whose members catch up by copying a snapshot, in processes on the two nodes, and
 * are repaired from an archive. The default export is correct, and `snapshot_copies.ts#NAME` has one
 * quirk. Each bug needs a fault inside a copy.
 *
 * @module
 */
import { appendFileSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import {
  defineStore,
  type Node,
  Rejected,
  type ServerStore,
  type StoreDefinition,
} from "../../api/define_store.ts";
import { requestArchive } from "./bucket_log.ts";

const QUIRKS = {
  "position-first": "A bug: a member saves the position of a snapshot before its data.",
  "snapshot-in-place":
    "A bug: a source writes a snapshot in place, and may later send a part of it.",
  "repairs-without-archive": "A bug: a repair that cannot read the archive goes on without it.",
  "repairs-from-archive": "No bug: a wiped node is repaired from an archive in a bucket.",
  "no-failover": "No bug: the first node is always the writer, so no client reads another.",
  "needs-aio": "No bug: the servers do not start without Linux's AIO.",
  "logs-with-o-sync": "No bug: the servers write to a file that they have opened with `O_SYNC`.",
} as const;

type Quirk = keyof typeof QUIRKS;

/** A member that lacks this many appends needs a snapshot. */
const KEPT_APPENDS = 5;

const LISTEN =
  "import signal, socket, sys; s = socket.create_server(('', int(sys.argv[1]))); signal.pause()";

/** Fails unless `io_setup` succeeds. */
const SET_UP_AIO = "import ctypes, os; number = 206 if os.uname().machine == 'x86_64' else 0; " +
  "assert ctypes.CDLL(None).syscall(number, 1, ctypes.byref(ctypes.c_ulong())) == 0";

const LISTEN_AND_LOG =
  "import os, socket, sys, time; s = socket.create_server(('', int(sys.argv[1]))); " +
  "log = os.open('log', os.O_CREAT | os.O_WRONLY | os.O_SYNC)\nwhile os.write(log, b'.'): time.sleep(0.05)";

const SERVERS: Partial<Record<Quirk, string>> = {
  "needs-aio": `${SET_UP_AIO}; ${LISTEN}`,
  "logs-with-o-sync": LISTEN_AND_LOG,
};

/** The commands that save the two parts of a snapshot, which are the arguments of their shell. */
const SAVE_POSITION = 'printf %s "$1" > position.new; mv position.new position';
const SAVE_DATA = 'printf %s "$2" > data.new; mv data.new data';

/** The commands that write a snapshot to a file of the source, unless an earlier attempt has. */
const writingTo = (file: string) =>
  `[ -e snapshot ] || { echo "$1" > ${file}; printf %s "$2" >> ${file}; }`;

interface State {
  writer: Node;
  /** The number of appends so far. */
  position: number;
  /** The members that have every append. */
  current: Set<Node>;
  /** The member that has begun to send a snapshot, until a transfer has succeeded. */
  source?: Node | undefined;
  /** The position of the archive. */
  archived: number;
}

const read = ({ dir }: Node, file: string) => readFileSync(`${dir}/${file}`, "utf8");

/** Gives a member the appends after its position. */
function sendLog(node: Node, state: State): void {
  const log = read(state.writer, "data").split(/^/m).slice(Number(read(node, "position")));
  appendFileSync(`${node.dir}/data`, log.join(""));
  writeFileSync(`${node.dir}/position`, `${state.position}`);
  state.current.add(node);
}

async function sendSnapshot(source: Node, member: Node, quirk?: Quirk): Promise<void> {
  const onSource = quirk === "snapshot-in-place"
    ? writingTo("snapshot")
    : `${writingTo("next")}; [ ! -e next ] || mv next snapshot`;
  const saves = quirk === "position-first"
    ? [SAVE_POSITION, SAVE_DATA]
    : [SAVE_DATA, SAVE_POSITION];
  const parts = [read(source, "position"), read(source, "data")];
  await source.run(["sh", "-ec", onSource, "sh", ...parts]);
  const [position = "", ...appends] = read(source, "snapshot").split(/^/m);
  await member.run(["sh", "-ec", saves.join("; "), "sh", position.trim(), appends.join("")]);
}

function storeWith(quirk?: Quirk): StoreDefinition {
  const server = (quirk && SERVERS[quirk]) ?? LISTEN;
  const hasArchive = quirk === "repairs-from-archive" || quirk === "repairs-without-archive";
  return defineStore<State>({
    name: "copies of a snapshot",
    nodes: 3,
    tolerates: { down: "node", wiped: "none" },
    trimsLogAfter: { commits: KEPT_APPENDS },
    timeoutSeconds: 0.5,
    state: ({ nodes }) => ({
      writer: nodes[0]!,
      position: 0,
      current: new Set(nodes),
      archived: 0,
    }),
    install({ dir }) {
      writeFileSync(`${dir}/position`, "0");
      writeFileSync(`${dir}/data`, "");
    },
    start: ({ port }) => ["/usr/bin/python3", "-S", "-c", server, `${port}`],
    writer: (_, { state }) => state.writer.name,
    failover({ state }, to) {
      if (quirk === "no-failover") return;
      const next = [...state.current].filter((node) => node.isHealthy);
      if (next.length === 0) throw new Rejected("no member is current");
      state.writer = next.find((node) => node === to) ?? next[0]!;
    },
    transact(_, operations, { cluster: { state } }) {
      const members = [...state.current].filter((node) => node.isHealthy);
      if (members.length < 2 || !members.includes(state.writer)) throw new Rejected("no quorum");
      state.current = new Set(members);
      return operations.flatMap(([kind, key, value]) => {
        if (kind === "read") {
          const appends = read(state.writer, "data").matchAll(new RegExp(`^${key} (.*)`, "gm"));
          return [[...appends].map(([, one]) => Number(one))];
        }
        state.position++;
        for (const { dir } of members) {
          appendFileSync(`${dir}/data`, `${key} ${value}\n`);
          writeFileSync(`${dir}/position`, `${state.position}`);
        }
        return [];
      });
    },
    async rejoin(node, { state }) {
      if (state.position - Number(read(node, "position")) >= KEPT_APPENDS) {
        state.source ??= state.writer;
        await sendSnapshot(state.source, node, quirk);
        rmSync(`${state.source.dir}/snapshot`);
        state.source = undefined;
      }
      sendLog(node, state);
    },
    ...hasArchive && archiving(quirk),
  });
}

function archiving(quirk: Quirk): Partial<ServerStore<State>> {
  return {
    tolerates: { down: "node", wiped: "node" },
    bucket: true,
    maintenance: {
      async archive({ state }) {
        const { position, writer } = state;
        const data = read(writer, "data");
        const answer = await requestArchive(await writer.bucket(), data);
        if (!answer.ok) throw new Error(await answer.text());
        state.archived = position;
      },
    },
    async repair(node, { state }) {
      state.current.delete(node);
      const answer = await requestArchive(await node.bucket());
      const text = await answer.text();
      if (!answer.ok && quirk !== "repairs-without-archive") throw new Error(text);
      writeFileSync(`${node.dir}/data`, answer.ok ? text : "");
      writeFileSync(`${node.dir}/position`, `${state.archived}`);
      await node.start();
      sendLog(node, state);
    },
  };
}

export default storeWith();

/** The stores with a quirk, by its name. */
export const SNAPSHOT_COPIES = Object.fromEntries(
  (Object.keys(QUIRKS) as Quirk[]).map((quirk) => [quirk, storeWith(quirk)]),
);
