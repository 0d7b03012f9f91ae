/**
 * Records a trace from a live etcd cluster whose members are killed, frozen and wiped.
 *
 * @module
 */
import { type TraceEvent, VERSION } from "../../traces/mod.ts";
import { temporaryFolder } from "../file_system.ts";
import { type RandomBelow, seededRandom } from "../random.ts";
import type { PhaseEnd } from "../recording/phases.ts";
import { sleep, Timeouts } from "../recording/processes.ts";
import { Cluster, type ClusterContext, FLAGS, versionOf } from "./cluster.ts";
import { Observer } from "./observer.ts";

export interface EtcdOptions {
  /** Three or five. Default: 3. */
  readonly members?: number;
  /** Acknowledged writes to wait for after each fault and each repair. Default: 50. */
  readonly writes?: number;
  /** Seeds the choice of members. Default: 1. */
  readonly seed?: number;
  /** In place of the faults, an operator forces a new cluster on a member that lags. */
  readonly forceNewCluster?: boolean;
  /** The program. Default: `etcd`. */
  readonly etcd?: string;
  /** Ends the recording early: it rejects, and everything is cleaned up. */
  readonly signal?: AbortSignal;
  /** Called when a phase has ended. */
  readonly ended?: (phase: PhaseEnd) => void;
}

/**
 * Starts a private cluster, runs the phases, reads back what was acknowledged, and gives the trace.
 * Every process and file that it made is gone when it returns, whatever happened.
 *
 * @throws {UsageError} where there is no etcd.
 * @throws {Interrupted} where `signal` ended it.
 * @throws {RecordingError} where it could not go on.
 */
export async function record(options: EtcdOptions = {}): Promise<TraceEvent[]> {
  const { members = 3, writes = 50, seed = 1, etcd: program = "etcd" } = options;
  const header = traceHeader(await versionOf(program), seed);
  const [timeouts, observer] = [new Timeouts(options.signal), new Observer()];
  await using temporary = await temporaryFolder();
  const folder = temporary.path;
  await using cluster = new Cluster(members, { program, folder, observer, timeouts });
  const context = { cluster, observer, timeouts, choose: seededRandom(seed) };
  await using clients = new Clients(context);
  try {
    const run = { ...context, clients, writes };
    for (const [name, phase] of Object.entries(options.forceNewCluster ? MISTAKE : FAULTS)) {
      const before = clients.acked.length;
      observer.note({ kind: "x-phase", x: { "x-name": name } });
      await phase(run);
      options.ended?.({ name, acked: clients.acked.length - before, waiting: clients.waiting });
    }
    await clients[Symbol.asyncDispose]();
    await awaitCaughtUp(run);
    const values = await cluster.values();
    for (const page of clients.acked) {
      observer.note({ kind: "read", page, value: values.get(page) ?? "" });
    }
    return [...header, ...observer.events];
  } catch (error) {
    return await timeouts.explain(error);
  }
}

function traceHeader(version: string, seed: number): TraceEvent[] {
  const kinds = [
    ...["write", "store", "truncate", "recovery", "read"],
    ...["commit-requested", "commit-acked", "commit-unknown"],
    ...["crash", "restart", "freeze", "thaw", "disk-loss", "x-phase"],
  ];
  const settings = {
    ...FLAGS,
    "recorder.lsn": "the index of a Raft entry",
    "recorder.store": "the entry was read from the member's WAL file; fsync is not observed",
    "recorder.order": "all WAL files are read just before each line of a client or a fault",
    "recorder.seed": `${seed}`,
  };
  return [
    { kind: "trace", version: VERSION, clock: "order", system: `etcd ${version}`, terms: true },
    { kind: "declares", kinds },
    ...Object.entries(settings).map(([name, value]) => ({ kind: "setting" as const, name, value })),
    { kind: "initial", lsn: 0n },
  ];
}

// The phases of a recording.

interface Run extends ClientsContext {
  readonly clients: Clients;
  readonly writes: number;
}

type Phases = Readonly<Record<string, (run: Run) => Promise<void>>>;

/** What etcd promises to survive. All members run between two phases. */
const FAULTS: Phases = {
  "all-well": async (run) => void await writeToAll(run),
  "follower-killed": async (run) => killAndRestart(run, (await writeToAll(run)).followers[0]!),
  "leader-killed": async (run) => killAndRestart(run, (await writeToAll(run)).leader),
  async "leader-frozen"(run) {
    const { cluster, clients, writes } = run;
    const { leader } = await writeToAll(run);
    await cluster.freeze(leader);
    await clients.write(writes);
    cluster.thaw(leader);
  },
  // The leader logs writes that no majority can get: an early answer would show here, however fast
  // the members are. Then the majority goes on without it, and it has to drop them.
  async "majority-killed"(run) {
    const { cluster, clients, writes, timeouts } = run;
    const { followers } = await writeToAll(run);
    const majority = followers.slice(0, followers.length / 2 + 1);
    await Promise.all(majority.map((member) => cluster.kill(member)));
    clients.allow(writes);
    await timeouts.pass(TIMEOUT_SECONDS);
    const minority = cluster.running;
    for (const member of minority) await cluster.freeze(member);
    for (const member of majority) cluster.restart(member);
    await cluster.leader();
    await clients.write(writes);
    for (const member of minority) cluster.thaw(member);
  },
  async "member-wiped"(run) {
    const { cluster, clients, writes, choose } = run;
    await writeToAll(run);
    await cluster.wipe(cluster.running[choose(cluster.running.length)]!);
    await clients.write(writes);
    await cluster.add();
    await writeToAll(run);
  },
};

/** What it does not promise to survive. */
const MISTAKE: Phases = {
  async "new-cluster-forced"(run) {
    const { cluster, clients, writes } = run;
    const lagging = (await writeToAll(run)).followers[0]!;
    await cluster.kill(lagging);
    await clients.write(writes);
    await Promise.all(cluster.running.map((member) => cluster.kill(member)));
    cluster.forceNewCluster(lagging);
    await writeToAll(run);
  },
};

async function killAndRestart({ cluster, clients, writes }: Run, member: string): Promise<void> {
  await cluster.kill(member);
  await clients.write(writes);
  cluster.restart(member);
}

/**
 * Writes once all members have caught up. Returns their roles, with the followers in random
 * rotation.
 */
async function writeToAll(run: Run): Promise<{ leader: string; followers: string[] }> {
  const { cluster, clients, writes, choose } = run;
  await awaitCaughtUp(run);
  const leader = await cluster.leader();
  await clients.write(writes);
  const followers = cluster.running.filter((member) => member !== leader);
  return { leader, followers: [...followers.splice(choose(followers.length)), ...followers] };
}

async function awaitCaughtUp({ cluster, observer, timeouts }: Run): Promise<void> {
  for (const member of cluster.running) {
    await timeouts.until(`${member} to catch up`, () => observer.hasCaughtUp(member));
  }
}

// Clients that put keys side by side, each through any running member. No key is put twice, so it
// names its transaction.

/** How long a client waits for an answer. */
const TIMEOUT_SECONDS = 1;

const CLIENTS = ["c1", "c2", "c3", "c4"];
const IDLE_MS = 5;
const BACKOFF_MS = 100;

/** What clients need. */
export interface ClientsContext extends Pick<ClusterContext, "observer" | "timeouts"> {
  readonly cluster: Cluster;
  readonly choose: RandomBelow;
}

/** Four clients, which pause when they have written the requested number of keys. */
class Clients implements AsyncDisposable {
  /** The keys that were acknowledged. */
  readonly acked: string[] = [];
  /** How many clients wait for an answer. */
  waiting = 0;
  readonly #context: ClientsContext;
  readonly #ended: Promise<unknown>;
  #requests = 0;
  #goal = 0;
  #isStopped = false;

  /** Starts them, paused. */
  constructor(context: ClientsContext) {
    this.#context = context;
    this.#ended = Promise.all(CLIENTS.map((name) => this.#run(name)))
      .catch((error) => context.timeouts.fail(error));
  }

  /** Lets them write until so many more keys are acknowledged. */
  allow(count: number): void {
    this.#goal = this.acked.length + count;
  }

  /** Waits for so many more acknowledgements. Other writes are in flight then, for a fault to hit. */
  async write(count: number): Promise<void> {
    const enough = this.acked.length + count;
    this.allow(count + CLIENTS.length);
    const isDone = () => this.acked.length >= enough;
    await this.#context.timeouts.until(`${count} writes`, isDone, 60 + count);
  }

  /** Returns when each has its last answer, or has given up. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    await this.#ended;
  }

  async #run(name: string): Promise<void> {
    while (!this.#isStopped) {
      const { cluster: { running }, choose } = this.#context;
      if (this.acked.length >= this.#goal || running.length === 0) await sleep(IDLE_MS);
      else await this.#put(name, running[choose(running.length)]!);
    }
  }

  async #put(by: string, member: string): Promise<void> {
    const { cluster, observer } = this.#context;
    const txn = `k${++this.#requests}`;
    const put = { key: btoa(txn), value: btoa(`${by}-${this.#requests}`) };
    observer.note({ kind: "commit-requested", txn, by });
    this.waiting++;
    const error = await cluster.call(member, "kv/put", put, TIMEOUT_SECONDS)
      .then(() => undefined, (error: Error) => error);
    this.waiting--;
    if (error === undefined) {
      observer.noteAck(txn, by);
      this.acked.push(txn);
    } else {
      // An error does not mean failure: the entry may be in a log, and be committed later.
      observer.note({ kind: "commit-unknown", txn, why: error.message, by });
      await sleep(BACKOFF_MS);
    }
  }
}
