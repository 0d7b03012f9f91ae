/**
 * Records a trace from a live PostgreSQL that commits on a quorum of six storage nodes.
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import { type EventOf, hexOf, type TraceEvent, VERSION } from "../../traces/mod.ts";
import type { PhaseEnd } from "../recording/phases.ts";
import { Timeouts } from "../recording/processes.ts";
import { connect } from "./connections.ts";
import { runPhases } from "./faults.ts";
import { mergeTrace, openJournal, readJournal, type RecordingContext } from "./journal.ts";
import {
  copyCluster,
  findBinaries,
  PRIMARY,
  readWalRecords,
  type Server,
  type ServerContext,
  showSetting,
  startCluster,
  startRecordedLog,
  walLayout,
} from "./server.ts";
import { groupOf, PROTECTION_GROUP, readSetup, type Setup, type SetupOptions } from "./setup.ts";
import type { Primary } from "./standby.ts";
import { allEnded, StorageNodes } from "./storage_nodes.ts";
import { schemaStatements, Workload } from "./workload.ts";

export interface RecordOptions extends SetupOptions {
  /** Commits to wait for, over all phases. Default: 1500. */
  readonly transactions?: number;
  /** How long commits stall while AZ+1 is frozen. Default: 2.5. Unit: seconds. */
  readonly stall?: number;
  /** Seeds the workload. Default: 1. */
  readonly seed?: number;
  /** How many clients there are. Default: 8. */
  readonly clients?: number;
  /** Folder of PostgreSQL's programs, where it is not found by itself. */
  readonly bindir?: string;
  /** Ends the recording early: it rejects, and everything is cleaned up. */
  readonly signal?: AbortSignal;
  /** Called when a phase has ended. */
  readonly ended?: (phase: PhaseEnd) => void;
}

/**
 * Starts a private PostgreSQL and six storage nodes, runs the phases, and gives the whole trace.
 * Every process and file that it made is gone when it is back, whatever happened.
 *
 * @throws {UsageError} where there is no PostgreSQL, or the options are wrong.
 * @throws {Interrupted} where `signal` ended it.
 * @throws {RecordingError} where it could not go on.
 */
export async function record(options: RecordOptions = {}): Promise<TraceEvent[]> {
  const setup = readSetup(options);
  const binaries = await findBinaries(options.bindir);
  const timeouts = new Timeouts(options.signal);
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir({ prefix: "redoubt-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.chmod(folder, 0o711); // the user of PostgreSQL must get through to its own folders
  try {
    const servers = { binaries, folder, setup, timeouts };
    const server = stack.use(await startCluster(servers));
    for (const statement of schemaStatements(options.clients ?? CLIENTS)) {
      await server.admin.query(statement);
    }
    return await recordPhases(...await beginRecording(servers, server), options);
  } catch (error) {
    return await timeouts.explain(error);
  }
}

const CLIENTS = 8;

/** Takes the base backups of the standbys, and starts the journal and the recorded part of the WAL. */
export async function beginRecording(
  servers: ServerContext,
  server: Server,
): Promise<[RecordingContext, Primary]> {
  // Two thirds of the files that each standby would copy and sync.
  for (const database of ["template0", "template1"]) {
    await server.admin.query(`ALTER DATABASE ${database} IS_TEMPLATE false`);
    await server.admin.query(`DROP DATABASE ${database}`);
  }
  await allEnded(servers.setup.standbys.map((name) => copyCluster(servers, server, name)));
  const layout = await walLayout(server.admin);
  const base = await startRecordedLog(server.admin, layout);
  const journal = `${servers.folder}/journal`;
  return [
    { ...servers, journal, base, layout, note: openJournal(journal, "recorder") },
    { ...server, name: PRIMARY, timeline: { id: 1, start: base } },
  ];
}

async function recordPhases(
  context: RecordingContext,
  primary: Primary,
  options: RecordOptions,
): Promise<TraceEvent[]> {
  const { transactions = 1500, stall = 2.5, seed = 1, clients = CLIENTS } = options;
  const header = await traceHeader(primary, { ...context, seed, clients });
  await using nodes = new StorageNodes(context, primary);
  await nodes.start();
  const workload = new Workload({ ...context, clients, seed });
  const ended = options.ended ?? (() => {});
  const { last, end } = await runPhases({
    ...context,
    primary,
    nodes,
    workload,
    ended,
    transactions,
    clients,
    stall,
  });
  nodes.compareReceivers(end);
  const seen = await readJournal(context.journal);
  const promotion = seen.findIndex(({ kind }) => kind === "recovery");
  return [
    ...header,
    ...promotion < 0 ? [] : await timelineTrace(context, primary, seen.slice(0, promotion + 1)),
    ...await timelineTrace(context, last, seen.slice(promotion + 1), end),
    { kind: "end" },
  ];
}

/** What was seen under one primary, with its WAL: up to `end`, or to where it crashed. */
async function timelineTrace(
  context: RecordingContext,
  primary: Primary,
  seen: readonly TraceEvent[],
  end?: Lsn,
): Promise<TraceEvent[]> {
  return mergeTrace(
    // What the server writes by itself after the last phase is left out.
    seen.filter((event) => event.kind !== "scl" || end === undefined || event.lsn <= end),
    await readWalRecords(context, primary, end),
    { pg: PROTECTION_GROUP, timeline: primary.timeline, writer: primary.name },
  );
}

// The header of a recording: what was recorded, how, and what could be seen.

/** Every kind that a recording can show. */
const RECORDED_KINDS: readonly string[] = [
  ...["group", "write", "scl"],
  ...["begin", "commit-requested", "commit-acked", "commit-failed", "commit-unknown"],
  ...["crash", "restart", "freeze", "thaw", "az-down", "az-up"],
  ...["end", "x-phase", "x-slow"],
];

/** And those of a failover. */
const FAILOVER_KINDS: readonly string[] = ["recovery", "open", "disk-loss", "x-missing"];

/** The settings of the server that a reader wants to know. */
const SHOWN_SETTINGS: readonly string[] = [
  "synchronous_standby_names",
  "synchronous_commit",
  "fsync",
  "wal_level",
  "wal_segment_size",
  "full_page_writes",
  "wal_sender_timeout",
  "autovacuum",
];

/** How a recording was made. */
export interface RecorderSettings {
  /** How the server replicated. */
  readonly setup: Setup;
  /** The LSN at which recording began. */
  readonly base: Lsn;
  /** Seeds the workload. */
  readonly seed: number;
  readonly clients: number;
}

/** The lines before the first event. The server is asked for its version and settings. */
async function traceHeader({ socket }: Server, settings: RecorderSettings): Promise<TraceEvent[]> {
  const { setup } = settings;
  const failsOver = setup.promote !== undefined;
  // As a client has them: the recorder's own session waits for no node.
  const session = await connect({ socket, name: "header", commit: setup.commit });
  // Every report shows the system, so no verdict is read without this.
  const caveat = setup.commit === "remote_write" ? ", copies written but not flushed" : "";
  const system = `PostgreSQL ${await showSetting(session, "server_version")}${caveat}`;
  const values: string[] = [];
  for (const name of SHOWN_SETTINGS) values.push(await showSetting(session, name));
  await session.end();
  return [
    { kind: "trace", version: VERSION, clock: "order", system, ...failsOver && { terms: true } },
    { kind: "declares", kinds: [...RECORDED_KINDS, ...failsOver ? FAILOVER_KINDS : []] },
    ...SHOWN_SETTINGS.map((name, i) => ({ kind: "setting" as const, name, value: values[i]! })),
    ...recorderSettings(settings),
    { kind: "group", pg: PROTECTION_GROUP, ...groupOf(setup) },
  ];
}

/** How a recording was made and how to read it, for its header. */
export function recorderSettings(
  { setup, base, seed, clients }: RecorderSettings,
): EventOf<"setting">[] {
  const recorder = {
    "recorder.lsn": "a record's LSN is its end: what a node must have flushed to hold it",
    "recorder.base": `${
      hexOf(base)
    }: a segment start; the first record's prev names it, older WAL is not shown`,
    "recorder.write":
      "from pg_waldump; prev is the end of the record before it there, compared with the WAL's " +
      "own back-link; the place of a write line is inferred: just before the first line that " +
      "shows it durable or acknowledged",
    "recorder.order": "one file, appended to by every process, each before it tells anyone",
    ...setup.standbys.length > 0 && { "recorder.standbys": setup.standbys.join() },
    "recorder.clients": `${clients}`,
    "recorder.seed": `${seed}`,
  };
  return Object.entries(recorder).map(([name, value]) => ({ kind: "setting", name, value }));
}
