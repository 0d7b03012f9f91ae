import { assert, assertEquals, assertRejects } from "@std/assert";
import type { Lsn } from "../../model/basics.ts";
import { hexOf, lsnOf, type TraceEvent } from "../../traces/mod.ts";
import { seededRandom } from "../random.ts";
import { Interrupted, RecordingError, Timeouts } from "../recording/processes.ts";
import { emptyTempFolder, leftovers } from "../testing/commands.ts";
import { checkRecording } from "../testing/recordings.ts";
import { connect, type Session } from "./connections.ts";
import { measureServer } from "./measurement.ts";
import { beginRecording, record } from "./recording.ts";
import {
  countWaitingCommits,
  endOfDrainedLog,
  findBinaries,
  isStreaming,
  readWalRecords,
  type ServerContext,
  startCluster,
  uncommitted,
  walLayout,
} from "./server.ts";
import { readSetup, type SetupOptions } from "./setup.ts";
import { Standby } from "./standby.ts";
import { segmentName, segmentStart, startAfter, type WalLayout, type WalRecord } from "./wal.ts";
import { askForCommit } from "./workload.ts";

/**
 * Records a live PostgreSQL and checks the trace. Needs PostgreSQL, so the other tests run
 * without it: `deno task test:postgres`.
 */

const SHORT = { transactions: 300, stall: 1.5, clients: 8, seed: 20 };

Deno.test("a live PostgreSQL commits on four of six, and the record of it proves it", async (t) => {
  await using ground = await emptyTempFolder();
  const events = await record(SHORT);

  await t.step("it holds as many commits as were asked for", () => {
    const acks = events.filter((event) => event.kind === "commit-acked" && !event.async).length;
    assert(acks >= SHORT.transactions, `only ${acks} commits`);
  });
  await checkRecording(t, events);
  await t.step("no process and no file of it is left", async () => {
    assertEquals(await leftovers(ground), []);
  });
});

/** With those that `docs/judge_postgresql.md` records, every value of every option. */
const SETUPS: readonly SetupOptions[] = [
  { quorum: "FIRST 4", commit: "remote_apply", promote: "furthest" },
  { commit: "remote_write", promote: "lagging" },
  { commit: "off", standbys: 1 },
];

for (const setup of SETUPS) {
  Deno.test(`a live PostgreSQL is recorded correctly with ${JSON.stringify(setup)}`, async (t) => {
    await using ground = await emptyTempFolder();
    await checkRecording(
      t,
      await record({ ...SHORT, transactions: 100, stall: 0, ...setup }),
      setup,
    );
    assertEquals(await leftovers(ground), []);
  });
}

Deno.test("a recording that is interrupted ends every process and removes every file", async () => {
  await using ground = await emptyTempFolder();
  const stop = new AbortController();
  // Interrupted with an AZ and one node more frozen: those processes end by force only.
  const ended = ({ name }: { name: string }) => name === "az-frozen" && stop.abort();
  await assertRejects(
    () => record({ ...SHORT, standbys: 1, signal: stop.signal, ended }),
    Interrupted,
  );
  assertEquals(await leftovers(ground), []);
});

Deno.test("commit records end where the server says that its log ended", async () => {
  await using _ground = await emptyTempFolder();
  const commits = await commitEnds(300);
  assertEquals(commits.length, 300);
  assertEquals(commits.filter(({ computed, server }) => !computed.includes(server)), []);
});

Deno.test("a commit whose wait is ended is noted as unknown, and a failover loses it", async () => {
  await using ground = await emptyTempFolder();
  const servers = await serversIn(ground.folder, { quorum: "ANY 1", standbys: 1 });
  await using server = await startCluster(servers);
  const { admin, socket } = server;
  await admin.query("CREATE TABLE entry (txn xid8 DEFAULT pg_current_xact_id())");
  await admin.query(`CREATE PROCEDURE enter() LANGUAGE plpgsql AS 'BEGIN ${INSERT}; COMMIT; END'`);
  await using standby = new Standby("a1", ...await beginRecording(servers, server));
  await standby.start(false);
  await servers.timeouts.until("the standby to stream", () => isStreaming(admin, "a1"));
  const client = await connect({ socket, name: "client" });
  assertEquals(await answerTo(client, "CALL enter()"), ["CALL", "commit-acked"]);

  standby.freeze();
  await client.query("SET statement_timeout = '2s'");
  assertEquals(await answerTo(client, "CALL enter()"), ["CALL", "commit-unknown"]);
  await client.query("RESET statement_timeout");
  for (
    const [end, said] of [["pg_cancel_backend", "COMMIT"], ["pg_terminate_backend", undefined]]
  ) {
    await client.query(`BEGIN; ${INSERT}`);
    const answer = answerTo(client, "COMMIT");
    await servers.timeouts.until("a wait", async () => await countWaitingCommits(admin) === 1);
    await admin.query(`SELECT ${end}(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`);
    assertEquals(await answer, [said, "commit-unknown"]);
  }

  const { rows } = await admin.query("SELECT txn FROM entry ORDER BY txn");
  const txns = rows.map(({ txn }) => txn!);
  assertEquals(txns.length, 4, "the primary shows all of them");
  standby.disconnect();
  assertEquals(await uncommitted((await standby.promote()).admin, txns), txns.slice(1));
});

Deno.test("a standby is not believed where its files lack what it reports", async () => {
  await using ground = await emptyTempFolder();
  const servers = await serversIn(ground.folder, { standbys: 1 });
  await using server = await startCluster(servers);
  const [recording, primary] = await beginRecording(servers, server);
  await using standby = new Standby("a1", recording, primary);
  await standby.start(false);
  await server.admin.query("CREATE TABLE one ()");
  await servers.timeouts.until(
    "the standby to hold all WAL",
    async () => await endOfDrainedLog(server.admin, recording.layout, 1) !== undefined,
  );
  // It goes on writing to the file that it has open, and reports success.
  await Deno.remove(
    `${ground.folder}/a1/data/pg_wal/${segmentName(recording.base, 1, recording.layout)}`,
  );
  await server.admin.query("CREATE TABLE other ()");
  await assertRejects(() => servers.timeouts.pass(60), RecordingError, "but lacks the WAL at");
});

Deno.test("a live PostgreSQL logs, flushes and replays as its model does", async () => {
  await using ground = await emptyTempFolder();
  const { wal, flushes, redo } = (await measureServer()).tables;
  assertEquals([...wal, ...flushes, ...redo].filter(({ agrees }) => !agrees), []);
  const images = wal.filter(({ what }) => what.endsWith("images"));
  assertEquals(images.map(({ server }) => server), [1, 0]);
  // How many of eight commits share a flush on the server is a matter of timing.
  assertEquals(flushes.map(({ model }) => model), [1, 1 / 8, 1 / 8]);
  assertEquals(redo.map(({ server }) => server), [2, 16, 64]);
  assertEquals(redo.map(({ apart }) => apart?.CHECKPOINT_ONLINE), [1, 1, 1]);
  assertEquals(await leftovers(ground), []);
});

Deno.test("a measurement that is interrupted ends its server and removes every file", async () => {
  await using ground = await emptyTempFolder();
  const stop = new AbortController();
  const ended = assertRejects(() => measureServer(stop.signal), Interrupted);
  // Its folder, and the process that names it.
  await new Timeouts().until("a server", async () => (await leftovers(ground)).length > 1);
  stop.abort();
  await ended;
  assertEquals(await leftovers(ground), []);
});

const INSERT = "INSERT INTO entry DEFAULT VALUES";

/** The success that the server reports for a statement that commits, if any, and what is noted. */
async function answerTo(client: Session, sql: string): Promise<(string | undefined)[]> {
  const result = client.query(sql);
  const seen: TraceEvent[] = [];
  await askForCommit(() => result, "7", (event) => seen.push(event));
  return [await result.then(({ command }) => command, () => undefined), seen.at(-1)!.kind];
}

async function serversIn(folder: string, options: SetupOptions = {}): Promise<ServerContext> {
  return {
    binaries: await findBinaries(),
    folder,
    setup: readSetup(options),
    timeouts: new Timeouts(),
  };
}

// Commits of a single client on a server of its own, with what the server says of its log after each.

/** One commit. */
interface CommitEnd {
  /** The transaction. */
  readonly txn: string;
  /** Where the server would insert its next record. */
  readonly server: string;
  /** Where the record after the commit would start; also where one after a record of nobody would. */
  readonly computed: readonly string[];
}

interface ObservedCommit {
  readonly txn: string;
  readonly inserted: Lsn;
}

/** Runs that many commits and reads the WAL of the server. */
async function commitEnds(count: number): Promise<CommitEnd[]> {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await Deno.chmod(folder, 0o711);
  const servers = await serversIn(folder);
  const { admin, wal } = stack.use(await startCluster(servers));
  const layout = await walLayout(admin);
  await admin.query("CREATE TABLE memo (text text)");
  await admin.query("SELECT pg_switch_wal()");
  const base = segmentStart(await position(admin, "insert"), layout);
  const choose = seededRandom(count);
  const seen: ObservedCommit[] = [];
  for (let i = 0; i < count; i++) seen.push(await commit(admin, choose(600)));
  const end = await position(admin, "flush");
  const timeline = { id: 1, start: base };
  const records = await readWalRecords({ ...servers, layout }, { wal, timeline }, end);
  return seen.map((commit) => compareEnds(commit, records, layout));
}

async function commit(admin: Session, length: number): Promise<ObservedCommit> {
  await admin.query("BEGIN");
  const { rows: [row] } = await admin.query("SELECT pg_current_xact_id() AS txn");
  await admin.query("INSERT INTO memo VALUES ($1)", ["x".repeat(length)]);
  await admin.query("COMMIT");
  return { txn: row!.txn!, inserted: await position(admin, "insert") };
}

async function position(admin: Session, which: "insert" | "flush"): Promise<Lsn> {
  const { rows: [row] } = await admin.query(`SELECT pg_current_wal_${which}_lsn() AS lsn`);
  return lsnOf(row!.lsn!)!;
}

/** The server itself may have written something between the commit and the question. */
function compareEnds(
  { txn, inserted }: ObservedCommit,
  records: WalRecord[],
  layout: WalLayout,
): CommitEnd {
  const at = records.findIndex((record) => record.commit && record.txn === txn);
  const next = records.findIndex((record, i) => i > at && record.txn !== undefined);
  const ends = at < 0 ? [] : records.slice(at, next < 0 ? undefined : next);
  const computed = ends.map(({ end }) => hexOf(startAfter(end, layout)));
  return { txn, server: hexOf(inserted), computed };
}
