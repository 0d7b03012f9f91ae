/**
 * The second process of an embedded store, which makes calls on two connections overlap.
 *
 * @module
 */
import { sleep } from "../../cli/processes.ts";
import { AdapterError } from "../api/adapter.ts";
import { backOff } from "../testbed/system.ts";
import { type Command, type Node, Rejected } from "../api/define_store.ts";
import { messageWithCauses } from "../protocol/errors.ts";
import type { ServingPlace } from "../embedded/calls.ts";
import { ProcessLink } from "./link.ts";
import { withTimeout } from "./timeout.ts";

const POLL_MS = 20;
const RETRY_MS = 50;

/** Starts a process on a node, and connects to it. The process ends when the node is killed. */
export async function startSecond(
  node: Node,
  commandOf: (place: ServingPlace) => Command,
): Promise<ProcessLink> {
  const place = { host: node.host, port: node.port + 1 };
  let exit: string | undefined;
  node.run(commandOf(place)).then(() => "exit code 0", messageWithCauses).then((how) => {
    exit = how;
  });
  const began = performance.now();
  for (;;) {
    await backOff(began, POLL_MS);
    if (exit !== undefined) throw new Rejected(`the store's second process has ended: ${exit}`);
    const link = await ProcessLink.to(place).catch(() => undefined);
    if (link !== undefined) return link;
  }
}

/** Reads a volume in one of the processes. */
type Reader = () => Promise<unknown>;

/**
 * Finds out once whether a second process can open a store. If it cannot, all its calls would fail,
 * and the store would seem to stall.
 */
export class SharingCheck {
  /** Present once the second process has been found unable to open the store. */
  mistake: AdapterError | undefined;
  readonly #patienceMs: number;
  #hasPassed = false;
  #checking: Promise<void> | undefined;

  constructor(patienceMs: number) {
    this.#patienceMs = patienceMs;
  }

  /** Resolves when the second process has read the volume, or nothing can be concluded. */
  async pass(node: Node, first: Reader, second: Reader): Promise<void> {
    if (this.#hasPassed || !node.isHealthy) return;
    this.#checking ??= this.#check(node, first, second).finally(() => {
      this.#checking = undefined;
    });
    await this.#checking;
    if (this.mistake !== undefined) throw this.mistake;
  }

  async #check(node: Node, first: Reader, second: Reader): Promise<void> {
    const deadline = performance.now() + this.#patienceMs;
    let error = "no answer";
    while (performance.now() < deadline) {
      const failure = await failureOf(second(), deadline - performance.now());
      this.#hasPassed = failure === undefined;
      if (failure === undefined || !node.isHealthy) return;
      error = failure ?? error;
      await sleep(RETRY_MS);
    }
    const isFirstWell = await failureOf(first(), this.#patienceMs) === undefined;
    if (!isFirstWell || !node.isHealthy) return;
    this.mistake = new AdapterError(
      `a second process cannot open the store while the first has it open: ${error}\n` +
        '  If the store allows only one process, declare connections: "one-process".',
    );
  }
}

/** The message with which a call fails; null if it has not ended in time. */
function failureOf(call: Promise<unknown>, ms: number): Promise<string | null | undefined> {
  return withTimeout(ms, () => call.then(() => undefined, messageWithCauses)).catch(() => null);
}
