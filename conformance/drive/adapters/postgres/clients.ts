/**
 * The list-append workload in SQL, and the connections that run it on one server.
 *
 * @module
 */
import { connect, type ConnectOptions, type Session } from "../../../postgres/connections.ts";
import type { ListOperation, Reply } from "../../protocol/protocol.ts";

/**
 * The table and its SQL functions. `transact` locks all keys in sorted order, so transactions are
 * serializable and never deadlock. It always writes a WAL record, because PostgreSQL lets a
 * read-only commit skip the wait for the standbys. Without the record, a former primary would
 * answer with stale lists, and a restarted primary with commits that a failover can still lose.
 */
export const SCHEMA = `
  CREATE TABLE list (key bigint PRIMARY KEY, items jsonb NOT NULL);

  CREATE FUNCTION read_list(bigint) RETURNS jsonb STABLE
    RETURN coalesce((SELECT items FROM list WHERE key = $1), '[]');

  CREATE FUNCTION transact(operations jsonb) RETURNS jsonb SET lock_timeout = '1s' AS $$
  DECLARE
    operation jsonb;
    reads jsonb := '[]';
  BEGIN
    PERFORM pg_advisory_xact_lock(value[1]::bigint)
      FROM jsonb_array_elements(operations) ORDER BY value[1]::bigint;
    PERFORM pg_logical_emit_message(true, 'transact', '');
    FOR operation IN SELECT jsonb_array_elements(operations) LOOP
      IF operation ->> 0 = 'read' THEN
        reads := reads || jsonb_build_array(read_list(operation[1]::bigint));
      ELSE
        INSERT INTO list VALUES (operation[1]::bigint, jsonb_build_array(operation[2]))
          ON CONFLICT (key) DO UPDATE SET items = list.items || excluded.items;
      END IF;
    END LOOP;
    RETURN reads;
  END $$ LANGUAGE plpgsql`;

/** Reads all keys in a single statement, so that all reads use the same snapshot. */
const SNAPSHOT_READ = `SELECT coalesce(jsonb_agg(read_list(value[1]::bigint) ORDER BY n), '[]')
  AS result FROM jsonb_array_elements($1) WITH ORDINALITY AS operation(value, n)`;

/** How long a statement may take before its outcome is unknown. */
const TIMEOUT_MS = 3000;

/** A reply, with the column `result` of the statement if the outcome is `ok`. */
type Answer = Reply & { readonly result?: string };

/** A pool of connections to one server. */
export class Clients {
  readonly #options: ConnectOptions;
  readonly #idle: Session[] = [];

  constructor(options: ConnectOptions) {
    this.#options = options;
  }

  /** Runs a transaction on a primary. */
  transact(operations: readonly ListOperation[]): Promise<Reply> {
    return this.#lists("SELECT transact($1) AS result", operations);
  }

  /** Runs a read-only transaction on a standby. */
  readSnapshot(operations: readonly ListOperation[]): Promise<Reply> {
    return this.#lists(SNAPSHOT_READ, operations);
  }

  /** Runs one statement as a transaction. */
  async run(sql: string, values: readonly string[] = []): Promise<Answer> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const timeout = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error("timed out")), TIMEOUT_MS);
    });
    const connecting = Promise.resolve(this.#idle.pop() ?? connect(this.#options));
    let session: Session | undefined;
    try {
      session = await Promise.race([connecting, timeout]);
      const { rows, warnings } = await Promise.race([session.query(sql, values), timeout]);
      // A commit whose wait for the standbys is cancelled reports success, with a warning.
      if (warnings.length > 0) throw new Error(warnings[0]);
      this.#idle.push(session);
      return { outcome: "ok", result: rows[0]!.result! };
    } catch (error) {
      connecting.then((broken) => broken.end()).catch(() => {});
      const { severity, message } = error as Error & { severity?: string };
      // ERROR means a rollback. After FATAL or a lost connection, the commit may have happened.
      const hasFailed = session === undefined || severity === "ERROR";
      return { outcome: hasFailed ? "failed" : "unknown", error: message };
    } finally {
      clearTimeout(timer);
    }
  }

  async #lists(sql: string, operations: readonly ListOperation[]): Promise<Reply> {
    const { result, ...reply } = await this.run(sql, [JSON.stringify(operations)]);
    return result === undefined ? reply : { ...reply, reads: JSON.parse(result) };
  }
}
