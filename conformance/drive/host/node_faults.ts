/**
 * The faults of one node: how they begin and end, in the order of their requests.
 *
 * @module
 */
import { kills } from "../../../spec/history/effects.ts";
import { type Fault, requestOf } from "../faults/of_nodes.ts";
import { type FaultTarget, injectorOf } from "../testbed/injectors.ts";
import { SerialQueue } from "../protocol/serial_queue.ts";

/** The faults that a node has, and what they have left for the store to do. */
export class NodeFaults {
  /** How many faults have begun in this run. */
  count = 0;
  /** After how many faults the store's `rejoin` or `repair` has last succeeded. */
  rejoined = 0;
  /** How many faults the node has recovered from: it has rejoined, and is ready. */
  overcome = 0;
  /** When a fault last killed the node, as a value of `performance.now()`. */
  killedAt = -Infinity;
  /** True from the erasure of the node's disk until the store has repaired the node. */
  isWiped = false;
  /** One entry for each injection that has not ended. */
  #present: readonly { readonly fault: Fault }[] = [];
  /** Faults and their ends use the same disk and network, so they take turns. */
  readonly #turns = new SerialQueue();

  /** True if the node has no erased disk, and at most a mild fault. */
  get isClear(): boolean {
    return this.#present.every(({ fault }) => fault.isMild) && !this.isWiped;
  }

  /** True from a fault that kills until its end. No program may start meanwhile. */
  get isKilled(): boolean {
    return this.#present.some(({ fault }) => kills(fault.effect));
  }

  /** Has this fault begun, and not ended? */
  has(fault: Fault): boolean {
    return this.#present.some((one) => one.fault === fault);
  }

  /** Begins a fault. If the fault kills the node, the kill waits only for a clean close. */
  async inject(fault: Fault, target: FaultTarget, fields: object): Promise<void> {
    // A killed node runs no program, and the store may need to run a program to close.
    if (fault.isClean) await target.close().finally(() => this.#begin(fault, target, fields));
    else await this.#begin(fault, target, fields);
  }

  async #begin(fault: Fault, target: FaultTarget, fields: object): Promise<void> {
    const killing = kills(fault.effect) ? target.kill() : undefined;
    this.#record(fault);
    target.note(requestOf(fault));
    await Promise.all([
      killing,
      this.#turns.take(async () => {
        await killing;
        await injectorOf(fault).inject?.(target, fields);
      }),
    ]);
  }

  /** Ends the faults that have begun so far. A fault that begins meanwhile stays. */
  async heal(target: FaultTarget): Promise<void> {
    const faults = new Set(this.#present);
    await this.#turns.take(async () => {
      if (faults.size > 0) target.note("end of the fault");
      for (const { fault } of faults) await injectorOf(fault).heal?.(target);
      await restartIfStopped(target);
      this.#present = this.#present.filter((one) => !faults.has(one));
    });
  }

  #record(fault: Fault): void {
    if (fault.effect === "none") return;
    this.count++;
    this.#present = [...this.#present, { fault }];
    if (fault.effect === "erasure") this.isWiped = true;
    if (kills(fault.effect)) this.killedAt = performance.now();
  }
}

/** Restarts a machine whose file system has stopped, as an operator would. */
async function restartIfStopped({ machine, kill, note }: FaultTarget): Promise<void> {
  if (!machine.disk.hasStopped()) return;
  note("the file system has stopped after an error, so the machine restarts");
  await kill();
  await machine.cutPower();
}
