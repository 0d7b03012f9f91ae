/**
 * Names the calls on a store's files during one step, and puts a fault at one of them.
 *
 * A call is named by its kind, the shape of its path, and its index among the calls of the same kind and path. A count of all
 * calls would differ from run to run as soon as a store has two threads.
 *
 * @module
 */
import { existsSync } from "node:fs";
import { constants } from "node:os";
import type { CallPoint, FileCall, Reply } from "../../api/adapter.ts";
import { type CallFault, HOLD, isSameCall } from "../../faults/of_calls.ts";
import { patternOf } from "../path_patterns.ts";
import type { WaitingCall } from "./waiting_call.ts";

/** The calls that need room on the disk, besides an `open` that creates its file. */
const GROWING = ["write", "allocate", "mkdir", "rename", "link"];
const OTHER_CHANGES = ["sync", "truncate", "unlink"];

/** The most calls that a trap remembers. */
const MOST_CALLS = 10_000;

/** A call, and what happens to it. */
export interface Target {
  readonly call: CallPoint;
  readonly fault: CallFault | typeof HOLD;
}

/** Answers the calls of an interceptor during one step. */
export class Trap {
  readonly #dir: string;
  readonly #target: Target | undefined;
  readonly #calls: FileCall[] = [];
  readonly #counts = new Map<string, number>();
  readonly #met = Promise.withResolvers<Reply>();
  #hit: FileCall | undefined;
  #held: WaitingCall | undefined;

  /** @param target Without a target, the calls are only noted. */
  constructor(dir: string, target?: Target) {
    this.#dir = dir;
    this.#target = target;
  }

  /** The reply to `intercept-call`: `ok` once the target has come, and `failed` after {@link release}. */
  get met(): Promise<Reply> {
    return this.#met.promise;
  }

  /** Releases a held call. Returns all calls so far, or with a target only the calls after the target. */
  release(): FileCall[] {
    this.#held?.pass();
    this.#met.resolve({ outcome: "failed" });
    return this.#calls;
  }

  decide(waiting: WaitingCall): void {
    const call = this.#describe(waiting);
    if (call === undefined) return waiting.pass();
    const isNoted = this.#target === undefined || this.#hit !== undefined;
    if (isNoted && this.#calls.length < MOST_CALLS) this.#calls.push(call);
    const isTarget = this.#target !== undefined && isSameCall(call, this.#target.call);
    if (isTarget && this.#strike(waiting)) {
      this.#hit = call;
      this.#met.resolve({ outcome: "ok", calls: [call] });
    } else if (!this.#followsHit(call) || !this.#strike(waiting)) waiting.pass();
  }

  /** Returns undefined unless the call is on the store's folder, or on something in it. */
  #describe(waiting: WaitingCall): FileCall | undefined {
    const [, inside] = `${waiting.path()}/`.split(`${this.#dir}/`);
    if (inside === undefined) return undefined;
    const file = inside.slice(0, -1) || ".";
    const { kind: { name }, flags: { creates, empties } } = waiting;
    const path = patternOf(file);
    const number = (this.#counts.get(`${name} ${path}`) ?? 0) + 1;
    this.#counts.set(`${name} ${path}`, number);
    const needsRoom = GROWING.includes(name) || creates && !existsSync(`${this.#dir}/${file}`);
    const changes = needsRoom || empties || OTHER_CHANGES.includes(name);
    // Only a step without a target needs this, because the trials are chosen from its calls.
    const spansPages = this.#target === undefined && waiting.shortCount() !== undefined;
    return { name, path, number, file, changes, needsRoom, spansPages };
  }

  #followsHit(call: FileCall): boolean {
    const fault = this.#target?.fault;
    if (this.#hit === undefined || typeof fault !== "object") return false;
    if (fault.lasts === "growing") return fault.fits(call);
    return fault.lasts === "alike" && call.name === this.#hit.name && call.file === this.#hit.file;
  }

  /** Gives a call the fault. Returns false if the call cannot have it, and still waits. */
  #strike(waiting: WaitingCall): boolean {
    const { fault } = this.#target!;
    if (fault === HOLD) this.#held = waiting;
    else if (fault.error === undefined) return waiting.cutShort();
    else if (fault.error === "ENOSPC" && waiting.kind.name === "statfs") {
      waiting.reportNoSpace(this.#dir);
    } else waiting.fail(constants.errno[fault.error]);
    return true;
  }
}
