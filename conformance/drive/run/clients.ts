/**
 * The clients of a run: which of them work, on which volumes and nodes, and what they send.
 *
 * @module
 */
import { Random } from "../../../model/checker/mod.ts";
import { FIRST_VOLUME } from "../../../spec/history/mod.ts";
import type { Requests } from "../api/adapter.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { NodeLayout } from "../schedule/node_sets.ts";
import type { Plan } from "../schedule/plan.ts";
import { hasReaders } from "../schedule/support.ts";
import { type Burst, ClosedLoop, PacedLoop, stepBurst, WorkloadClient } from "./client_loops.ts";
import type { Journal } from "./journal.ts";
import { Readers } from "./readers.ts";
import { RecordingClient } from "./recording_client.ts";
import { ClientConnections } from "./workload/client_connections.ts";
import { firstLoad, type Load } from "./workload/load.ts";
import { LoadWatch } from "./workload/load_watch.ts";
import { Workload } from "./workload/workload.ts";

/** The share of a roaming client's transactions that are made only of reads, besides those by chance. */
const ROAMING_READS = 0.3;

/** Keeps the clients of one run at work, under a {@link Load}. */
export class Clients {
  /** The number of clients of each volume. */
  readonly count: number;
  readonly recorder: RecordingClient;
  readonly connections: ClientConnections;
  readonly workload: Workload;
  readonly loadWatch: LoadWatch;
  /** The readers of the store's change feed, if the run has any. */
  readonly readers: Readers | undefined;
  readonly #connection: AdapterConnection;
  readonly #random: Random;
  readonly #closedLoop: ClosedLoop;
  readonly #pacedLoop: PacedLoop;
  #load: Load;
  readonly #clients = new Map<string, WorkloadClient[]>();
  /** The volumes that are in the middle of a backtrack or a deletion, each with its clients. */
  readonly #suspended = new Map<string, WorkloadClient[]>();
  #pinned: WorkloadClient | undefined;
  /** One client for each node, once the clients roam. */
  #roaming: readonly WorkloadClient[] | undefined;
  #burst: Burst | undefined;

  /** @param onCommit Called for each commit, with the history line on which it began. */
  constructor(
    connection: AdapterConnection,
    history: Journal,
    plan: Plan,
    onCommit: (line: number) => void,
  ) {
    const { seed, workload = {} } = plan;
    const { store } = connection;
    this.#connection = connection;
    this.count = workload.clients ?? store.clients;
    this.#load = firstLoad(this.count, store);
    this.workload = new Workload(seed, store, workload);
    this.connections = new ClientConnections(store.connections, new Random(seed + 1));
    this.#random = new Random(seed + 2);
    this.loadWatch = new LoadWatch(store.batches);
    this.recorder = new RecordingClient(connection, history, this.workload, {
      onCommit,
      onEvent: (event, line) => {
        this.loadWatch.observe(event);
        this.readers?.observe(event, line);
      },
    });
    this.#closedLoop = new ClosedLoop(connection, this.recorder, this.count);
    this.#pacedLoop = new PacedLoop(connection, this.recorder, this.#random);
    if (!hasReaders(plan, store)) return;
    const layout = new NodeLayout(store);
    const record = this.recorder.record.bind(this.recorder);
    const site = { connection, values: this.workload.values, record };
    this.readers = new Readers({ ...site, nodes: layout.frontendsAmong(layout.all) }, seed + 3);
  }

  /** What the clients do at present. */
  get load(): Load {
    return this.#load;
  }

  /** Changes the load from now on. */
  changeLoad(change: Partial<Load>): void {
    this.#load = { ...this.#load, ...change };
  }

  /** Changes the load until the result is disposed of. Changes of other fields outlast that. */
  #withLoad(change: Partial<Load>): Disposable {
    const before = Object.entries(this.#load).filter(([field]) => field in change);
    this.changeLoad(change);
    return { [Symbol.dispose]: () => this.changeLoad(Object.fromEntries(before)) };
  }

  /** Lets at least one client work on each volume, until the result is disposed of. */
  atLeastOne(): Disposable {
    return this.#withLoad({ clients: this.#load.clients || 1 });
  }

  /** If the clients rest, lets them send small writes, until the result is disposed of. */
  fillingLog(): Disposable {
    const { clients } = this.#load;
    return this.#withLoad({ clients: clients || this.count, isFilling: clients === 0 });
  }

  /** Lets no client work, until the result is disposed of. */
  resting(): Disposable {
    return this.#withLoad({ clients: 0 });
  }

  /** The volumes that clients use. */
  get volumes(): string[] {
    return [...this.#clients.keys()];
  }

  /** Does a volume exist, even if it is in the middle of a backtrack? */
  hasVolume(volume: string): boolean {
    return this.#clients.has(volume) || this.#suspended.has(volume);
  }

  /** Starts the workload on a volume. */
  connect(volume: string): void {
    const draw = () => this.#requestToVolume(volume);
    this.#clients.set(
      volume,
      Array.from({ length: this.count }, () => new WorkloadClient(volume, draw)),
    );
    this.#suspended.delete(volume);
  }

  /**
   * Stops the workload on a volume, so that its pages stay shared. The volume is still read at the
   * end.
   */
  leaveIdle(volume: string): void {
    this.#clients.set(volume, []);
  }

  /** The volumes that are not idle. */
  get busyVolumes(): string[] {
    return this.volumes.filter((volume) => this.#clients.get(volume)!.length > 0);
  }

  /** Stops using a volume, until it is resumed or connected again. */
  suspend(volume: string): void {
    this.#suspended.set(volume, this.#clients.get(volume)!);
    this.#clients.delete(volume);
  }

  /** Uses a volume again as before, if it is suspended. */
  resume(volume: string): void {
    const clients = this.#suspended.get(volume);
    if (clients !== undefined) this.#clients.set(volume, clients);
    this.#suspended.delete(volume);
  }

  /** Forgets a suspended volume, which has been deleted. */
  disconnect(volume: string): void {
    this.#suspended.delete(volume);
  }

  /** Lets the clients begin as many transactions as they may in one timeout period. */
  renewAllowance(): void {
    this.#closedLoop.renewAllowance();
  }

  /** Ends the back-off of the clients whose last transaction has failed, because the fault has ended. */
  wake(): void {
    for (const client of [...this.#clients.values()].flat()) this.#closedLoop.wake(client);
  }

  /** Pins one extra client to `node`, whether or not that is the writer. Only the last call counts. */
  stayWith(node: string): void {
    this.#pinned = this.#clientOn(node, () => this.#load.isPinnedReadOnly);
  }

  /**
   * Gives each of some nodes a client of its own. From now on, no client waits for its last transaction.
   * Many outcomes are then unknown, which would leave the order of a deleted key's versions open.
   */
  roam(nodes: readonly string[]): void {
    const onlyReads = () => this.#random.fraction() < ROAMING_READS;
    this.#roaming = nodes.map((node) => this.#clientOn(node, onlyReads));
    this.workload.stopDeletes();
  }

  /** Sends each of some nodes one read after another, at least `gap` apart. Unit: milliseconds. */
  beginBurst(nodes: readonly string[], duration: number, gap: number): void {
    const volume = FIRST_VOLUME;
    const clients = nodes.map((node) =>
      new WorkloadClient(volume, () => {
        return {
          volume,
          node,
          operations: this.workload.reads(volume),
          ...this.connections.next(),
        };
      })
    );
    this.#burst = { clients, gap, end: this.#connection.now + duration };
  }

  /** The longest time for which {@link work} may go uncalled, if a burst needs it sooner than a tick. */
  get longestRest(): number {
    return this.#burst && this.#connection.now < this.#burst.end ? this.#burst.gap : Infinity;
  }

  /** Starts a transaction for each client that is due. */
  work(): void {
    const { now } = this.#connection;
    const { clients: active, isFilling } = this.#load;
    const isPaced = this.#roaming !== undefined;
    this.#closedLoop.advance(now);
    for (const clients of this.#clients.values()) {
      for (const client of clients.slice(0, active)) this.#step(client, isPaced && !isFilling, now);
    }
    this.readers?.work();
    if (active === 0 || !this.#clients.get(FIRST_VOLUME)?.length) return;
    if (this.#burst) stepBurst(this.#burst, this.recorder, now);
    if (this.#pinned) this.#step(this.#pinned, isPaced, now);
    for (const client of this.#roaming ?? []) this.#step(client, isPaced, now);
  }

  #step(client: WorkloadClient, isPaced: boolean, now: number): void {
    if (isPaced) this.#pacedLoop.step(client, () => this.#load, now);
    else this.#closedLoop.step(client, this.#load, now);
  }

  /** Draws a transaction for whichever node serves a volume. */
  #requestToVolume(volume: string): Requests["transact"] {
    if (!this.#load.isFilling) return this.#request({ volume }, this.#connection.store.replicas);
    return { volume, operations: this.workload.filler(volume), ...this.connections.next() };
  }

  /**
   * A client that sends all its transactions to one node.
   *
   * @param onlyReads Decides whether the next transaction has no write. Only then can a stale node
   * answer it alone.
   */
  #clientOn(node: string, onlyReads: () => boolean): WorkloadClient {
    const { readsOnEveryNode, nodes } = this.#connection.store;
    const hasReplica = readsOnEveryNode && nodes.some(({ name }) => name === node);
    const draw = () => this.#request({ volume: FIRST_VOLUME, node }, hasReplica, onlyReads);
    return new WorkloadClient(FIRST_VOLUME, draw);
  }

  #request(
    { volume, node }: Pick<Requests["transact"], "volume" | "node">,
    mayUseReplica: boolean,
    onlyReads = () => false,
  ): Requests["transact"] {
    const isOnReplica = mayUseReplica && this.workload.drawsReplica(volume);
    const kind = isOnReplica || onlyReads() ? "reads" : this.#load.transactions;
    const operations = this.workload[kind](volume);
    const target = { ...isOnReplica && { replica: true } as const, ...node && { node } };
    return { volume, operations, ...target, ...this.connections.next() };
  }

  /** The transactions that read every key of a volume, on a new connection. */
  readsOfAll(volume: string): Requests["transact"][] {
    const connection = this.connections.fresh();
    return this.workload.readsOfAll(volume).map((operations) => ({
      volume,
      operations,
      ...connection,
    }));
  }
}
