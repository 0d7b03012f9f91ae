/**
 * Connections to PostgreSQL over its unix socket: the only place that knows the npm client.
 *
 * @module
 */
import pg from "pg";
import { Buffer } from "node:buffer";
import type { Lsn } from "../../model/basics.ts";
import { hexOf } from "../../traces/mod.ts";
import { sleep } from "../recording/processes.ts";
import { type Keepalive, readMessage, type WalData } from "./wal.ts";

/** What a statement gave. */
export interface QueryResult {
  /** The rows, each a record of texts. */
  readonly rows: readonly Readonly<Record<string, string>>[];
  /** What was done, such as `COMMIT`, or `ROLLBACK` where a commit was asked of a failed transaction. */
  readonly command: string;
  /** What the server warned of meanwhile. */
  readonly warnings: readonly string[];
}

/** One connection. */
export interface Session {
  /** Runs one statement; `$1` stands for the first of `values`. Rejects with what the server says. */
  readonly query: (sql: string, values?: readonly (string | number)[]) => Promise<QueryResult>;
  readonly end: () => Promise<void>;
}

export interface ConnectOptions {
  /** Folder of the unix socket. */
  readonly socket: string;
  /** What the server calls the connection. */
  readonly name: string;
  /** Its `synchronous_commit`. Default: `on`. */
  readonly commit?: string;
}

/** The port of every server; it only names a socket in the server's own folder. */
export const PORT = 5432;

/** The user that owns the private cluster. */
export const USER = "postgres";

/** The unix socket that PostgreSQL means by a folder and a port. */
export function socketFile(folder: string, port = PORT): string {
  return `${folder}/.s.PGSQL.${port}`;
}

const textTypes = { getTypeParser: () => (value: string) => value };

/** A client of the npm package, not connected yet. `more` is passed on to it. */
// deno-lint-ignore no-explicit-any
function createClient({ socket, name, commit = "on" }: ConnectOptions, more: object = {}): any {
  return new pg.Client({
    host: socket,
    user: USER,
    database: "postgres",
    connectionTimeoutMillis: 10_000,
    port: PORT,
    ssl: false,
    application_name: name,
    // A warning is the only sign that a commit has stopped waiting for its nodes.
    options: `-c synchronous_commit=${commit} -c client_min_messages=warning`,
    types: textTypes,
    ...more,
  });
}

/** Connects. Rejects if the server does not take the connection. */
export async function connect(options: ConnectOptions): Promise<Session> {
  const client = createClient(options);
  client.on("error", () => {}); // a lost connection rejects the statement that waits for it
  const warnings: string[] = [];
  client.on("notice", ({ severity, message }: { severity: string; message: string }) => {
    if (severity === "WARNING") warnings.push(message);
  });
  await client.connect();
  return {
    async query(sql, values = []) {
      const { rows, command } = await client.query(sql, values);
      return { rows, command, warnings: warnings.splice(0) };
    },
    end: () => client.end(),
  };
}

// A physical replication connection: WAL comes in, reports of what is durable go out.

export interface ReplicationOptions {
  /** Folder of the unix socket. */
  readonly socket: string;
  /** Name of the node: what `synchronous_standby_names` calls it, and its replication slot. */
  readonly name: string;
  /** The first byte that is wanted. */
  readonly from: Lsn;
  /** Takes what the server sends, in its order. */
  readonly take: (message: WalData | Keepalive) => void;
}

/** A connection that streams. */
export interface ReplicationStream {
  /** Sends a status update. */
  readonly send: (status: Uint8Array) => void;
  /** Resolves, with the reason, when the server is gone. */
  readonly lost: Promise<string>;
}

const SLOT_IN_USE = "55006";
const ATTEMPTS = 200;
const PAUSE_MS = 50;

/**
 * Connects and starts to stream. A server that has not yet noticed that the last holder of the slot
 * is dead is asked again for a while. Rejects with what the server says otherwise.
 */
export async function startReplication(options: ReplicationOptions): Promise<ReplicationStream> {
  for (let attempt = 1;; attempt++) {
    try {
      return await tryReplication(options);
    } catch (error) {
      if ((error as { code?: string }).code !== SLOT_IN_USE || attempt === ATTEMPTS) throw error;
      await sleep(PAUSE_MS);
    }
  }
}

async function tryReplication(
  { socket, name, from, take }: ReplicationOptions,
): Promise<ReplicationStream> {
  const client = createClient({ socket, name }, { replication: "true" });
  const lost = new Promise<string>((resolve) => {
    client.on("error", (error: Error) => resolve(error.message));
    client.on("end", () => resolve("the connection was closed"));
  });
  await client.connect();
  const { rows: [system] } = await client.query("IDENTIFY_SYSTEM");
  const { connection } = client;
  // The client knows CopyData only as part of a query of its own.
  connection.removeAllListeners("copyData");
  connection.on("copyData", ({ chunk }: { chunk: Uint8Array }) => take(readMessage(chunk)));
  const started = new Promise((resolve, reject) => {
    connection.once("replicationStart", resolve);
    connection.once("errorMessage", reject);
  });
  connection.query(
    `START_REPLICATION SLOT ${name} PHYSICAL ${hexOf(from)} TIMELINE ${system.timeline}`,
  );
  await started.catch((error) => {
    client.end();
    throw error;
  });
  return { send: (status) => connection.sendCopyFromChunk(Buffer.from(status)), lost };
}
