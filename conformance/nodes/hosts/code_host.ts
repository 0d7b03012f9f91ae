/**
 * Hosts nodes that are written in TypeScript, in this thread.
 *
 * @module
 */
import type { EventEmitter } from "node:events";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { UsageError } from "../../cli/command.ts";
import type { NodeEffect, NodeInput } from "../api/contract.ts";
import type { SimulatedStore } from "../api/store.ts";
import { CodeNode, thrownText } from "./code_node.ts";
import type { StepBeat } from "./heartbeat.ts";
import type { HostedRun, NodeHost, Stepper } from "./host.ts";

/** How a runtime reports an error in a promise or a microtask that nothing handles. */
const UNHANDLED = ["unhandledRejection", "uncaughtException"] as const;

/** Hosts one run at a time, because the microtasks of two runs could not be told apart. */
export class CodeHost implements NodeHost {
  readonly width = 1;
  #steps = 0;
  #unhandled: string | undefined;
  /** The first node that has acted between its steps. A real timer may fire during a later run. */
  #stray: string | undefined;
  readonly #listeners = new DisposableStack();

  constructor(readonly store: SimulatedStore, readonly beat: StepBeat) {
    const events: EventEmitter = process;
    const onError = (error: unknown) => this.#unhandled ??= thrownText(error);
    for (const event of UNHANDLED) {
      const others = events.listeners(event) as (() => void)[];
      events.removeAllListeners(event).on(event, onError);
      this.#listeners.defer(() => {
        events.off(event, onError);
        for (const listener of others) events.on(event, listener);
      });
    }
  }

  open(seed: number, isWatched: boolean): HostedRun {
    const nodes: CodeNode[] = [];
    this.#unhandled = undefined;
    this.beat[1] = seed;
    const step = (stepper: Stepper, input: NodeInput) => {
      if (input.kind === "start") {
        const onStray = () => this.#stray ??= `seed ${seed}, node ${input.node.name}`;
        nodes[stepper.index] = new CodeNode(this.store, stepper, onStray);
      }
      const node = nodes[stepper.index]!;
      this.beat[2] = stepper.index;
      return isWatched
        ? withoutRealTime(node, () => this.#step(node, input))
        : this.#step(node, input);
    };
    return { step, end: () => this.#end() };
  }

  async #end(): Promise<string | undefined> {
    // A runtime reports a rejected promise only once it is idle.
    await setImmediate();
    if (this.#stray === undefined) return this.#unhandled;
    throw new UsageError(
      `${this.#stray}: it has acted outside its own step. A node may wait only for its own timers ` +
        "and syncs, and may reach other nodes only by messages",
    );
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
    this.#listeners.dispose();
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
