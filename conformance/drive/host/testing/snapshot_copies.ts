/**
 * A store of our own whose members catch up by copying a snapshot, in a process on their node. One of
 * its forms saves the position of the snapshot before its data.
 *
 * @module
 */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { defineStore, type Node, Rejected, type StoreDefinition } from "../../api/define_store.ts";

const LISTEN =
  "import signal, socket, sys; s = socket.create_server(('', int(sys.argv[1]))); signal.pause()";

/** The commands that save the two parts of a snapshot, which are the arguments of their shell. */
const SAVE_POSITION = 'printf %s "$1" > position.new; mv position.new position';
const SAVE_DATA = 'printf %s "$2" > data.new; mv data.new data';

const read = ({ dir }: Node, file: string) => readFileSync(`${dir}/${file}`, "utf8");

function storeThatRuns(script: string): StoreDefinition {
  return defineStore({
    name: "copies of a snapshot",
    nodes: 3,
    tolerates: { down: "node", wiped: "none" },
    trimsLogAfter: { commits: 5 },
    timeoutSeconds: 0.5,
    state: ({ nodes }) => ({
      writer: nodes[0]!,
      position: 0,
      current: new Set(nodes),
      trimmed: 0,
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
      state.trimmed ||= state.position;
      if (Number(read(node, "position")) < state.trimmed) {
        const snapshot = [`${state.position}`, read(state.writer, "data")];
        await node.run(["sh", "-ec", script, "sh", ...snapshot]);
      }
      const log = read(state.writer, "data").split(/^/m).slice(Number(read(node, "position")));
      appendFileSync(`${node.dir}/data`, log.join(""));
      writeFileSync(`${node.dir}/position`, `${state.position}`);
      state.current.add(node);
    },
  });
}

export const dataFirst: StoreDefinition = storeThatRuns(`${SAVE_DATA}; ${SAVE_POSITION}`);

/** A member that is killed between its two saves takes itself for current. */
export const positionFirst: StoreDefinition = storeThatRuns(`${SAVE_POSITION}; ${SAVE_DATA}`);
