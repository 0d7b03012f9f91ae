/**
 * The phases of a recording: nodes are slow, frozen and killed, and finally a standby may take
 * over.
 *
 * @module
 */
import type { Lsn } from "../../model/basics.ts";
import type { PhaseEnd } from "../recording/phases.ts";
import { readJournal, type RecordingContext } from "./journal.ts";
import {
  countWaitingCommits,
  endOfDrainedLog,
  isStreaming,
  readWalRecords,
  uncommitted,
} from "./server.ts";
import { NODE_NAMES, type Setup, stallsWithout } from "./setup.ts";
import type { Primary } from "./standby.ts";
import { allEnded, nodesIn, type StorageNodes } from "./storage_nodes.ts";
import type { Workload } from "./workload.ts";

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
 * Runs all phases. Back when every commit is answered and every node holds the whole log; gives who
 * is the primary then, and the end of its log.
 */
export async function runPhases(cast: Participants): Promise<{ last: Primary; end: Lsn }> {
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
  const asked = await Promise.all(
    nodes.standbys.map(async (standby) => ({ standby, end: await standby.endOfLog() })),
  );
  asked.sort((one, other) => Number(other.end - one.end));
  const chosen = setup.promote === "furthest" ? asked.shift()! : asked.pop()!;
  const primary = await chosen.standby.promote();
  const { name, timeline: { id: vepoch, start: from } } = primary;
  const to = (await readWalRecords(cast, cast.primary)).at(-1)!.end;
  note({ kind: "recovery", vepoch, responders: NODE_NAMES, vcl: from, vdl: from, from, to }, name);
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

/** Asks the new primary for each acknowledged commit: a second opinion, which the judge does not read. */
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
