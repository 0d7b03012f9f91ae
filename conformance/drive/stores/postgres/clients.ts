/**
 * The list-append workload in SQL, and the connections that run it.
 *
 * @module
 */
import { connect, type Session } from "./connections.ts";
import type { ListOperation } from "../../api/adapter.ts";
import { type Node, type Reads, Rejected } from "../../api/define_store.ts";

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
        INSERT INTO list VALUES (operation[1]::bigint, jsonb_build_array(operation -> -1))
          ON CONFLICT (key) DO UPDATE SET items = list.items || excluded.items;
      END IF;
    END LOOP;
    RETURN reads;
  END $$ LANGUAGE plpgsql`;

/** Reads all keys in a single statement, so that all reads use the same snapshot. */
const SNAPSHOT_READ = `SELECT coalesce(jsonb_agg(read_list(value[1]::bigint) ORDER BY n), '[]')
  AS result FROM jsonb_array_elements($1) WITH ORDINALITY AS operation(value, n)`;

/** How long a statement of the operator may take. */
const OPERATOR_MS = 3000;

/** The idle connections to each node. */
const pools = new WeakMap<Node, Session[]>();

/** Runs a transaction on a primary. */
export async function transact(
  node: Node,
  operations: readonly ListOperation[],
  signal: AbortSignal,
): Promise<Reads> {
  const sql = "SELECT transact($1) AS result";
  return JSON.parse((await query(node, sql, [JSON.stringify(operations)], signal))!);
}

/** Runs a read-only transaction on a standby. */
export async function readSnapshot(
  node: Node,
  operations: readonly ListOperation[],
  signal: AbortSignal,
): Promise<Reads> {
  return JSON.parse((await query(node, SNAPSHOT_READ, [JSON.stringify(operations)], signal))!);
}

/**
 * Runs one statement as a transaction, and returns the column `result` of its first row, if any.
 *
 * @throws {Rejected} If the statement had no effect. After any other error it may have committed.
 */
export async function query(
  node: Node,
  sql: string,
  values: readonly string[] = [],
  signal: AbortSignal = AbortSignal.timeout(OPERATOR_MS),
): Promise<string | undefined> {
  const session = await takeSession(node).catch(rethrowAsRejected);
  const hangUp = () => session.end();
  signal.addEventListener("abort", hangUp);
  try {
    signal.throwIfAborted();
    const { rows, warnings } = await session.query(sql, values);
    // A commit whose wait for the standbys is cancelled reports success, with a warning.
    if (warnings.length > 0) throw new Error(warnings[0]);
    pools.set(node, [...pools.get(node) ?? [], session]);
    return rows[0]?.result;
  } catch (error) {
    hangUp();
    // ERROR means a rollback. After FATAL or a lost connection, the commit may have happened.
    if ((error as { severity?: string }).severity === "ERROR") rethrowAsRejected(error as Error);
    throw error;
  } finally {
    signal.removeEventListener("abort", hangUp);
  }
}

/** Rethrows the error of a step that has changed nothing that clients can see. */
export function rethrowAsRejected({ message }: Error): never {
  throw new Rejected(message);
}

async function takeSession(node: Node): Promise<Session> {
  const idle = pools.get(node)?.filter((session) => session.isOpen()) ?? [];
  pools.set(node, idle);
  return idle.pop() ?? await connect({ host: node.host, port: node.port, name: "client" });
}
