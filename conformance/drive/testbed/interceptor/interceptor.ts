/**
 * The testbed's end of the interceptor: it sees each call that a node's programs make on a file, and lets the
 * call pass unless a trap is set.
 *
 * @module
 */
import type { FilterOptions } from "./arguments.ts";
import type { Architecture } from "./libc.ts";
import type { Notification } from "./notification.ts";
import { FILE_SYSCALLS, type FileSyscall } from "./system_calls.ts";
import type { Trap } from "./trap.ts";
import { WaitingCall } from "./waiting_call.ts";

/** The interceptor of one machine. */
export class Interceptor {
  readonly filter: FilterOptions;
  /** Answers the intercepted calls. Without a trap, every call passes. */
  trap: Trap | undefined;
  /** How many syncs have been delayed. */
  slowSyncs = 0;
  readonly #kinds: ReadonlyMap<number | undefined, FileSyscall>;
  /** The syncs that are being delayed, each with its timer. */
  readonly #delayed = new Map<WaitingCall, ReturnType<typeof setTimeout>>();
  #syncDelayMs = 0;

  constructor(architecture: Architecture, allowsAio: boolean) {
    this.filter = { files: true, allowsAio };
    this.#kinds = new Map(FILE_SYSCALLS.map((kind) => [kind.numbers[architecture], kind]));
  }

  /** Delays every later sync, and releases the syncs that are being delayed. Unit: milliseconds. */
  delaySyncs(ms: number): void {
    this.#syncDelayMs = ms;
    for (const call of this.#delayed.keys()) this.#admit(call);
  }

  /** Answers a call on a file. Returns false for any other call. */
  take(notification: Notification): boolean {
    const kind = this.#kinds.get(notification.number);
    if (kind === undefined) return false;
    const call = new WaitingCall(notification, kind);
    if (this.#syncDelayMs > 0 && call.isSync) this.#delay(call);
    else this.#admit(call);
    return true;
  }

  #delay(call: WaitingCall): void {
    this.slowSyncs++;
    this.#delayed.set(call, setTimeout(() => this.#admit(call), this.#syncDelayMs));
  }

  #admit(call: WaitingCall): void {
    clearTimeout(this.#delayed.get(call));
    this.#delayed.delete(call);
    if (this.trap === undefined) call.pass();
    else this.trap.decide(call);
  }
}
