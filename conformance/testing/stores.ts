/**
 * In-memory stores for the tests of `drive`: a correct store, and a program that misbehaves on
 * demand.
 *
 * @module
 */
import type { Adapter, Hello, Reply } from "../drive/protocol/protocol.ts";
import { selectScenarios } from "../drive/scenarios/select.ts";
import { Suite, type SuiteOptions } from "../drive/suite.ts";

const OK: Reply = { outcome: "ok" };

/** Runs the scenario `name` on an adapter. */
export async function resultOf(
  adapter: Adapter,
  name: string,
  options: Partial<SuiteOptions> = {},
) {
  await using suite = await Suite.open(adapter, { seed: 1, ...options });
  return await suite.test(selectScenarios([name])[0]!);
}

/** A correct store of one volume on three nodes, in virtual time. It commits while two of them run. */
export function majorityStore(hello: Partial<Hello> = {}): Adapter {
  const lists = new Map<number, number[]>();
  const down = new Set<string>();
  return {
    hello: () => ({
      name: "majority",
      nodes: ["a", "b", "c"].map((name) => ({ name, az: name })),
      tolerates: { down: "az", wiped: "az" },
      recoverySeconds: 2,
      ...hello,
    }),
    reset() {
      lists.clear();
      down.clear();
      return OK;
    },
    tick: () => OK,
    crash({ node }) {
      down.add(node);
      return OK;
    },
    restart({ node }) {
      down.delete(node);
      return OK;
    },
    transact({ operations }) {
      if (down.size > 1) return { outcome: "failed" };
      const reads = operations.flatMap(([kind, key, value]) => {
        if (kind === "append") lists.set(key, [...lists.get(key) ?? [], value]);
        return kind === "read" ? [lists.get(key) ?? []] : [];
      });
      return { outcome: "ok", reads };
    },
  };
}

/**
 * Returns the command line of a shell adapter that answers `hello` and `reset`, starts two child
 * processes, and runs the shell code `code` on its first transaction.
 */
export function programThat(code: string, recoverySeconds = 20): string[] {
  const hello = { name: "shell", nodes: [], capabilities: [], recoverySeconds };
  const reply = JSON.stringify({ id: 1, ...hello, tolerates: { down: "none", wiped: "none" } });
  const children = "sleep 7071 & setsid sleep 7071 &";
  const start = `read l; echo '${reply}'; read l; echo '{"id":2,"outcome":"ok"}'; ${children}`;
  return ["sh", "-c", `${start} echo last words >&2; read l; ${code}; cat >/dev/null`];
}
