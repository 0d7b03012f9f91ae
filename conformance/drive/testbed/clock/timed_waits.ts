/**
 * Waits with a deadline on a stepped wall clock. The kernel would compare such a deadline with the
 * machine's clock, so the wait would end at once after a step back, and late after a step forward.
 *
 * @module
 */
import { readFileSync } from "node:fs";
import { sleep } from "../../../cli/processes.ts";
import type { Notification } from "../interceptor/notification.ts";
import { ON_CLOCKS } from "../interceptor/system_calls.ts";
import { unlessThrows } from "../system.ts";

const EINVAL = 22;
const ETIMEDOUT = 110;
const FUTEX_OPERATION = 0x7fn;
const FUTEX_WAIT_BITSET = 9n;

/** How often a held wait is checked. */
const POLL_MS = 4;

/** A check of the futex can miss a wake-up, so a held wait ends after this time, and its caller repeats it. */
const LONGEST_FUTEX_WAIT_MS = 40;

/** A clock that differs from the machine's. */
interface SteppedClock {
  /** Unit: seconds. */
  readonly offset: number;
}

/** Returns the test whether a clock has reached the `struct timespec` at an address of a caller. */
function deadlineAt(address: bigint, call: Notification, clock: SteppedClock): () => boolean {
  const [seconds, nanoseconds] = call.read(address, new BigInt64Array(2));
  const deadline = Number(seconds) * 1000 + Number(nanoseconds) / 1e6;
  // `Date.now` rounds down, so no wait ends early.
  return () => Date.now() + 1000 * clock.offset >= deadline;
}

/** Ends at the deadline, or with a spurious wake-up, which every caller must accept. Source: `futex(2)`. */
async function waitOnFutex(call: Notification, clock: SteppedClock): Promise<void> {
  const [address, operation, expected, timeout] = call.args;
  if ((operation! & FUTEX_OPERATION) !== FUTEX_WAIT_BITSET) return call.pass();
  const isDue = deadlineAt(timeout!, call, clock);
  const hasChanged = () =>
    call.read(address!, new Uint32Array(1))[0] !== Number(BigInt.asUintN(32, expected!));
  const end = performance.now() + LONGEST_FUTEX_WAIT_MS;
  while (!hasChanged() && performance.now() < end) {
    if (isDue()) return call.fail(ETIMEDOUT);
    await sleep(POLL_MS);
  }
  call.succeed();
}

async function sleepUntil(call: Notification, clock: SteppedClock): Promise<void> {
  const isDue = deadlineAt(call.args[2]!, call, clock);
  while (!isDue() && call.isWaiting) await sleep(POLL_MS);
  call.succeed();
}

/** Sets a timer on the wall clock to the same instant on the machine's clock. */
function setTimer(call: Notification, { offset }: SteppedClock): void {
  const [descriptor, flags, setting, former] = call.args;
  const path = `/proc/${call.thread}/fdinfo/${BigInt.asIntN(32, descriptor!)}`;
  const isOnWallClock = /^clockid:\s*0$/m.test(
    unlessThrows(() => readFileSync(path, "utf8")) ?? "",
  );
  // A `struct itimerspec` has the interval and then the deadline. A deadline of zero stops the timer.
  const wanted = call.read(setting!, new BigInt64Array(4));
  if (!isOnWallClock || wanted[2]! <= offset || wanted[2] === 0n) return call.pass();
  wanted[2]! -= BigInt(offset);
  const before = new BigInt64Array(4);
  if (call.makeOn(Number(descriptor), flags!, wanted, before) < 0) return call.fail(EINVAL);
  if (former !== 0n) call.write(former!, before);
  call.succeed();
}

/** Answers an intercepted wait as the kernel would, if the machine had the stepped clock. */
export function answerWait(call: Notification, clock: SteppedClock): void {
  if (clock.offset === 0) call.pass();
  else if (call.is(ON_CLOCKS.futex)) waitOnFutex(call, clock);
  else if (call.is(ON_CLOCKS.clock_nanosleep)) sleepUntil(call, clock);
  else setTimer(call, clock);
}
