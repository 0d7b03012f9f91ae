/**
 * A store on a testbed without namespaces, inside the test's own process.
 *
 * @module
 */
import { temporaryFolder } from "../../../cli/file_system.ts";
import type { Adapter } from "../../api/adapter.ts";
import { testbedAdapter } from "../adapter.ts";
import type { Command, Node, ServerStore } from "../../api/define_store.ts";

const LISTEN = `import signal, socket, sys
server = socket.create_server((sys.argv[1], int(sys.argv[2])))
signal.pause()`;

/** The command of a server that only accepts connections. */
export function listenerCommand({ host, port }: Node): Command {
  return ["/usr/bin/python3", "-c", LISTEN, host, `${port}`];
}

/** An adapter with all requests. `nextRun` resets it. */
type Bed = Required<Adapter> & AsyncDisposable & { nextRun(): Promise<void> };

/** Makes the adapter of a store, and begins its first run in at most `attempts` resets. */
export async function openLocalTestbed(store: ServerStore, attempts = 1): Promise<Bed> {
  const logs = await temporaryFolder();
  const options = {
    isolation: "none",
    outerNamespace: "",
    fileSystem: "ext4",
    isRoot: false,
    readable: { files: [], folders: [] },
    launcher: ["false"],
  } as const;
  const adapter = testbedAdapter(store, options) as Required<Adapter>;
  const nextRun = async () => {
    const request = { volume: "v1", seed: 1, logs: logs.path, events: false, faults: [] };
    const { outcome, error } = await adapter.reset(request);
    if (outcome !== "ok") throw new Error(error);
  };
  const close = async () => {
    await adapter.close();
    await logs[Symbol.asyncDispose]();
  };
  let first = nextRun();
  for (let attempt = 1; attempt < attempts; attempt++) first = first.catch(nextRun);
  await first.catch(async (error) => {
    await close();
    throw error;
  });
  return {
    ...adapter,
    nextRun,
    [Symbol.asyncDispose]: close,
  };
}
