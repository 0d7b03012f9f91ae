/**
 * In-memory stores for the tests of `drive`: a correct store, one with a disk and switches for bugs,
 * and a program that misbehaves on demand.
 *
 * @module
 */
import { AdapterConnection, type Store } from "../protocol/connection.ts";
import type { Adapter, Hello, ListOperation, Reply, Requests } from "../api/adapter.ts";
import type { CpuShare } from "../run/concurrent_runs.ts";
import { Run } from "../run/run.ts";
import type { Plan } from "../schedule/plan.ts";
import { MECHANISMS, type Scenario, story } from "../schedule/scenario.ts";
import { selectScenarios } from "../schedule/select.ts";
import { parseSchedule } from "../schedule/step_grammar.ts";
import { Suite, type SuiteOptions } from "../suite/suite.ts";

const OK: Reply = { outcome: "ok" };
const failed = (error: string): Reply => ({ outcome: "failed", error });

const THREE_NODES = {
  nodes: ["a", "b", "c"].map((name) => ({ name, az: name })),
  tolerates: { down: "az", wiped: "az" },
  recoverySeconds: 2,
} as const;

/** The list of each key. A list is replaced, and never changed. */
export type ListsByKey = Map<number, readonly number[]>;

/** Runs operations on some lists. */
export function applied(operations: readonly ListOperation[], lists: ListsByKey): Reply {
  const reads = operations.flatMap(([kind, key, value, text]) => {
    if (kind === "append") lists.set(key, [...lists.get(key) ?? [], value]);
    if (kind === "overwrite") lists.set(key, JSON.parse(text));
    return kind === "read" ? [lists.get(key) ?? []] : [];
  });
  return { outcome: "ok", reads };
}

/** Carries out a plan on an adapter. */
export async function runOfPlan(adapter: Adapter, plan: Plan, cpuShare?: CpuShare): Promise<Run> {
  await using connection = await AdapterConnection.open(adapter);
  const run = new Run(plan, "");
  await run.execute(connection, { cpuShare });
  return run;
}

/** Takes a schedule, whose steps are separated by semicolons, on an adapter. */
export function runOf(adapter: Adapter, schedule: string, cpuShare?: CpuShare): Promise<Run> {
  return runOfPlan(adapter, { seed: 1, steps: parseSchedule(schedule) }, cpuShare);
}

/** The names of the rules that a run violates. */
export function rulesOf({ violated }: Run): string[] {
  return violated.map(({ id }) => id);
}

/** What an adapter says about itself, with the defaults filled in. */
export async function declarationsOf(adapter: Adapter): Promise<Store> {
  await using connection = await AdapterConnection.open(adapter);
  return connection.store;
}

/** The operator's events in a run on three nodes, without the restart with which the run ends. */
export function scheduledActions({ history: { actions } }: Run) {
  const crashes = actions.filter(({ f, type }) => f === "crash" && type === "invoke");
  return actions.filter(({ line }) => line < crashes.at(-3)!.line);
}

/** Runs the scenario `name` on an adapter. A random scenario has one run by default. */
export async function resultOf(
  adapter: Adapter,
  name: string,
  options: Partial<SuiteOptions> = {},
) {
  await using suite = await Suite.open(adapter, { seed: 1, runs: 1, ...options });
  return await suite.test(selectScenarios([name])[0]!);
}

/** A scenario with only its first run. */
export function withOneRun(scenario: Scenario): Scenario {
  return { ...scenario, plans: (store, budget) => firstOf(scenario.plans(store, budget)) };
}

const firstOf = (plans: readonly Plan[] | string) =>
  typeof plans === "string" ? plans : plans.slice(0, 1);

/** The result of a schedule of the user's own, which may test any mechanism. */
export async function resultOfSchedule(
  adapter: Adapter,
  schedule: string,
  options: Partial<SuiteOptions> = {},
) {
  await using suite = await Suite.open(adapter, { seed: 1, ...options });
  return await suite.test(story("own", MECHANISMS, "", schedule));
}

/** A correct store of one volume on three nodes, in virtual time. It commits while two of them run. */
export function majorityStore(hello: Partial<Hello> = {}): Adapter {
  const lists: ListsByKey = new Map();
  const down = new Set<string>();
  return {
    hello: () => ({ name: "majority", ...THREE_NODES, ...hello }),
    reset() {
      lists.clear();
      down.clear();
      return OK;
    },
    tick: () => OK,
    crash({ node }) {
      down.add(node);
      return OK;
    },
    restart({ node }) {
      down.delete(node);
      return OK;
    },
    transact: ({ operations }) => down.size > 1 ? failed("no quorum") : applied(operations, lists),
  };
}

/**
 * The operations that end with a sync. `first-commit` and `restart` are the first commit after the
 * creation and after a restart, and `restore` is a clone of a mark.
 */
export const SYNCING = [
  "creation",
  "first-commit",
  "restart",
  "commit",
  "mark",
  "backtrack",
  "clone",
  "restore",
  "delete",
] as const;

type Syncing = typeof SYNCING[number];

/** How a {@link diskStore} behaves. By default it is correct. */
export interface Quirks {
  /** The operations that omit their sync. */
  readonly unsynced?: readonly Syncing[];
  /**
   * What the store does when a write fails. By default it rejects transactions during the fault.
   *
   * - `gives-up`: it rejects all requests until the node restarts.
   * - `builds-on-it`: a process that restarts next trusts the cache, so its log has a hole.
   */
  readonly onDiskFault?: "gives-up" | "builds-on-it";
  /** How many transactions still fit into the last block of the log on a full disk. Default: 0. */
  readonly roomInLastBlock?: number;
  /** What a node with a damaged file does on its start. By default it fixes the file. */
  readonly onDamage?: "refuses" | "blocks-commits" | "spreads-it";
}

interface Files {
  readonly volumes: Map<string, ListsByKey>;
  readonly marks: Map<string, ListsByKey>;
}

/** The files of a store: a cache, which a crash keeps, and a disk, which a power cut keeps. */
class Disk {
  cache: Files | undefined;
  /** True if a write has failed, and the process has not written it again. */
  hasFailedWrite = false;
  /** True if the log has a hole, so that nothing after it can be recovered. */
  hasHole = false;
  #synced: Files | undefined;

  constructor(volume: string) {
    this.cache = { volumes: new Map([[volume, new Map()]]), marks: new Map() };
  }

  /** Makes all earlier changes durable too, which is how a later sync hides a missing one. */
  sync(): void {
    this.hasFailedWrite = false;
    if (!this.hasHole) this.#synced = copyOf(this.cache);
  }

  cutPower(): void {
    this.cache = copyOf(this.#synced);
    this.hasFailedWrite = false;
    this.hasHole = false;
  }
}

function copyOf(files: Files | undefined): Files | undefined {
  if (files === undefined) return undefined;
  const volumes = [...files.volumes].map(([name, lists]) => [name, new Map(lists)] as const);
  return { volumes: new Map(volumes), marks: new Map(files.marks) };
}

/** One run of a {@link diskStore}. */
class DiskStore {
  readonly #quirks: Quirks;
  readonly #disk: Disk;
  /** The request that took each node out of service. */
  readonly #faults = new Map<string, keyof Requests>();
  /** The nodes that run, but make the store reject all requests. */
  readonly #stuck = new Set<string>();
  readonly #removed = new Set<string>();
  #succession = THREE_NODES.nodes.map(({ name }) => name);
  #nextCommit: Syncing = "first-commit";
  #room: number;

  constructor(quirks: Quirks, volume: string) {
    this.#quirks = quirks;
    this.#room = quirks.roomInLastBlock ?? 0;
    this.#disk = new Disk(volume);
    this.#sync("creation");
  }

  #sync(operation: Syncing): void {
    if (!this.#quirks.unsynced?.includes(operation)) this.#disk.sync();
  }

  get writer(): Reply {
    const node = this.#succession.find((name) => !this.#faults.has(name));
    return node === undefined ? failed("no writer") : { outcome: "ok", node };
  }

  /** Moves the writer to the end of the succession. */
  failOver(): Reply {
    const { node } = this.writer;
    if (node) this.#succession = [...this.#succession.filter((name) => name !== node), node];
    return OK;
  }

  /** Runs a request on the cache, unless the store must reject it. */
  #serve(request: (files: Files) => Reply): Reply {
    const faults = [...this.#faults.values()];
    if (faults.includes("fill-disk") && this.#room > 0) {
      this.#room--;
      return request(this.#disk.cache!);
    }
    if (faults.includes("fill-disk") || faults.includes("fail-sync")) {
      this.#disk.hasFailedWrite = true;
      return failed("cannot write");
    }
    if (this.#faults.size > 1 || this.#stuck.size > 0) return failed("unavailable");
    return this.#disk.cache ? request(this.#disk.cache) : failed("no such database");
  }

  transact({ volume, operations, replica, node = "" }: Requests["transact"]): Reply {
    const isAbsent = this.#faults.has(node) || this.#removed.has(node);
    if (replica && isAbsent) return failed(`${node} is out of service`);
    return this.#serve(({ volumes }) => {
      if (!volumes.has(volume)) return failed("no such volume");
      const reply = applied(operations, volumes.get(volume)!);
      if (operations.every(([kind]) => kind === "read")) return reply;
      this.#sync(this.#nextCommit);
      this.#nextCommit = "commit";
      return reply;
    });
  }

  /** Copies a volume or a mark to a volume or a mark. */
  copy(operation: Syncing, from: string, to: string): Reply {
    return this.#serve(({ volumes, marks }) => {
      const lists = volumes.get(from) ?? marks.get(from);
      if (lists === undefined) return failed(`no ${from}`);
      (operation === "mark" ? marks : volumes).set(to, new Map(lists));
      this.#sync(operation);
      return OK;
    });
  }

  /** Deletes a volume. The other volumes share its files, so they are moved out and back. */
  delete(volume: string): Reply {
    return this.#serve(({ volumes }) => {
      const others = [...volumes].filter(([name]) => name !== volume);
      volumes.clear();
      this.#disk.sync();
      for (const [name, lists] of others) volumes.set(name, lists);
      this.#sync("delete");
      return OK;
    });
  }

  harm(node: string, fault: keyof Requests): Reply {
    this.#faults.set(node, fault);
    if (fault === "cut-power") this.#disk.cutPower();
    return OK;
  }

  heal(node: string): Reply {
    const isOnDisk = ["fill-disk", "fail-sync"].includes(this.#faults.get(node)!);
    if (isOnDisk && this.#quirks.onDiskFault === "gives-up") this.#stuck.add(node);
    this.#faults.delete(node);
    return OK;
  }

  restart(node: string): Reply {
    const { onDamage, onDiskFault } = this.#quirks;
    const fault = this.#faults.get(node);
    this.#stuck.delete(node);
    if (fault === "wipe" && this.#serve(() => OK) !== OK) return failed("nothing to repair from");
    if (fault === "damage" && onDamage === "refuses") return failed("wrong checksum");
    if (fault === "damage" && onDamage === "blocks-commits") this.#stuck.add(node);
    if (fault === "damage" && onDamage === "spreads-it") {
      for (const lists of this.#disk.cache!.volumes.values()) lists.delete(0);
    }
    if (onDiskFault === "builds-on-it" && this.#disk.hasFailedWrite) this.#disk.hasHole = true;
    this.#faults.delete(node);
    this.#nextCommit = "restart";
    return OK;
  }

  remove(node: string): Reply {
    this.#removed.add(node);
    return OK;
  }

  add(node: string): Reply {
    const reply = this.restart(node);
    if (reply.outcome === "ok") this.#removed.delete(node);
    return reply;
  }
}

/**
 * A store on three nodes in virtual time, with every request but pause and isolation.
 * It commits while two nodes run. The nodes share one disk, so a power cut on any of them loses all
 * that is not synced.
 */
export function diskStore(quirks: Quirks = {}, hello: Partial<Hello> = {}): Adapter {
  let store: DiskStore;
  const harm = (fault: keyof Requests) => ({ node }: { node: string }) => store.harm(node, fault);
  return {
    hello: () => ({
      name: "disk",
      ...THREE_NODES,
      clients: 2,
      recoverySeconds: 4,
      maintenance: ["nothing"],
      ...hello,
    }),
    reset({ volume }) {
      store = new DiskStore(quirks, volume);
      return OK;
    },
    tick: () => OK,
    transact: (request) => store.transact(request),
    writer: () => store.writer,
    failover: () => store.failOver(),
    maintain: () => OK,
    crash: harm("crash"),
    "cut-power": harm("cut-power"),
    wipe: harm("wipe"),
    damage: harm("damage"),
    partition: harm("partition"),
    "fill-disk": harm("fill-disk"),
    "fail-sync": harm("fail-sync"),
    restart: ({ node }) => store.restart(node),
    heal: ({ node }) => store.heal(node),
    "remove-member": ({ node }) => store.remove(node),
    "add-member": ({ node }) => store.add(node),
    mark: ({ volume, mark }) => store.copy("mark", volume, mark),
    backtrack: ({ volume, mark }) => store.copy("backtrack", mark, volume),
    clone: ({ volume, as, mark }) => store.copy(mark ? "restore" : "clone", mark ?? volume, as),
    delete: ({ volume }) => store.delete(volume),
  };
}

/**
 * Returns the command line of a shell adapter that answers `hello` and `reset`, starts two child
 * processes, and runs the shell code `code` on its first transaction.
 */
export function programThat(code: string, recoverySeconds = 20): string[] {
  const hello = { name: "shell", nodes: [], capabilities: [], recoverySeconds };
  const reply = JSON.stringify({ id: 1, ...hello, tolerates: { down: "none", wiped: "none" } });
  const children = "sleep 7071 & setsid sleep 7071 &";
  const start = `read l; echo '${reply}'; read l; echo '{"id":2,"outcome":"ok"}'; ${children}`;
  return ["sh", "-c", `${start} echo last words >&2; read l; ${code}; cat >/dev/null`];
}
