/**
 * A batch: runs of an embedded store that share their processes, each in a folder of its own. A start
 * of a process costs more than a short run, and one kill and one start then serve all of them.
 *
 * @module
 */
import { AdapterError } from "../protocol/protocol.ts";
import type { TestbedNode } from "./node.ts";
import { NodeRecord } from "./node_record.ts";

/** A run of a batch. */
interface Run {
  readonly record: NodeRecord;
  /** When the node last turned to another run, as a value of `performance.now()`. */
  setAsideAt: number;
}

/** The runs of one batch. The node serves one of them at a time. */
export class Batch {
  readonly #node: TestbedNode;
  readonly #runs = new Map<number, Run>();
  #present: Run;

  /** Makes the node's present run the first, in slot 0. */
  constructor(node: TestbedNode) {
    this.#node = node;
    this.#present = { record: node.record, setAsideAt: Infinity };
    this.#runs.set(0, this.#present);
  }

  /** Sets the present run aside, and begins one in an empty folder. */
  begin(slot: number, logs: string): void {
    if (this.#runs.has(slot)) throw new AdapterError(`the batch has a run in slot ${slot} already`);
    const { name, machine } = this.#node;
    const record = new NodeRecord(name, machine, logs, machine.addDataFolder(slot));
    this.#runs.set(slot, { record, setAsideAt: Infinity });
    this.resume(slot);
  }

  /** Sets the present run aside, and returns to another. */
  resume(slot: number): void {
    const run = this.#runs.get(slot);
    if (run === undefined) throw new AdapterError(`the batch has no run in slot ${slot}`);
    if (run === this.#present) return;
    this.#present.record.endWatch();
    this.#present.setAsideAt = performance.now();
    this.#present = run;
    this.#node.record = run.record;
  }

  /**
   * Returns true, once, if the node was killed while the present run was set aside. That kill then
   * stands for the run's own crash: no process that has served the run is left.
   */
  takeEarlierKill(): boolean {
    const wasKilled = this.#node.faults.killedAt > this.#present.setAsideAt;
    this.#present.setAsideAt = Infinity;
    return wasKilled;
  }
}
