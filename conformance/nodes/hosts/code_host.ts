/**
 * Hosts nodes that are written in TypeScript, in this thread.
 *
 * @module
 */
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import type { NodeEffect, NodeInput } from "../api/contract.ts";
import type { SimulatedStore } from "../api/store.ts";
import { CodeNode, thrownText } from "./code_node.ts";
import type { StepBeat } from "./heartbeat.ts";
import type { HostedRun, NodeHost, Stepper } from "./host.ts";

/** Hosts one run at a time, because the microtasks of two runs could not be told apart. */
export class CodeHost implements NodeHost {
  readonly width = 1;
  #steps = 0;
  #rejection: string | undefined;
  readonly #otherListeners = process.listeners("unhandledRejection");
  readonly #onRejection = (error: unknown) => this.#rejection ??= thrownText(error);

  constructor(readonly store: SimulatedStore, readonly beat: StepBeat) {
    process.removeAllListeners("unhandledRejection").on("unhandledRejection", this.#onRejection);
  }

  open(seed: number, isWatched: boolean): HostedRun {
    const nodes: CodeNode[] = [];
    this.#rejection = undefined;
    this.beat[1] = seed;
    const step = (stepper: Stepper, input: NodeInput) => {
      if (input.kind === "start") nodes[stepper.index] = new CodeNode(this.store, stepper);
      const node = nodes[stepper.index]!;
      this.beat[2] = stepper.index;
      return isWatched
        ? withoutRealTime(node, () => this.#step(node, input))
        : this.#step(node, input);
    };
    const end = async () => {
      // A runtime reports a rejected promise only once it is idle.
      await setImmediate();
      return this.#rejection;
    };
    return { step, end };
  }

  /** A step lasts until all of its microtasks have run. A tick that a microtask asks for comes then. */
  #step(node: CodeNode, input: NodeInput): Promise<readonly NodeEffect[]> {
    const effects = node.effects = [];
    this.beat[0] = ++this.#steps;
    node.take(input);
    return new Promise((resolve, reject) =>
      process.nextTick(() => {
        this.beat[0] = 0;
        node.effects = undefined;
        if (node.mistake) reject(node.mistake);
        else resolve(effects);
      })
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    process.off("unhandledRejection", this.#onRejection);
    for (const listener of this.#otherListeners) process.on("unhandledRejection", listener);
    return Promise.resolve();
  }
}

/**
 * Takes a step in which real timers are errors, and real clocks show the simulated time. Real time
 * hardly passes in a run, so two runs that read a real clock would otherwise seldom differ.
 */
async function withoutRealTime<T>(node: CodeNode, step: () => Promise<T>): Promise<T> {
  const { setTimeout, setInterval } = globalThis;
  const clocks = [Date.now, performance.now] as const;
  const reject = () => node.reject("it has set a real timer; use `node.after` or `node.sleep`");
  Object.assign(globalThis, { setTimeout: reject, setInterval: reject });
  Date.now = performance.now = () => node.clocks.now;
  try {
    return await step();
  } finally {
    Object.assign(globalThis, { setTimeout, setInterval });
    [Date.now, performance.now] = clocks;
  }
}
