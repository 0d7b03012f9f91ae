/**
 * Connections to PostgreSQL. No other module uses the npm client.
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
  /** False once the connection is known to be lost. */
  readonly isOpen: () => boolean;
  readonly end: () => Promise<void>;
}

export interface ConnectOptions {
  /** An address, or the folder of a Unix socket. */
  readonly host: string;
  /** Default: {@link PORT}. */
  readonly port?: number;
  /** The name by which the server identifies the connection. */
  readonly name: string;
}

/** PostgreSQL's default port, which also forms the name of a Unix socket. */
export const PORT = 5432;

/** The user that owns the private cluster. */
export const USER = "postgres";

const textTypes = { getTypeParser: () => (value: string) => value };

/** Opens a connection. Rejects if the server does not accept it. */
export async function connect({ host, port = PORT, name }: ConnectOptions): Promise<Session> {
  const client = new pg.Client({
    host,
    user: USER,
    database: "postgres",
    connectionTimeoutMillis: 10_000,
    port,
    ssl: false,
    application_name: name,
    // A warning is the only sign that a commit has stopped waiting for its standbys.
    options: "-c client_min_messages=warning",
    types: textTypes,
  });
  let isOpen = true;
  // A lost connection also rejects the statement that waits for it.
  client.on("error", () => {
    isOpen = false;
  });
  const warnings: string[] = [];
  client.on("notice", ({ severity, message }: { severity: string; message: string }) => {
    if (severity === "WARNING") warnings.push(message);
  });
  await client.connect();
  return {
    async query(sql, values = []) {
      // Several statements in one string return no rows.
      const { rows = [] } = await client.query(sql, values);
      return { rows, warnings: warnings.splice(0) };
    },
    isOpen: () => isOpen,
    end: () => client.end(),
  };
}
