// Runs the SQL statements of reproduce.mjs. A store without SQL needs none of this.

/** A connection, as the store's `connect` returns it. */
export interface Session {
  query(statement: string): readonly unknown[] | Promise<readonly unknown[]>;
  close(): unknown;
  isOpen?(): boolean;
}

/** The statements that each new session runs first. The store may reject its `settings`. */
interface Setup {
  readonly settings: readonly string[];
  readonly schema: readonly string[];
}

let setup: Setup = { settings: [], schema: [] };

/** Sets the statements that each new session runs first. */
export function onConnect(statements: Setup): void {
  setup = statements;
}

/** The databases of a store, with one session for each. */
export type Databases = ReturnType<typeof databasesOf>;

/** Opens the session of a database when it is first needed, and again after it has broken. */
export function databasesOf(connect: (name: string) => Session | Promise<Session>) {
  const sessions = new Map<string, Session>();
  async function on(name: string): Promise<Session> {
    const old = sessions.get(name);
    if (old !== undefined && old.isOpen?.() !== false) return old;
    const session = await connect(name);
    sessions.set(name, session);
    await attempt({ on }, name, setup.settings);
    for (const statement of setup.schema) await session.query(statement);
    return session;
  }
  async function close(name: string): Promise<void> {
    await sessions.get(name)?.close();
    sessions.delete(name);
  }
  return { connect, on, close, sessions };
}

interface Sessions {
  on(name: string): Promise<Session>;
}

/** Runs statements on a database. */
export async function sql({ on }: Sessions, name: string, statements: readonly string[]) {
  for (const statement of statements) await (await on(name)).query(statement);
}

/** Runs statements, of which some are meant to fail. */
export async function attempt(databases: Sessions, name: string, statements: readonly string[]) {
  for (const statement of statements) await sql(databases, name, [statement]).catch(() => {});
}

/** The values in the column `v` of a query. */
export async function list({ on }: Sessions, name: string, query: string): Promise<string[]> {
  const rows = await (await on(name)).query(query) as readonly { v: unknown }[];
  return rows.flatMap(({ v }) => String(v).replaceAll('"', "").split(","));
}
