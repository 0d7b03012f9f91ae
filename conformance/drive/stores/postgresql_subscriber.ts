// One server of PostgreSQL, as in `postgresql.ts`. Each reader subscribes through a logical slot of its own.
import { defineSqlStore, type FeedChange, type SqlSession } from "@redoubt/redoubt/drive";
import { type ChangedRow, writesOf } from "./helpers/changed_rows.ts";
import { connectToPostgres, ONE_SERVER } from "./postgresql.ts";

type Lines = { lsn: string; data: string }[];

/** Parses a line of `test_decoding`, such as `table public.lists: INSERT: id[integer]:1 v[text]:'7'`. */
function rowOf(line: string): ChangedRow[] {
  const [, kind, id] = /^table public\.lists: (\w+):.* id\[integer\]:(-?\d+)/.exec(line) ?? [];
  const v = / v\[text\]:'([^']*)'/.exec(line)?.[1];
  return kind ? [{ kind: kind.toLowerCase() as ChangedRow["kind"], id: Number(id), v }] : [];
}

function* commitsIn(lines: Lines): Iterable<FeedChange> {
  let rows: ChangedRow[] = [];
  for (const { lsn, data } of lines) {
    rows.push(...rowOf(data));
    if (!data.startsWith("COMMIT")) continue;
    yield { position: lsn, writes: writesOf(rows) };
    rows = [];
  }
}

const slotNamed = (slot: string) => `FROM pg_replication_slots WHERE slot_name = '${slot}'`;

/** Replaces a slot. That waits for the open transactions. */
async function subscribe(session: SqlSession, slot: string): Promise<string> {
  const old = slotNamed(slot);
  await session.query(`SELECT pg_terminate_backend(active_pid, 1000) ${old}`);
  await session.query(`SELECT pg_drop_replication_slot(slot_name) ${old}`);
  const create = `SELECT lsn FROM pg_create_logical_replication_slot('${slot}', 'test_decoding')`;
  return (await session.query(create) as Lines)[0]!.lsn;
}

export default defineSqlStore({
  ...ONE_SERVER,
  name: "PostgreSQL with logical subscribers",
  variants: { layout: ["rows"] },
  start: (node) => [...ONE_SERVER.start(node), "--wal_level=logical"],
  // The slot moves only to `from`, because the reader may not have got what was yielded since.
  async *changes(node, { reader, from, signal }) {
    const session = await connectToPostgres(node);
    signal.addEventListener("abort", session.close);
    try {
      signal.throwIfAborted();
      const position = from ?? await subscribe(session, reader);
      yield { position };
      const advance =
        `pg_replication_slot_advance(slot_name, GREATEST(confirmed_flush_lsn, '${position}'))`;
      await session.query(`SELECT ${advance} ${slotNamed(reader)}`);
      const peek = `SELECT lsn, data FROM pg_logical_slot_peek_changes('${reader}', NULL, 500)`;
      yield* commitsIn(await session.query(peek) as Lines);
    } finally {
      await session.close();
    }
  },
});
