/**
 * A store of our own for the tests of damaged files: three mirrors of one file of appends.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { defineStore, type Node, Rejected, type StoreDefinition } from "../../api/define_store.ts";

/** Pairs of a key and a value, as 32-bit integers. */
function appendsOn({ dir }: Node): number[] {
  const bytes = existsSync(`${dir}/appends`) ? readFileSync(`${dir}/appends`) : new Uint8Array();
  return [...new Int32Array(Uint8Array.from(bytes).buffer, 0, 2 * Math.floor(bytes.length / 8))];
}

function save({ dir }: Node, appends: readonly number[], isChecked: boolean): void {
  const bytes = new Uint8Array(Int32Array.from(appends).buffer);
  writeFileSync(`${dir}/appends`, bytes, { flush: true });
  if (!isChecked) return;
  writeFileSync(`${dir}/hash`, createHash("sha256").update(bytes).digest("hex"), { flush: true });
}

const LISTEN = `exec /usr/bin/python3 -c "import signal, socket
server = socket.create_server(('', $0))
signal.pause()"`;
const VERIFY = '[ ! -e hash ] || [ "$(sha256sum <appends | cut -c-64)" = "$(cat hash)" ]';

function mirrors(isChecked: boolean): StoreDefinition {
  return defineStore({
    name: `${isChecked ? "checked" : "unchecked"} mirrors`,
    nodes: 3,
    tolerates: { down: "none", wiped: "node" },
    timeoutSeconds: 0.3,
    start: ({ port }) => ["sh", "-ec", `${VERIFY}; ${LISTEN}`, `${port}`],
    writer: () => "n1",
    transact(_, operations, { cluster: { nodes } }) {
      if (!nodes.every((node) => node.isHealthy)) throw new Rejected("a mirror is down");
      const appends = appendsOn(nodes[0]!);
      const reads = [];
      for (const [kind, key, value] of operations) {
        if (kind === "append") appends.push(key, value);
        else reads.push(appends.filter((_, i) => i % 2 === 1 && appends[i - 1] === key));
      }
      for (const node of nodes) save(node, appends, isChecked);
      return reads;
    },
    async repair(node, { nodes }) {
      const source = nodes.find((one) => one.isHealthy);
      if (source === undefined) throw new Rejected("no mirror is up");
      save(node, appendsOn(source), isChecked);
      await node.start();
    },
  });
}

/** A mirror whose file does not match its hash refuses to start. */
export const checked: StoreDefinition = mirrors(true);

/** The mirrors keep no hash, so a damaged file is served and copied. */
export const unchecked: StoreDefinition = mirrors(false);
