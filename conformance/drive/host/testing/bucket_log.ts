/**
 * A store whose log is in a bucket, one object for each entry, correct and with one bug at a time.
 *
 * @module
 */
import { AwsClient } from "aws4fetch";
import type { ListOperation } from "../../api/adapter.ts";
import { type Bucket, defineStore, type StoreDefinition } from "../../api/define_store.ts";
import { correct as onDisk } from "./planted.ts";

type Bug =
  | "repeats a commit whose answer was lost"
  | "repeats a backtrack whose answer was lost"
  | "ignores the status of a write"
  | "writes without a condition";

/** The whole state after one entry. `id` tells a writer's own entry from that of another. */
interface Entry {
  readonly id: string;
  readonly lists: Readonly<Record<number, readonly number[]>>;
}

/** A client that by default repeats no request. */
export function clientOf({ variables }: Bucket, retries = 0): AwsClient {
  const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } =
    variables;
  return new AwsClient({ accessKeyId, secretAccessKey, service: "s3", retries });
}

class Log {
  readonly #client: AwsClient;
  readonly #url: string;
  #length = 0;
  #last: Entry = { id: "", lists: {} };

  constructor(bucket: Bucket, readonly bug?: Bug) {
    this.#client = clientOf(bucket);
    this.#url = `${bucket.endpoint}/${bucket.name}`;
  }

  async #get(key: string): Promise<Entry | undefined> {
    const response = await this.#client.fetch(`${this.#url}/${key}`);
    const text = await response.text();
    return response.ok ? JSON.parse(text) : undefined;
  }

  async #put(key: string, entry: Entry, isConditional: boolean): Promise<boolean> {
    const headers = isConditional ? { "if-none-match": "*" } : {};
    const body = JSON.stringify(entry);
    const response = await this.#client.fetch(`${this.#url}/${key}`, {
      method: "PUT",
      headers,
      body,
    });
    await response.text();
    return response.ok || this.bug === "ignores the status of a write";
  }

  async #latest(): Promise<Entry> {
    for (;;) {
      const next = await this.#get(`log/${this.#length}`);
      if (next === undefined) return this.#last;
      this.#last = next;
      this.#length++;
    }
  }

  /** Adds an entry. After an error, only the entry in the bucket shows whether the write was applied. */
  async #commit(change: (lists: Entry["lists"]) => Entry["lists"], looks: boolean): Promise<void> {
    for (;;) {
      const entry = { id: crypto.randomUUID(), lists: change((await this.#latest()).lists) };
      const key = `log/${this.#length}`;
      if (await this.#put(key, entry, this.bug !== "writes without a condition")) return;
      if (looks && (await this.#get(key))?.id === entry.id) return;
    }
  }

  async transact([operation]: readonly ListOperation[]): Promise<(readonly number[])[]> {
    const [kind, key, value] = operation!;
    if (kind === "read") return [(await this.#latest()).lists[key] ?? []];
    const looks = this.bug !== "repeats a commit whose answer was lost";
    await this.#commit((lists) => ({ ...lists, [key]: [...lists[key] ?? [], value!] }), looks);
    return [];
  }

  async mark(mark: string): Promise<void> {
    if (!await this.#put(mark, await this.#latest(), false)) {
      throw new Error("the write has failed");
    }
  }

  async backtrack(mark: string): Promise<void> {
    const { lists } = (await this.#get(mark))!;
    await this.#commit(() => lists, this.bug !== "repeats a backtrack whose answer was lost");
  }
}

function storeWith(bug?: Bug): StoreDefinition {
  return defineStore({
    name: bug === undefined ? "a log in a bucket" : `a log that ${bug}`,
    bucket: true,
    connections: "one-process",
    transactionSize: 1,
    open: (_, bucket) => new Log(bucket, bug),
    transact: (log, operations) => log.transact(operations),
    mark: (log, { mark }) => log.mark(mark),
    backtrack: (log, { mark }) => log.backtrack(mark),
  });
}

export const correctLog: StoreDefinition = storeWith();
export const doubledCommit: StoreDefinition = storeWith("repeats a commit whose answer was lost");
export const doubledBacktrack: StoreDefinition = storeWith(
  "repeats a backtrack whose answer was lost",
);
export const ignoresStatus: StoreDefinition = storeWith("ignores the status of a write");
export const unconditional: StoreDefinition = storeWith("writes without a condition");

/** Has one connection, and saves two marks whenever it opens. */
export const openingLog: StoreDefinition = defineStore({
  name: "a log that writes when it opens",
  bucket: true,
  transactionSize: 1,
  async open(_, bucket) {
    const log = new Log(bucket);
    for (const mark of ["opened", "ready"]) await log.mark(mark);
    return log;
  },
  transact: (log, operations) => log.transact(operations),
});

/** Asks for a bucket, and keeps its log on its disk. */
export const elsewhere: StoreDefinition = { ...onDisk, bucket: true };
