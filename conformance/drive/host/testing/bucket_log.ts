/**
 * Stores with a bucket. The default export is correct, and keeps each entry of its log in an object.
 * `bucket_log.ts#NAME` has one quirk.
 *
 * @module
 */
import { AwsClient } from "aws4fetch";
import type { ListOperation } from "../../api/adapter.ts";
import { type Bucket, defineStore, type StoreDefinition } from "../../api/define_store.ts";
import onDisk, { LogFile } from "./log_file.ts";

const OF_THE_LOG = {
  "doubled-commit": "A bug: a commit whose answer was lost is repeated.",
  "doubled-backtrack": "A bug: a backtrack whose answer was lost is repeated.",
  "ignores-status": "A bug: every write counts as done.",
  "unconditional": "A bug: an entry is written without a condition.",
  "restores": "No bug: the store has one connection, and restores to a time from its log.",
  "restores-up-to-a-gap": "A bug: a restore takes a missing entry for the end of the log.",
  "writes-when-it-opens": "No bug: the store has one connection, which saves two marks first.",
} as const;

const OF_THE_ARCHIVE = {
  "archived": "No bug: commits go to a file, and maintenance moves them to the bucket.",
  "unsynced-log": "A bug: a commit does not sync that file.",
  "unreadable-archive-is-empty": "A bug: a start ignores the error of a read of the archive.",
  "unused-archive": "A mistake: the archive is declared, and never written.",
} as const;

type Quirk = keyof typeof OF_THE_LOG;

/** How often a failed read of the archive is repeated, as by the SDK of AWS. */
const READ_RETRIES = 2;

/** The whole state after one entry. `id` tells a writer's own entry from that of another. */
interface Entry {
  readonly id: string;
  readonly time?: number;
  readonly lists: Readonly<Record<number, readonly number[]>>;
}

/** A client that by default repeats no request. */
function clientOf({ variables }: Bucket, retries = 0): AwsClient {
  const { AWS_ACCESS_KEY_ID: accessKeyId = "", AWS_SECRET_ACCESS_KEY: secretAccessKey = "" } =
    variables;
  return new AwsClient({ accessKeyId, secretAccessKey, service: "s3", retries });
}

class Log {
  readonly #client: AwsClient;
  readonly #url: string;
  /** The lists of each restored volume. */
  readonly #restored = new Map<string, Entry["lists"]>();
  #length = 0;
  #last: Entry = { id: "", lists: {} };

  constructor(bucket: Bucket, readonly quirk?: Quirk) {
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
    return response.ok || this.quirk === "ignores-status";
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
      const lists = change((await this.#latest()).lists);
      const entry = { id: crypto.randomUUID(), time: Date.now(), lists };
      const key = `log/${this.#length}`;
      if (await this.#put(key, entry, this.quirk !== "unconditional")) return;
      if (looks && (await this.#get(key))?.id === entry.id) return;
    }
  }

  async restore(as: string, time: number): Promise<void> {
    this.#restored.set(as, {});
    await this.#latest();
    for (let index = 0; index < this.#length; index++) {
      const entry = await this.#get(`log/${index}`);
      if (entry === undefined && this.quirk === "restores") throw new Error("the log has a gap");
      if (entry === undefined || entry.time! > time) return;
      this.#restored.set(as, entry.lists);
    }
  }

  async transact(
    [operation]: readonly ListOperation[],
    volume: string,
  ): Promise<(readonly number[])[]> {
    const [kind, key, value] = operation!;
    if (this.#restored.has(volume)) return [this.#restored.get(volume)![key] ?? []];
    if (kind === "read") return [(await this.#latest()).lists[key] ?? []];
    const looks = this.quirk !== "doubled-commit";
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
    await this.#commit(() => lists, this.quirk !== "doubled-backtrack");
  }
}

function inBucket(quirk?: Quirk): StoreDefinition {
  const restores = quirk?.startsWith("restores") ?? false;
  return defineStore<Log>({
    name: `a log in a bucket${quirk ? `: ${quirk}` : ""}`,
    bucket: true,
    transactionSize: 1,
    async open(_, bucket) {
      const log = new Log(bucket, quirk);
      if (quirk === "writes-when-it-opens") {
        for (const mark of ["opened", "ready"]) await log.mark(mark);
      }
      return log;
    },
    transact: (log, operations, { volume }) => log.transact(operations, volume),
    ...restores && { restore: (log, { as, time }) => log.restore(as, time) },
    ...quirk !== "writes-when-it-opens" && !restores && {
      connections: "one-process",
      mark: (log, { mark }) => log.mark(mark),
      backtrack: (log, { mark }) => log.backtrack(mark),
    },
  });
}

/** Sends a request for the object `archive`. It is a write if it has a body. */
export function requestArchive(bucket: Bucket, body?: string, retries = 0): Promise<Response> {
  const url = `${bucket.endpoint}/${bucket.name}/archive`;
  return clientOf(bucket, retries).fetch(url, body === undefined ? {} : { method: "PUT", body });
}

function withArchive(quirk: keyof typeof OF_THE_ARCHIVE): StoreDefinition {
  const archive = async ({ log, bucket }: { log: LogFile; bucket: Bucket }) => {
    const answer = await requestArchive(bucket, JSON.stringify(log.appends));
    if (!answer.ok) throw new Error(await answer.text());
    log.emptyLog();
  };
  return defineStore({
    name: `a log with an archive: ${quirk}`,
    bucket: true,
    commitsTo: "disks",
    backgroundMaintenance: false,
    async open(dir, bucket) {
      const answer = await requestArchive(bucket, undefined, READ_RETRIES);
      const text = await answer.text();
      const isAbsent = answer.status === 404 ||
        !answer.ok && quirk === "unreadable-archive-is-empty";
      const archived = isAbsent ? [] : JSON.parse(text);
      return {
        bucket,
        log: new LogFile(dir, quirk === "unsynced-log" ? quirk : undefined, archived),
      };
    },
    transact: ({ log }, operations) => log.transact(operations),
    maintenance: quirk === "unused-archive" ? {} : { archive },
  });
}

export default inBucket();

/** The stores with a quirk, by its name. `elsewhere` asks for a bucket, and keeps its log on its disk. */
export const BUCKET_LOGS = Object.fromEntries([
  ...Object.keys(OF_THE_LOG).map((quirk) => [quirk, inBucket(quirk as never)]),
  ...Object.keys(OF_THE_ARCHIVE).map((quirk) => [quirk, withArchive(quirk as never)]),
  ["elsewhere", { ...onDisk, bucket: true }],
]);
