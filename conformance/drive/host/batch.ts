/**
 * A batch: runs of an embedded store that share their processes, each in a folder of its own. A start
 * of a process costs more than a short run, so one kill and one start serve all runs.
 *
 * @module
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { AdapterError } from "../api/adapter.ts";
import type { Machine } from "../testbed/machine.ts";
import { NodeRecord } from "./node_record.ts";

/** The slot of the request that the running code serves, if its run is in a batch. */
export const presentSlot = new AsyncLocalStorage<number | undefined>();

/** The runs on one node. Outside a batch, there is only one run. */
export class Batch {
  readonly #name: string;
  readonly #machine: Machine;
  readonly #records = new Map<number, NodeRecord>();
  /** The slots whose transactions the node's present processes have served. */
  readonly #served = new Set<number | undefined>();

  /** @param logs The folder for the logs of the first run. */
  constructor(name: string, machine: Machine, logs: string) {
    this.#name = name;
    this.#machine = machine;
    this.#records.set(0, new NodeRecord(name, machine, logs));
  }

  /** The record of the run that the running code serves. */
  get record(): NodeRecord {
    return this.#records.get(presentSlot.getStore() ?? 0)!;
  }

  /** Begins a further run, in an empty folder. */
  begin(slot: number, logs: string): void {
    if (this.#records.has(slot)) throw new AdapterError(`the batch has a run in slot ${slot}`);
    const dir = this.#machine.addDataFolder(slot);
    this.#records.set(slot, new NodeRecord(this.#name, this.#machine, logs, dir));
  }

  /** Notes that the node serves a transaction of the present run. */
  noteTransaction(): void {
    this.#served.add(presentSlot.getStore());
  }

  /** Notes that all processes of the node have ended. */
  noteKill(): void {
    for (const record of this.#records.values()) record.endWatch();
    this.#served.clear();
  }

  /** True if the present run is in a batch, and no process that has served it is left. */
  get wasKilled(): boolean {
    const slot = presentSlot.getStore();
    return slot !== undefined && !this.#served.has(slot);
  }
}
