/**
 * Connections to PostgreSQL over its unix socket: the only place that knows the npm client.
 *
 * @module
 */
import pg from "pg";

/** What a statement gave. */
export interface QueryResult {
  /** The rows, each a record of texts. */
  readonly rows: readonly Readonly<Record<string, string>>[];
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
  /** Its `synchronous_commit`. Default: that of the server. */
  readonly commit?: string;
}

/** The port of every server; it only names a socket in the server's own folder. */
export const PORT = 5432;

/** The user that owns the private cluster. */
export const USER = "postgres";

/** The unix socket that PostgreSQL means by a folder. */
export function socketFile(folder: string): string {
  return `${folder}/.s.PGSQL.${PORT}`;
}

const textTypes = { getTypeParser: () => (value: string) => value };

/** Connects. Rejects if the server does not take the connection. */
export async function connect({ socket, name, commit }: ConnectOptions): Promise<Session> {
  const client = new pg.Client({
    host: socket,
    user: USER,
    database: "postgres",
    connectionTimeoutMillis: 10_000,
    port: PORT,
    ssl: false,
    application_name: name,
    // A warning is the only sign that a commit has stopped waiting for its nodes.
    options: `-c client_min_messages=warning${commit ? ` -c synchronous_commit=${commit}` : ""}`,
    types: textTypes,
  });
  client.on("error", () => {}); // a lost connection rejects the statement that waits for it
  const warnings: string[] = [];
  client.on("notice", ({ severity, message }: { severity: string; message: string }) => {
    if (severity === "WARNING") warnings.push(message);
  });
  await client.connect();
  return {
    async query(sql, values = []) {
      const { rows } = await client.query(sql, values);
      return { rows, warnings: warnings.splice(0) };
    },
    end: () => client.end(),
  };
}
