/**
 * Connections to PostgreSQL over its Unix socket. No other module uses the npm client.
 *
 * @module
 */
import pg from "pg";

/** The result of a statement. */
export interface QueryResult {
  /** The result rows, with every value as text. */
  readonly rows: readonly Readonly<Record<string, string>>[];
  /** The warnings that the server sent while the statement ran. */
  readonly warnings: readonly string[];
}

/** A connection to a PostgreSQL server. */
export interface Session {
  /** Runs one statement, with `values` as `$1`, `$2` and so on. Rejects with the server's error. */
  readonly query: (sql: string, values?: readonly (string | number)[]) => Promise<QueryResult>;
  readonly end: () => Promise<void>;
}

export interface ConnectOptions {
  /** Folder of the unix socket. */
  readonly socket: string;
  /** The name by which the server identifies the connection. */
  readonly name: string;
  /** The connection's `synchronous_commit`. Default: the server's setting. */
  readonly commit?: string;
}

/** The port of every server. It only forms the name of the socket in the server's own folder. */
export const PORT = 5432;

/** The user that owns the private cluster. */
export const USER = "postgres";

/** Returns the path of PostgreSQL's Unix socket in a folder. */
export function socketFile(folder: string): string {
  return `${folder}/.s.PGSQL.${PORT}`;
}

const textTypes = { getTypeParser: () => (value: string) => value };

/** Opens a connection. Rejects if the server does not accept it. */
export async function connect({ socket, name, commit }: ConnectOptions): Promise<Session> {
  const client = new pg.Client({
    host: socket,
    user: USER,
    database: "postgres",
    connectionTimeoutMillis: 10_000,
    port: PORT,
    ssl: false,
    application_name: name,
    // A warning is the only sign that a commit has stopped waiting for its standbys.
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
