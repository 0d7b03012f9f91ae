/**
 * Records a trace from a live PostgreSQL that commits on a quorum of six storage nodes.
 *
 * @module
 */
import { chmod } from "node:fs/promises";
import type { Lsn } from "../../model/basics.ts";
import { type EventOf, type TraceEvent, VERSION } from "../../traces/mod.ts";
import { temporaryFolder } from "../file_system.ts";
import type { PhaseEnd } from "../recording/phases.ts";
import { Timeouts } from "../recording/processes.ts";
import { connect } from "./connections.ts";
import { mergeTrace, openJournal, readJournal, type RecordingContext } from "./journal.ts";
import {
  copyCluster,
  countWaitingCommits,
  endOfDrainedLog,
  findBinaries,
  isStreaming,
  PRIMARY,
  readWalRecords,
  type Server,
  type ServerContext,
  showSetting,
  startCluster,
  startRecordedLog,
  uncommitted,
  walLayout,
} from "./server.ts";
import {
  groupOf,
  NODE_NAMES,
  PROTECTION_GROUP,
  readSetup,
  type Setup,
  type SetupOptions,
  stallsWithout,
} from "./setup.ts";
import type { Primary } from "./standby.ts";
import { allEnded, nodesIn, StorageNodes } from "./storage_nodes.ts";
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
 * Every process and file that it made is gone when it returns, whatever happened.
 *
 * @throws {UsageError} where there is no PostgreSQL, or the options are wrong.
 * @throws {Interrupted} where `signal` ended it.
 * @throws {RecordingError} where it could not go on.
 */
export async function record(options: RecordOptions = {}): Promise<TraceEvent[]> {
  const setup = readSetup(options);
  const binaries = await findBinaries(options.bindir);
  const timeouts = new Timeouts(options.signal);
  await using temporary = await temporaryFolder();
  const folder = temporary.path;
  await chmod(folder, 0o711); // the user of PostgreSQL must get through to its own folders
  const servers = { binaries, folder, setup, timeouts };
  await using server = await startCluster(servers).catch((error) => timeouts.explain(error));
  try {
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
  context.note({ kind: "open", instance: primary.name, role: "writer", vepoch: 1 }, primary.name);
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
  const journal = await readJournal(context.journal);
  const promotion = journal.findIndex(({ kind }) => kind === "recovery");
  return [
    ...header,
    ...promotion < 0 ? [] : await timelineTrace(context, primary, journal.slice(0, promotion + 1)),
    ...await timelineTrace(context, last, journal.slice(promotion + 1), end),
    { kind: "end" },
  ];
}

/** What was recorded under one primary, with its WAL: up to `end`, or to where it crashed. */
async function timelineTrace(
  context: RecordingContext,
  primary: Primary,
  journal: readonly TraceEvent[],
  end?: Lsn,
): Promise<TraceEvent[]> {
  return mergeTrace(
    // What the server writes by itself after the last phase is left out.
    journal.filter((event) => event.kind !== "scl" || end === undefined || event.lsn <= end),
    await readWalRecords(context, primary, end),
    { pg: PROTECTION_GROUP, timeline: primary.timeline, writer: primary.name },
  );
}

// The header of a recording: what was recorded, and how.

/**
 * The kinds that a recording declares. `scl` is not polled: every position that a node reports is
 * recorded before the primary receives it.
 */
const RECORDED_KINDS: readonly string[] = [
  ...["write", "scl", "open", "start", "recovery"],
  ...["begin", "commit-requested", "commit-acked", "commit-failed", "commit-unknown"],
  ...["crash", "restart", "freeze", "thaw", "az-down", "az-up", "disk-loss"],
  ...["x-phase", "x-slow", "x-missing"],
];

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
  const { setup, base } = settings;
  // As a client has them: the recorder's own session waits for no node.
  const session = await connect({ socket, name: "header", commit: setup.commit });
  // Every report shows the system, so no verdict is read without this.
  const caveat = setup.commit === "remote_write" ? ", copies written but not flushed" : "";
  const system = `PostgreSQL ${await showSetting(session, "server_version")}${caveat}`;
  const values: string[] = [];
  for (const name of SHOWN_SETTINGS) values.push(await showSetting(session, name));
  await session.end();
  return [
    { kind: "trace", version: VERSION, clock: "order", system, terms: true },
    { kind: "declares", kinds: RECORDED_KINDS },
    ...SHOWN_SETTINGS.map((name, i) => ({ kind: "setting" as const, name, value: values[i]! })),
    ...recorderSettings(settings),
    { kind: "group", pg: PROTECTION_GROUP, ...groupOf(setup) },
    { kind: "initial", lsn: base },
  ];
}

/** How a recording was made and how to read it, for its header. */
export function recorderSettings(
  { setup, seed, clients }: Omit<RecorderSettings, "base">,
): EventOf<"setting">[] {
  const recorder = {
    "recorder.lsn": "a record's LSN is its end: what a node must have flushed to hold it",
    "recorder.term": "the timeline",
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

// The phases of a recording: nodes are slow, frozen and killed, and finally a standby may take
// over.

/** Who takes part, and for how long. */
interface Participants extends RecordingContext {
  /** The storage nodes, all running. */
  readonly nodes: StorageNodes;
  /** The clients, not started. */
  readonly workload: Workload;
  /** The first primary. */
  readonly primary: Primary;
  /** Called when a phase has ended. */
  readonly ended: (phase: PhaseEnd) => void;
  /** Commits to wait for, over all phases. */
  readonly transactions: number;
  readonly clients: number;
  /** How long commits stall. Unit: seconds. */
  readonly stall: number;
}

const SLOW = { node: "c2", ms: 25 };
const FROZEN_AZ = "A";
const ONE_MORE = ["b1"];
const KILLED = "b2";
/** The last in priority, so that commits go on without it under `FIRST`, too. */
const LAGGING = "c2";
/** After this long without an answer, none is in flight. */
const QUIET_SECONDS = 0.5;

/**
 * Runs all phases. Returns when every commit is answered and every node holds the whole log; gives who
 * is the primary then, and the end of its log.
 */
async function runPhases(cast: Participants): Promise<{ last: Primary; end: Lsn }> {
  const { nodes, workload, setup } = cast;
  let last = cast.primary;
  await awaitDrained(cast, last);
  await workload.start(last);
  await runPhase(cast, "all-well", () => awaitCommits(cast));
  await runPhase(cast, "one-node-slow", async () => {
    await nodes.slow(SLOW.node, SLOW.ms);
    await awaitCommits(cast);
    await nodes.slow(SLOW.node, 0);
  });
  await freezeAndThaw(cast);
  await runPhase(cast, "node-killed", () => killAndRestart(cast));
  if (setup.promote !== undefined) {
    await runPhase(cast, "standby-lags", () => crashPrimary(cast));
    await runPhase(cast, "promoted", async () => {
      last = await failOver(cast);
      await workload.start(last);
      await awaitCommits(cast);
    });
  }
  await workload.stop();
  return { last, end: await awaitDrained(cast, last) };
}

async function runPhase(
  cast: Participants,
  name: string,
  act: () => Promise<void>,
): Promise<void> {
  const { workload, note, ended } = cast;
  const before = workload.acked;
  note({ kind: "x-phase", x: { "x-name": name } });
  await act();
  ended({ name, acked: workload.acked - before, waiting: workload.waiting.size });
}

/** Do commits stall while the AZ is frozen, and while one node more is? */
function expectedStalls(setup: Setup): boolean[] {
  return [[], ONE_MORE].map((more) => stallsWithout([...nodesIn(FROZEN_AZ), ...more], setup));
}

/** Three phases: an AZ is frozen, then one node more, then all go on. */
async function freezeAndThaw(cast: Participants): Promise<void> {
  const { nodes, workload, timeouts, clients } = cast;
  const [azStalls, oneMoreStalls] = expectedStalls(cast.setup);
  // Half of the clients rest when the stall begins, the other half is caught at work.
  const resting = Math.floor(clients / 2);
  await runPhase(cast, "az-frozen", async () => {
    if (azStalls) await workload.pause(resting);
    await nodes.freezeAz(FROZEN_AZ);
    await (azStalls ? awaitStall(cast, clients - resting) : awaitCommits(cast));
    await workload.pause(resting);
    await nodes.freeze(ONE_MORE);
    if (oneMoreStalls) await awaitStall(cast, clients - resting);
  });
  await runPhase(cast, "az-plus-one-frozen", async () => {
    workload.resume();
    if (!oneMoreStalls) return await awaitCommits(cast);
    await timeouts.until(
      "all to wait",
      async () => await countWaitingCommits(cast.primary.admin) === clients,
    );
    await timeouts.pass(cast.stall);
  });
  await runPhase(cast, "healed", async () => {
    const stalled = [...workload.waiting];
    const answered = () => !stalled.some((txn) => workload.waiting.has(txn));
    nodes.thaw(ONE_MORE);
    // Where that node makes a quorum again, commits must complete before the AZ is back.
    if (azStalls) nodes.thawAz(FROZEN_AZ);
    await timeouts.until("stalled commits to complete", answered);
    if (!azStalls) nodes.thawAz(FROZEN_AZ);
    await awaitCommits(cast);
  });
}

async function killAndRestart(cast: Participants): Promise<void> {
  const { nodes, workload, primary, timeouts } = cast;
  await nodes.kill(KILLED);
  await awaitCommits(cast, 1 / 2);
  // Else the length of a recording would depend on how long a node takes to start.
  await workload.pause(cast.clients);
  await nodes.restart(KILLED);
  await timeouts.until(`node ${KILLED} to stream`, () => isStreaming(primary.admin, KILLED));
  workload.resume();
  await awaitCommits(cast, 1 / 2);
}

/** One standby falls behind, then the primary crashes, and what it had not delivered is lost. */
async function crashPrimary(cast: Participants): Promise<void> {
  const { nodes, workload, primary, timeouts, note } = cast;
  await nodes.freeze([LAGGING]);
  // Each client may have one commit under way that the standby still got.
  const underWay = workload.acked + cast.clients;
  await timeouts.until("the standby to lag", () => workload.acked > underWay);
  await awaitCommits(cast);
  await workload.crash(primary);
  note({ kind: "crash", node: primary.name });
  for (const standby of nodes.standbys) standby.disconnect();
  nodes.thaw([LAGGING]);
}

/** Asks every standby how far it is, promotes one, and leads the others to it. */
async function failOver(cast: Participants): Promise<Primary> {
  const { nodes, setup, note } = cast;
  note({ kind: "start", op: "failover" });
  const asked = await Promise.all(
    nodes.standbys.map(async (standby) => ({ standby, end: await standby.endOfLog() })),
  );
  asked.sort((one, other) => Number(other.end - one.end));
  const chosen = setup.promote === "furthest" ? asked.shift()! : asked.pop()!;
  const primary = await chosen.standby.promote();
  const { name, timeline: { id: vepoch, start: from } } = primary;
  note({ kind: "recovery", vepoch, responders: NODE_NAMES, from }, name);
  note({ kind: "open", instance: name, role: "writer", vepoch }, name);
  await noteMissingCommits(cast, primary);
  // A standby that has replayed beyond the fork cannot follow the new timeline.
  await allEnded(
    asked.map(({ standby, end }) =>
      end > chosen.end ? standby.rebuild(primary) : standby.follow(primary)
    ),
  );
  return primary;
}

/** Asks the new primary for each acknowledged commit: a second opinion, which the monitor does not read. */
async function noteMissingCommits(
  { journal, note }: Participants,
  primary: Primary,
): Promise<void> {
  const acks = (await readJournal(journal)).filter((event) => event.kind === "commit-acked");
  for (const txn of await uncommitted(primary.admin, acks.map(({ txn }) => txn))) {
    note({ kind: "x-missing", x: { "x-txn": txn } }, primary.name);
  }
}

/** Waits for the commits of one phase, or for a `part` of them. */
async function awaitCommits(cast: Participants, part = 1): Promise<void> {
  const { workload, timeouts, setup, transactions } = cast;
  const phases = (setup.promote === undefined ? 6 : 8) -
    expectedStalls(setup).filter(Boolean).length;
  const count = Math.ceil(part * transactions / phases);
  const enough = workload.acked + count;
  await timeouts.until(`${count} commits`, () => workload.acked >= enough, 300);
}

/** Waits until that many clients have waited for storage, and none was answered, for a while. */
async function awaitStall(
  { primary: { admin }, workload, timeouts }: Participants,
  clients: number,
): Promise<void> {
  let acked = -1;
  let since = 0;
  await timeouts.until("commits to stall", async () => {
    const now = performance.now();
    if (workload.acked !== acked || await countWaitingCommits(admin) < clients) {
      [acked, since] = [workload.acked, now];
    }
    return now - since > QUIET_SECONDS * 1000;
  });
}

/** Waits until nothing is in flight; the end of the log then. */
async function awaitDrained({ layout, timeouts }: Participants, primary: Primary): Promise<Lsn> {
  const followers = NODE_NAMES.filter((name) => name !== primary.name).length;
  let end: Lsn | undefined;
  await timeouts.until("every node to hold all WAL", async () => {
    end = await endOfDrainedLog(primary.admin, layout, followers);
    return end !== undefined;
  });
  return end!;
}
