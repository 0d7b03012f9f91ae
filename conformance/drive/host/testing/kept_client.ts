/**
 * A correct server, which keeps a log of appends, and a mistake in its store's file.
 *
 * @module
 */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { defineStore, type Node, type StoreDefinition } from "../../api/define_store.ts";

const SERVER = `import json, socketserver, sys
log = open("log", "a+")
class Handler(socketserver.StreamRequestHandler):
    def handle(self):
        for line in self.rfile:
            [[kind, key, *value]] = json.loads(line)
            if kind == "append": print(json.dumps([key, *value]), file=log, flush=True)
            reads = [[one for of, one in map(json.loads, open("log")) if of == key]]
            self.wfile.write(json.dumps(reads if kind == "read" else []).encode() + b"\\n")
socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", int(sys.argv[1])), Handler).serve_forever()`;

class Client {
  readonly #socket: Socket;
  readonly #lines: AsyncIterator<string>;

  constructor({ host, port }: Node) {
    this.#socket = connect(port, host).on("error", () => {});
    this.#lines = createInterface(this.#socket)[Symbol.asyncIterator]();
  }

  async ask(operations: unknown, signal: AbortSignal): Promise<number[][]> {
    if (this.#socket.connecting) await once(this.#socket, "connect", { signal });
    this.#socket.write(`${JSON.stringify(operations)}\n`);
    return JSON.parse((await this.#lines.next()).value);
  }
}

let kept: Client | undefined;

/** The client is in a variable of the module, so it does not survive the server's first restart. */
export const keptClient: StoreDefinition = defineStore({
  name: "a log with one client",
  transactionSize: 1,
  clients: 1,
  recoverySeconds: 3,
  start: ({ port }) => ["/usr/bin/python3", "-c", SERVER, `${port}`],
  transact(node, operations, { signal }) {
    kept ??= new Client(node);
    return kept.ask(operations, signal);
  },
});
