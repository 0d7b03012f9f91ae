/**
 * The transaction of a SQL store that stays open, or prepared.
 *
 * @module
 */
import type { ListOperation } from "../adapter.ts";
import { Rejected } from "../define_store.ts";
import type { Lists } from "./lists.ts";
import { attempt, type SqlDialect, type SqlSession } from "./session.ts";

/** The statements of a two-phase commit. One transaction is held at a time, so one name is enough. */
const TWO_PHASE = {
  postgresql: {
    begin: ["BEGIN"],
    prepare: ["PREPARE TRANSACTION 'held'"],
    commit: "COMMIT PREPARED 'held'",
    rollBack: "ROLLBACK PREPARED 'held'",
  },
  xa: {
    begin: ["XA START 'held'"],
    prepare: ["XA END 'held'", "XA PREPARE 'held'"],
    commit: "XA COMMIT 'held'",
    rollBack: "XA ROLLBACK 'held'",
  },
} as const;

/** The values of a dialect's `twoPhase`. */
export const TWO_PHASE_NAMES: readonly string[] = Object.keys(TWO_PHASE);

/** Runs an open transaction's last statement. After an error, its session may have lost it. */
export async function finishOpen(session: SqlSession, commits: boolean): Promise<void> {
  try {
    await session.query(commits ? "COMMIT" : "ROLLBACK");
  } catch (error) {
    await attempt(session, "ROLLBACK");
    throw error;
  }
}

/** Runs operations in a transaction, and prepares it. */
export async function prepare(
  lists: Lists,
  operations: readonly ListOperation[],
  { twoPhase }: SqlDialect,
): Promise<void> {
  const statements = TWO_PHASE[twoPhase!];
  await lists.hold(operations, statements.begin);
  for (const sql of statements.prepare) await lists.session.query(sql);
}

/**
 * Commits the prepared transaction, or rolls it back.
 *
 * @throws {Rejected} If the store answers with an error, and the session goes on.
 */
export async function finishPrepared(
  session: SqlSession,
  commits: boolean,
  { twoPhase }: SqlDialect,
): Promise<void> {
  const { commit, rollBack } = TWO_PHASE[twoPhase!];
  try {
    await session.query(commits ? commit : rollBack);
  } catch (error) {
    throw await attempt(session, "SELECT 1") ? new Rejected((error as Error).message) : error;
  }
}
