/**
 * `compare --postgres`: runs the comparison's workload on a private PostgreSQL without standbys,
 * and compares the measurements with the model of classic PostgreSQL.
 *
 * @module
 */
import { chmod } from "node:fs/promises";
import { BYTES, classicPostgres, CLIENTS, INTERVAL, measure } from "../../spec/trial.ts";
import { lsnOf } from "../../traces/mod.ts";
import { EXIT, resultsAsJson } from "../cli/command.ts";
import { temporaryFolder } from "../runtime/file_system.ts";
import { untilInterrupted } from "../runtime/interrupts.ts";
import { Timeouts } from "../runtime/processes.ts";
import { UsageError } from "../cli/command.ts";
import { countOf, formatCount, type Io, type Page, pageFor, wrap } from "../cli/terminal.ts";
import { findBinaries } from "./binaries.ts";
import { connect, type Session } from "./connections.ts";
import {
  dumpWal,
  PRIMARY,
  type Server,
  type ServerContext,
  showSetting,
  startCluster,
  startServer,
} from "./server.ts";
import { readWalContents, type WalContents } from "./wal.ts";

/** One figure of the model and of the server. */
export interface Line {
  readonly what: string;
  readonly model: number;
  readonly server: number;
  /** Whether the model and the server agree, by the `rule` of this line's table. */
  readonly agrees: boolean;
  /** Counts of the WAL records that the model lacks, by kind. They are excluded from `server`. */
  readonly apart?: Readonly<Record<string, number>>;
}

/** Model and server side by side. */
export interface Measurement {
  readonly version: string;
  readonly tables: Readonly<Record<keyof typeof TABLES, readonly Line[]>>;
}

const TABLES = {
  wal: {
    title: "WAL of a transaction after a checkpoint",
    rule: "Images must be equal, and bytes to the nearest page: the model's sizes are assumed. " +
      "The server leaves a page's free space out of its image. Its bytes include the pruning of " +
      "the row's old version, which the model lacks, and which may be what logs the image.",
  },
  flushes: {
    title: "Flushes of the WAL for each commit",
    rule: "One client must be equal. For several the model shows its best case, and allows up " +
      "to 1; with commit_delay the server must stay below 1. A checkpoint flushes a record of " +
      "its own, which neither side counts.",
  },
  redo: {
    title: "Records replayed after an immediate stop",
    rule: "Changes and commits must be equal. The model claims nothing of other records.",
  },
} as const;

/**
 * Numbers of transactions between checkpoint and crash. The largest changes each page repeatedly.
 */
const DISTANCES = [1, CLIENTS, 4 * CLIENTS];
/** The maximum of PostgreSQL's `commit_delay`. Unit: microseconds. */
const LONG_DELAY = 100_000;

const SETTINGS = {
  // A scan of the table would prune pages that the transaction does not change.
  enable_seqscan: "off",
};
/** Settings under which only commits flush, because the server has one counter for all flushes. */
const FOR_FLUSHES = {
  ...SETTINGS,
  // At higher levels, the server periodically logs its running transactions.
  wal_level: "minimal",
  max_wal_senders: "0",
  wal_writer_delay: "10s",
  // Make a group-commit leader wait for `commit_delay` regardless of open transactions.
  commit_siblings: "0",
};
/** Settings for crash tests. Only the process crashes, so a restart need not sync every file. */
const FOR_CRASHES = { ...SETTINGS, fsync: "off" };

/** Prints the measurement. Returns the exit code of a violation if model and server disagree. */
export function compareWithServer(json: boolean, io: Io): Promise<number> {
  return untilInterrupted(io, "nothing was measured", async (signal) => {
    const measured = await measureServer(signal);
    io.out(json ? resultsAsJson(measured) : measurementText(measured, pageFor(io)));
    const lines = Object.values(measured.tables).flat();
    return lines.every(({ agrees }) => agrees) ? EXIT.holds : EXIT.violated;
  });
}

/** Starts a server and measures it. Leaves no process or file behind, even on failure. */
export async function measureServer(signal?: AbortSignal): Promise<Measurement> {
  const binaries = await findBinaries().catch(({ message }: Error) => {
    throw new UsageError(message);
  });
  await using temporary = await temporaryFolder();
  await chmod(temporary.path, 0o711); // the user of PostgreSQL must get through to its own folder
  const timeouts = new Timeouts(signal);
  const context = { binaries, folder: temporary.path, timeouts };
  return await measureIn(context).catch((error) => timeouts.explain(error));
}

async function measureIn(context: ServerContext): Promise<Measurement> {
  const { version, workload, flushes } = await measureNewCluster(context);
  const replays = [];
  for (const distance of DISTANCES) {
    await crashAfter(workload, distance);
    replays.push(await readReplayed(context));
  }
  const wal = walLines(replays.at(-1)!, workload.file);
  const redo = replays.map((records, nth) => redoLine(DISTANCES[nth]!, records));
  return { version, tables: { wal, flushes, redo } };
}

/**
 * Creates the cluster and the table, and measures the flushes. This must precede the crash tests,
 * because a checkpoint's flushes are reported late.
 */
async function measureNewCluster(context: ServerContext) {
  await using server = await startCluster(context, FOR_FLUSHES);
  const workload = { ...context, ...await createTable(server.admin) };
  const flushes = [];
  for (const [clients, delay] of [[1, 0], [CLIENTS, 0], [CLIENTS, LONG_DELAY]] as const) {
    flushes.push(flushLine(clients, delay, await countFlushes(workload, server, clients, delay)));
  }
  return { version: await showSetting(server.admin, "server_version"), workload, flushes };
}

// A server's context, with the table that the workload changes.

interface Workload extends ServerContext {
  /** The key of one row on each page. */
  readonly keys: readonly string[];
  /** The table's relfilenode, which identifies it in the WAL. */
  readonly file: string;
}

/**
 * Creates the table. Pages are almost full, because a full-page image omits free space, but leave
 * room for a row's next version.
 */
async function createTable(admin: Session): Promise<Pick<Workload, "keys" | "file">> {
  await admin.query("CREATE TABLE item (id int PRIMARY KEY, n int) WITH (fillfactor = 98)");
  await admin.query("INSERT INTO item SELECT generate_series(1, $1), 0", [300 * CLIENTS]);
  const { rows } = await admin.query(
    `SELECT min(id) AS key, pg_relation_filenode('item') AS file FROM item
     GROUP BY (ctid::text::point)[0] ORDER BY key LIMIT ${CLIENTS}`,
  );
  return { keys: rows.map(({ key }) => key!), file: rows[0]!.file! };
}

/**
 * Commits `count` transactions as the model does: pages are used in turn, and all clients update
 * their rows before any commits.
 */
async function commit(workload: Workload, clients: readonly Session[], count: number) {
  for (let done = 0; done < count; done += clients.length) {
    workload.timeouts.check();
    for (const [nth, client] of clients.entries()) {
      const key = workload.keys[(done + nth) % CLIENTS];
      await client.query(`BEGIN; UPDATE item SET n = n + 1 WHERE id = ${key}`);
    }
    await Promise.all(clients.map((client) => client.query("COMMIT")));
  }
}

/**
 * Counts the WAL flushes for `INTERVAL` commits by `count` clients, with `commit_delay = delay`.
 */
async function countFlushes(workload: Workload, server: Server, count: number, delay: number) {
  const { admin, socket } = server;
  const clients = await Promise.all(
    Array.from({ length: count }, () => connect({ host: socket, name: "client" })),
  );
  const total = async () => {
    for (const each of [...clients, admin]) await each.query("SELECT pg_stat_force_next_flush()");
    const { rows: [row] } = await admin.query(
      workload.binaries.major < 18
        ? "SELECT wal_sync AS n FROM pg_stat_wal"
        : "SELECT sum(fsyncs) AS n FROM pg_stat_io WHERE object = 'wal' AND context = 'normal'",
    );
    return Number(row!.n);
  };
  // The count includes the WAL writer's flushes of full WAL pages. To avoid those, log the page
  // images and read the catalogs first, then start a new WAL segment.
  await commit(workload, clients, CLIENTS);
  await total();
  await admin.query("SELECT pg_switch_wal()");
  for (const client of clients) await client.query(`SET commit_delay = ${delay}`);
  const before = await total();
  await commit(workload, clients, INTERVAL);
  return await total() - before;
}

/** Runs `INTERVAL` transactions, a checkpoint and `distance` more, then crashes the server. */
async function crashAfter(workload: Workload, distance: number): Promise<void> {
  await using server = await startServer(workload, PRIMARY, FOR_CRASHES);
  await commit(workload, [server.admin], INTERVAL);
  await server.admin.query("CHECKPOINT");
  await commit(workload, [server.admin], distance);
}

/** Restarts the server and returns the WAL records that it reports as replayed. */
async function readReplayed(context: ServerContext): Promise<WalContents[]> {
  await using server = await startServer(context, PRIMARY, FOR_CRASHES);
  const { binaries, timeouts } = context;
  const { log, wal } = server;
  const redo = /redo starts at (\S+)\n.*redo done at (\S+)\s/s;
  await timeouts.until("PostgreSQL to say what it has redone", () => redo.test(log()));
  const [first, last] = redo.exec(log())!.slice(1).map((text) => lsnOf(text)!);
  const text = await dumpWal(binaries, wal, first!);
  return readWalContents(text).filter(({ start }) => start <= last!);
}

// The model's figures for a crash `distance` transactions after a checkpoint.

const modelAfter = (distance: number) => measure(classicPostgres, 1, distance).whole;

/** Compares the average WAL of the first and of the second change of a page after a checkpoint. */
function walLines(records: readonly WalContents[], file: string): Line[] {
  const own = records.filter(({ kind, files }) => kind === "COMMIT" || files.includes(file));
  const ends = [0, ...own.flatMap(({ kind }, at) => kind === "COMMIT" ? [at + 1] : [])];
  return ["first", "later"].flatMap((which, round) => {
    const from = round * CLIENTS;
    const upto = (round + 1) * CLIENTS;
    const before = modelAfter(from);
    const after = modelAfter(upto);
    return (["images", "bytes"] as const).map((figure) => {
      const model = (after.cost[figure] - before.cost[figure]) / CLIENTS;
      const server = own.slice(ends[from], ends[upto])
        .reduce((sum, record) => sum + record[figure], 0) / CLIENTS;
      const agrees = figure === "images"
        ? model === server
        : Math.round(model / BYTES.page) === Math.round(server / BYTES.page);
      return { what: `${which} change of its page: ${figure}`, model, server, agrees };
    });
  });
}

function flushLine(clients: number, delay: number, flushes: number): Line {
  const { writes, pageWrites } = measure(classicPostgres, clients).cost;
  const model = writes - pageWrites;
  const server = flushes / INTERVAL;
  if (clients === 1) return { what: "1 client", model, server, agrees: model === server };
  const agrees = model <= server && (delay > 0 ? server < 1 : server <= 1);
  return { what: `${clients} clients, commit_delay ${delay / 1000} ms`, model, server, agrees };
}

function redoLine(distance: number, records: readonly WalContents[]): Line {
  const apart: Record<string, number> = {};
  const others = records.filter(({ kind }) => kind !== "HOT_UPDATE" && kind !== "COMMIT");
  for (const { kind } of others) apart[kind] = (apart[kind] ?? 0) + 1;
  const model = modelAfter(distance).replayed!;
  const server = records.length - others.length;
  const what = `${countOf(distance, "commit")} after the checkpoint`;
  return { what, model, server, agrees: model === server, apart };
}

function measurementText({ version, tables }: Measurement, { style, width }: Page): string {
  const figure = (value: number) => value < 100 ? `${value}` : formatCount(Math.round(value));
  const row = (what: string, ...cells: string[]) =>
    `${what.padEnd(42)}${cells.map((cell) => cell.padStart(8)).join("")}`;
  const lineText = ({ what, model, server, agrees, apart = {} }: Line) => {
    const kinds = Object.entries(apart).map(([kind, count]) => `${count} ${kind}`);
    const verdict = agrees ? style.good("agree") : style.bad("DISAGREE");
    return [
      `${row(`  ${what}`, figure(model), figure(server))}  ${verdict}`,
      ...kinds.length > 0 ? [style.faint(`    apart: ${kinds.join(", ")}`)] : [],
    ];
  };
  return [
    `The model beside PostgreSQL ${version}.`,
    `Each transaction changes a row on one of ${CLIENTS} pages, in turn.`,
    ...Object.entries(TABLES).flatMap(([name, { title, rule }]) => [
      "",
      style.strong(row(title, "model", "server")),
      ...tables[name as keyof typeof TABLES].flatMap(lineText),
      ...wrap(rule, width - 2).map((line) => style.faint(`  ${line}`)),
    ]),
    "",
  ].join("\n");
}
