/**
 * The list-append workload in SQL, on an instance of the reference cluster.
 *
 * @module
 */
import pg from "pg";
import type { Endpoint } from "../../../cluster/net/network.ts";
import type { ListOperation } from "../../api/adapter.ts";
import { type Reads, Rejected, type TransactionOptions } from "../../api/define_store.ts";

/** The table of the workload. */
export const SCHEMA = `create table if not exists list (id integer primary key, key integer, value);
  create index if not exists list_by_key on list (key)`;

/** A replica cannot write, and a transaction has not got the lock. Nothing has begun in either case. */
const CODES_OF_REJECTION = ["25006", "55P03"];

type SessionOptions = Pick<TransactionOptions, "volume" | "connection" | "signal">;

/** Keeps connections to the instances, apart for each name that `drive` gives them. */
export class SqlClient {
  readonly #password: string;
  readonly #idle = new Map<string, pg.Client[]>();

  constructor(password: string) {
    this.#password = password;
  }

  /** Runs a transaction. Only the writer takes `begin immediate`, so a replica cannot answer for it. */
  async transact(
    at: Endpoint,
    operations: readonly ListOperation[],
    options: SessionOptions & Pick<TransactionOptions, "replica">,
  ): Promise<Reads> {
    const statements = operations.map(statementOf);
    const isAutocommit = operations.length === 1 && operations[0]![0] === "append";
    const script = isAutocommit
      ? statements
      : [options.replica ? "begin" : "begin immediate", ...statements, "commit"];
    const results = await this.run(at, script.join("; "), options);
    return results.filter(({ command }) => command === "SELECT").map(({ rows }) =>
      rows.map(({ value }: { value: string }) => /^\d+$/.test(value) ? Number(value) : value)
    );
  }

  /** Runs statements. Throws a {@link Rejected} if they have had no effect. */
  async run(
    at: Endpoint,
    sql: string,
    { volume, connection = "", signal }: SessionOptions,
  ): Promise<pg.QueryResult[]> {
    const pool = `${at.host}:${at.port}/${volume}/${connection}`;
    const client = this.#idle.get(pool)?.pop() ?? await this.#connect(at, volume, pool);
    const hangUp = () => client.connection.stream.destroy();
    signal.addEventListener("abort", hangUp);
    try {
      signal.throwIfAborted();
      const results = await client.query(sql);
      this.#idle.set(pool, [...this.#idle.get(pool) ?? [], client]);
      return [results].flat();
    } catch (error) {
      hangUp();
      const { code = "", message } = error as pg.DatabaseError;
      throw CODES_OF_REJECTION.includes(code) ? new Rejected(message) : error;
    } finally {
      signal.removeEventListener("abort", hangUp);
    }
  }

  async #connect({ host, port }: Endpoint, database: string, pool: string): Promise<pg.Client> {
    const client = new pg.Client({
      host,
      port,
      database,
      user: "redoubt",
      password: this.#password,
      ssl: false,
      connectionTimeoutMillis: 2000,
      // Half of the time that `drive` waits, so that a transaction that gets the lock can also finish.
      lock_timeout: 1000,
    });
    client.on(
      "error",
      () => this.#idle.set(pool, this.#idle.get(pool)?.filter((one) => one !== client) ?? []),
    );
    await client.connect().catch(({ message }: Error) => Promise.reject(new Rejected(message)));
    return client;
  }
}

function statementOf([kind, key, value, padded]: ListOperation): string {
  if (kind === "read") return `select value from list where key = ${key} order by id`;
  return `insert into list (key, value) values (${key}, ${
    padded === undefined ? value : pg.escapeLiteral(padded)
  })`;
}
