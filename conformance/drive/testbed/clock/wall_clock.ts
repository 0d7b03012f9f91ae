/**
 * The wall clock of one machine of the testbed, which can differ from the real machine's. It holds for
 * every program of that machine, because each new program is patched while its first call waits.
 *
 * @module
 */
import { machine } from "node:os";
import { sleep } from "../../../cli/processes.ts";
import type { FilterOptions } from "../interceptor/arguments.ts";
import type { Notification } from "../interceptor/notification.ts";
import { ON_CLOCKS } from "../interceptor/system_calls.ts";
import type { Processes } from "../processes.ts";
import { answerWait } from "./timed_waits.ts";
import { VdsoPatch } from "./vdso.ts";

/** The time after which a `fork` that was under way has made its child visible. */
const FORK_MS = 5;

/** The clock of one machine, for one run. */
export class WallClock {
  readonly filter: FilterOptions = { clock: true };
  /** How far the clock is ahead of the real machine's. Unit: seconds. */
  offset = 0;
  readonly #patch = new VdsoPatch();
  readonly #processes: Processes;

  constructor(processes: Processes) {
    this.#processes = processes;
  }

  /** Steps the clock of all present and later programs. Unit: seconds. */
  async setOffset(offset: number): Promise<void> {
    this.offset = offset;
    // A child may have inherited the former offset, so the passes go on until one changes nothing.
    for (;;) {
      const pids = await this.#processes.list();
      const changed = pids.filter((pid) => this.#patch.setOffset(pid, this.offset));
      if (changed.length === 0) return;
      await sleep(FORK_MS);
    }
  }

  /** Patches a program that starts, and answers timed waits. Returns false for any other call. */
  take(call: Notification): boolean {
    if (!Object.values(ON_CLOCKS).some((numbers) => call.is(numbers))) return false;
    if (call.is(ON_CLOCKS.arch_prctl)) {
      this.#patch.install(call.thread, this.offset);
      call.pass();
    } else answerWait(call, this);
    return true;
  }
}

/** What a machine that intercepts calls lacks to step clocks, or undefined. */
export function whyNoClockSteps(): string | undefined {
  if (machine() !== "x86_64") return "needs x86-64";
  try {
    new VdsoPatch();
    return undefined;
  } catch (error) {
    return `needs a kernel that lets the vDSO be patched: ${(error as Error).message}`;
  }
}
