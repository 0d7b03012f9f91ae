/**
 * A store of our own whose members catch up by copying a snapshot, in processes on the two nodes, and
 * are repaired from an archive. Each of its three planted bugs needs a fault inside such a copy.
 *
 * @module
 */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import {
  defineStore,
  type Node,
  Rejected,
  type ServerStore,
  type StoreDefinition,
} from "../../api/define_store.ts";
import { clientOf } from "./bucket_log.ts";

const LISTEN =
  "import signal, socket, sys; s = socket.create_server(('', int(sys.argv[1]))); signal.pause()";

/** Fails unless `io_setup` succeeds. */
const SET_UP_AIO = "import ctypes, os; number = 206 if os.uname().machine == 'x86_64' else 0; " +
  "assert ctypes.CDLL(None).syscall(number, 1, ctypes.byref(ctypes.c_ulong())) == 0";

/** The commands that save the two parts of a snapshot, which are the arguments of their shell. */
const SAVE_POSITION = 'printf %s "$1" > position.new; mv position.new position';
const SAVE_DATA = 'printf %s "$2" > data.new; mv data.new data';

/** The commands that write a snapshot to a file of the source, unless an earlier attempt has. */
const writingTo = (file: string) =>
  `[ -e snapshot ] || { echo "$1" > ${file}; printf %s "$2" >> ${file}; }`;

/** The shell scripts of a copy, on its source and on its member. */
const CORRECT = {
  source: `${writingTo("next")}; [ ! -e next ] || mv next snapshot`,
  member: `${SAVE_DATA}; ${SAVE_POSITION}`,
};

interface State {
  writer: Node;
  /** The number of appends so far. */
  position: number;
  /** The members that have every append. */
  current: Set<Node>;
  /** The position up to which the log is trimmed, and the member that has a snapshot instead. */
  trimmed?: { readonly position: number; readonly source: Node };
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

async function sendSnapshot(source: Node, member: Node, scripts: typeof CORRECT): Promise<void> {
  const parts = [read(source, "position"), read(source, "data")];
  await source.run(["sh", "-ec", scripts.source, "sh", ...parts]);
  const [position = "", ...appends] = read(source, "snapshot").split(/^/m);
  await member.run(["sh", "-ec", scripts.member, "sh", position.trim(), appends.join("")]);
}

function storeThatRuns(scripts: typeof CORRECT, more?: Partial<ServerStore<State>>) {
  return defineStore<State>({
    name: "copies of a snapshot",
    nodes: 3,
    tolerates: { down: "node", wiped: "none" },
    trimsLogAfter: { commits: 5 },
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
    start: ({ port }) => ["/usr/bin/python3", "-S", "-c", LISTEN, `${port}`],
    writer: (_, { state }) => state.writer.name,
    failover({ state }, to) {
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
      // The log is trimmed once, when the first member returns.
      state.trimmed ??= { position: state.position, source: state.writer };
      if (Number(read(node, "position")) < state.trimmed.position) {
        await sendSnapshot(state.trimmed.source, node, scripts);
      }
      sendLog(node, state);
    },
    ...more,
  });
}

async function requestArchive(node: Node, request?: RequestInit): Promise<Response> {
  const bucket = await node.bucket();
  return await clientOf(bucket).fetch(`${bucket.endpoint}/${bucket.name}/archive`, request);
}

/** The store with an archive. `dataOf` takes the appends from the answer to a read of that. */
function storeWithArchive(dataOf: (answer: Response) => Promise<string>): StoreDefinition {
  return storeThatRuns(CORRECT, {
    tolerates: { down: "node", wiped: "node" },
    bucket: true,
    maintenance: {
      async archive({ state }) {
        const { position, writer } = state;
        const answer = await requestArchive(writer, { method: "PUT", body: read(writer, "data") });
        if (!answer.ok) throw new Error(await answer.text());
        state.archived = position;
      },
    },
    async repair(node, { state }) {
      state.current.delete(node);
      writeFileSync(`${node.dir}/data`, await dataOf(await requestArchive(node)));
      writeFileSync(`${node.dir}/position`, `${state.archived}`);
      await node.start();
      sendLog(node, state);
    },
  });
}

export const dataFirst: StoreDefinition = storeThatRuns(CORRECT);

/** A store whose first node is always the writer, so that no client reads another. */
export const withoutFailover: StoreDefinition = storeThatRuns(CORRECT, { failover() {} });

/** A store whose servers do not start without Linux's AIO. */
export const needsAio: StoreDefinition = storeThatRuns(CORRECT, {
  start: ({ port }) => ["/usr/bin/python3", "-S", "-c", `${SET_UP_AIO}; ${LISTEN}`, `${port}`],
});

/** A member that is killed between its two saves takes itself for current. */
export const positionFirst: StoreDefinition = storeThatRuns({
  ...CORRECT,
  member: `${SAVE_POSITION}; ${SAVE_DATA}`,
});

/** A source that is killed while it writes a snapshot later sends the part that it has written. */
export const snapshotInPlace: StoreDefinition = storeThatRuns({
  ...CORRECT,
  source: writingTo("snapshot"),
});

export const repairedFromArchive: StoreDefinition = storeWithArchive(async (answer) => {
  if (!answer.ok) throw new Error(await answer.text());
  return await answer.text();
});

/** A repair that cannot read the archive goes on without it. */
export const repairedWithoutArchive: StoreDefinition = storeWithArchive(async (answer) => {
  const text = await answer.text();
  return answer.ok ? text : "";
});
