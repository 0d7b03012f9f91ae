/**
 * Puts a Python library on the testbed. A Python file defines the class `Connection`, whose
 * constructor takes the data folder, and the `bucket` if the store has one.
 * Its methods have the names and the fields of the requests,
 * and `append(volume, key, value)` and `read(volume, key)` stand for transactions.
 * A value is a text of up to 20,000 bytes.
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { type Bucket, type ListOperation, Rejected } from "@redoubt/redoubt/drive";

/** Calls a method of one connection with keyword arguments, and returns its result. */
type Call = (method: string, fields: object) => Promise<unknown>;

/** Answers calls, which are lines of JSON. An exception in `REJECTIONS` has had no effect. */
const SERVER = `
import json, runpy, sys
store = runpy.run_path(sys.argv[1])
connections = {}
for line in sys.stdin:
    number, method, fields = json.loads(line)
    try:
        if method == "open":
            connections[number] = store["Connection"](**fields)
            answer = {}
        else:
            answer = {"result": getattr(connections[number], method)(**fields)}
    except Exception as error:
        answer = {"error": repr(error), "isRejected": isinstance(error, store["REJECTIONS"])}
    print(json.dumps(answer), flush=True)
`;

/** Starts the `python3` on the path. It answers the calls of the returned function in turn. */
function start(file: URL) {
  const args = ["-c", SERVER, fileURLToPath(file)];
  const { stdin, stdout } = spawn("python3", args, { stdio: ["pipe", "pipe", "inherit"] });
  const answers = createInterface({ input: stdout })[Symbol.asyncIterator]();
  return async (connection: number, method: string, fields: object) => {
    stdin.write(`${JSON.stringify([connection, method, fields])}\n`);
    const { value, done } = await answers.next();
    if (done) throw new Error("Python has ended");
    const { result, error, isRejected } = JSON.parse(value);
    if (error !== undefined) throw isRejected ? new Rejected(error) : new Error(error);
    return result;
  };
}

/** A request that calls the method of this name, with the request's fields as its arguments. */
export const method = (name: string) => (call: Call, request: object) => {
  const { volume, mark, as: clone, time, runs } = request as Record<string, unknown>;
  return call(name, { volume, mark, clone, time, runs });
};

/** The fields of a store that every Python file supports. All connections share one process. */
export function python(file: URL) {
  let send: ReturnType<typeof start> | undefined;
  let opened = 0;
  return {
    connections: "one-process" as const,
    transactionSize: 1,
    // Python is slow to start, and answers one call at a time.
    clients: 2,
    timeoutSeconds: 10,
    recoverySeconds: 30,
    async open(folder: string, bucket?: Bucket): Promise<Call> {
      send ??= start(file);
      opened++;
      const call = send.bind(undefined, opened);
      await call("open", { folder, bucket });
      return call;
    },
    async transact(
      call: Call,
      [operation]: readonly ListOperation[],
      { volume }: { volume: string },
    ) {
      const [kind, key, value, padded] = operation!;
      const list = await call(kind, { volume, key, value: padded ?? value });
      return kind === "read" ? [list as string[]] : [];
    },
  };
}
