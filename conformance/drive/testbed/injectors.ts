/**
 * How the testbed begins and ends each fault of `../faults/of_nodes.ts`.
 *
 * @module
 */
import type { Requests } from "../api/adapter.ts";
import { type Fault, requestOf, SYNC_DELAY } from "../faults/of_nodes.ts";
import { damageFile } from "./damage.ts";
import { type Machine, TEMPLATE } from "./machine.ts";
import type { Relay } from "./relay/relay.ts";

/** A node of the testbed, as a fault sees it. */
export interface FaultTarget {
  readonly machine: Machine;
  /** The address of each other node, by name. */
  readonly peers: ReadonlyMap<string, string>;
  /** The timeout of a client. Unit: milliseconds. */
  readonly timeout: number;
  /** Kills the node's processes. Its server starts again when its faults have ended. */
  kill(): Promise<void>;
  /** Starts the node's servers. Throws if one exits. */
  start(): Promise<void>;
  /** Shuts the store down cleanly on the node. Throws if the shutdown fails. */
  close(): Promise<void>;
  /** Adds a line to the node's log. */
  note(line: string): void;
}

/** Carries out one request for a fault, directly after any kill that the fault's effect implies. */
interface Injector<Request = object> {
  /** Called for each node at the end of a `reset` that announces the fault. */
  prepare?(target: FaultTarget): unknown;
  /** Begins the fault. An exception means that the fault has not begun. */
  inject?(target: FaultTarget, request: Request): unknown;
  /** Undoes what outlasts `inject`. The node may have had other faults since. */
  heal?(target: FaultTarget): unknown;
}

const SNAPSHOT = "snapshot";

/** Saves the files as a crash would leave them. It syncs nothing, so a later power cut loses as much. */
async function takeSnapshot({ machine: { processes, disk } }: FaultTarget): Promise<void> {
  await processes.pause();
  try {
    await disk.save(SNAPSHOT);
  } finally {
    await processes.resume();
  }
}

const healNetwork = ({ machine: { network, host } }: FaultTarget) => network!.heal(host);

/** The relay between a node and its peers. */
export function relayOf({ machine: { network, host }, peers }: FaultTarget): Promise<Relay> {
  return network!.relay([host, ...peers.values()]);
}

async function healTraffic(target: FaultTarget): Promise<void> {
  (await relayOf(target)).change((traffic) => traffic.heal(target.machine.host));
}

const INJECTORS: { readonly [Name in keyof Requests]?: Injector<Requests[Name]> } = {
  crash: {},
  "shut-down": {},
  wipe: { inject: ({ machine }) => machine.replaceDisk(TEMPLATE) },
  pause: {
    inject: ({ machine }) => machine.processes.pause(),
    heal: ({ machine }) => machine.processes.resume(),
  },
  isolate: {
    inject: ({ machine: { network, host }, peers }) =>
      network!.partition(host, [...peers.values()], "both"),
    heal: healNetwork,
  },
  partition: {
    inject: ({ machine: { network, host }, peers: hosts }, { peers, direction }) =>
      network!.partition(host, peers.flatMap((name) => hosts.get(name) ?? []), direction),
    heal: healNetwork,
  },
  "delay-traffic": {
    inject: async (target, request) =>
      (await relayOf(target)).change((traffic) => traffic.delay(target.machine.host, request)),
    heal: healTraffic,
  },
  "hold-traffic": {
    inject: async (target) =>
      (await relayOf(target)).change((traffic) => traffic.hold(target.machine.host)),
    heal: healTraffic,
  },
  "cut-power": { inject: ({ machine }) => machine.cutPower() },
  "fill-disk": {
    inject: ({ machine }) => machine.disk.fill(),
    heal: ({ machine }) => machine.disk.free(),
  },
  "fail-sync": {
    inject: ({ machine }) => machine.disk.fileSystem!.strictDevice!.setFailing(true),
    heal: ({ machine }) => machine.disk.fileSystem!.strictDevice!.setFailing(false),
  },
  relaunch: {
    async inject({ kill, start, note }) {
      await kill();
      await start().catch(() => note("the store has not started"));
    },
  },
  damage: {
    inject({ machine, note }, { seed }) {
      const done = damageFile(machine.disk.dir, machine.began, seed);
      if (done === undefined) throw new Error("the node has written no file");
      note(done);
    },
  },
  "snapshot-disk": { inject: takeSnapshot },
  "revert-disk": { prepare: takeSnapshot, inject: ({ machine }) => machine.replaceDisk(SNAPSHOT) },
  "step-clock": {
    inject({ machine, note }, { offset }) {
      note(`the wall clock is off by ${offset} s`);
      return machine.clock!.setOffset(offset);
    },
  },
  "slow-sync": {
    inject: ({ machine, timeout }) => machine.interceptor!.delaySyncs(SYNC_DELAY * timeout),
    heal: ({ machine }) => machine.interceptor?.delaySyncs(0),
  },
};

/** The injector of a fault. */
export function injectorOf(fault: Fault): Injector {
  return INJECTORS[requestOf(fault) as keyof Requests] as Injector;
}
