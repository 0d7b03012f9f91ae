/**
 * The store's end of the interceptor: a seccomp filter that makes some system calls wait for the testbed.
 * It needs no root, and all threads and children inherit it. Source: `seccomp_unotify(2)`.
 *
 * @module
 */
import type { FilterOptions } from "./arguments.ts";
import type { Architecture, CallNumbers, Libc } from "./libc.ts";
import { FILE_SYSCALLS, ON_CLOCKS, OWN } from "./system_calls.ts";

const AUDIT_ARCH: Readonly<Record<Architecture, number>> = {
  x86_64: 0xc000003e,
  aarch64: 0xc00000b7,
};

const BPF = { load: 0x20, jumpIfEqual: 0x15, jumpIfAnyBit: 0x45, return: 0x06 };
const OFFSETS = { number: 0, architecture: 4, args: 16 };
const VERDICTS = { allow: 0x7fff0000, notify: 0x7fc00000, enosys: 0x50000 | 38 };

const PR_SET_PDEATHSIG = 1;
const PR_SET_NO_NEW_PRIVS = 38;
const SIGKILL = 9;
const SET_MODE_FILTER = 1;

/** All threads get the filter. */
const FLAGS = { TSYNC: 1, NEW_LISTENER: 8, TSYNC_ESRCH: 16 };

/** No signal repeats a call on a file that the interceptor has counted. Linux 5.19. */
const WAIT_KILLABLE_RECV = 32;

const FUTEX_CLOCK_REALTIME = 256;
const TIMER_ABSTIME = 1;
const ALL_BITS = 0xffffffff;

/** A test of the low half of an argument: whether it has any of some bits. */
type Condition = readonly [argument: number, bits: number, hasAny: boolean];

/** A verdict on the calls with a number whose arguments meet some conditions. */
type Rule = readonly [numbers: CallNumbers, verdict: number, ...conditions: Condition[]];

/** A wait is intercepted only if it has a deadline, and that deadline may be on the wall clock, whose id is 0. */
const CLOCK_RULES: readonly Rule[] = [
  [ON_CLOCKS.arch_prctl, VERDICTS.notify],
  [ON_CLOCKS.futex, VERDICTS.notify, [1, FUTEX_CLOCK_REALTIME, true], [3, ALL_BITS, true]],
  [ON_CLOCKS.clock_nanosleep, VERDICTS.notify, [0, ALL_BITS, false], [1, TIMER_ABSTIME, true]],
  [ON_CLOCKS.timerfd_settime, VERDICTS.notify, [1, TIMER_ABSTIME, true]],
];

function fileRules(allowsAio: boolean | undefined): Rule[] {
  // No system call shows the I/O of a ring. Most stores can run without rings, as they must in a
  // container.
  const refused = [OWN.io_uring_setup, ...allowsAio ? [] : [OWN.io_setup]];
  return [
    ...refused.map((numbers): Rule => [numbers, VERDICTS.enosys]),
    ...FILE_SYSCALLS.map(({ numbers }): Rule => [numbers, VERDICTS.notify]),
  ];
}

/** One `struct sock_filter`. A jump passes over `ifTrue` or `ifFalse` instructions. */
function instruction(code: number, operand: number, { ifTrue = 0, ifFalse = 0 } = {}): bigint {
  return BigInt(code) | BigInt(ifTrue) << 16n | BigInt(ifFalse) << 24n | BigInt(operand) << 32n;
}

/** The instructions that decide a call with the rule's number, and that any other call passes over. */
function instructionsOf([numbers, verdict, ...conditions]: Rule, architecture: Architecture) {
  const number = numbers[architecture];
  if (number === undefined) return [];
  const decision = [
    ...conditions.flatMap(([argument, bits, hasAny]) => [
      instruction(BPF.load, OFFSETS.args + 8 * argument),
      instruction(BPF.jumpIfAnyBit, bits, hasAny ? { ifTrue: 1 } : { ifFalse: 1 }),
      instruction(BPF.return, VERDICTS.allow),
    ]),
    instruction(BPF.return, verdict),
  ];
  return [instruction(BPF.jumpIfEqual, number, { ifFalse: decision.length }), ...decision];
}

/** The instructions of the filter. */
export function programFor(architecture: Architecture, options: FilterOptions): bigint[] {
  const { files, allowsAio, clock } = options;
  const rules = [...files ? fileRules(allowsAio) : [], ...clock ? CLOCK_RULES : []];
  return [
    instruction(BPF.load, OFFSETS.architecture),
    instruction(BPF.jumpIfEqual, AUDIT_ARCH[architecture], { ifTrue: 1 }),
    instruction(BPF.return, VERDICTS.allow),
    instruction(BPF.load, OFFSETS.number),
    ...rules.flatMap((rule) => instructionsOf(rule, architecture)),
    instruction(BPF.return, VERDICTS.allow),
  ];
}

/**
 * Intercepts the calls of this process from now on. Returns once the testbed has taken the listener.
 *
 * @throws {Error} If the machine refuses the filter.
 */
export function installFilter(libc: Libc, options: FilterOptions): void {
  const program = programFor(libc.architecture, options);
  // One buffer holds the `struct sock_fprog` and the instructions that it points to.
  const header = new BigUint64Array([BigInt(program.length), 0n, ...program]);
  header[1] = libc.addressOf(header.subarray(2));
  libc.syscall(OWN.prctl, PR_SET_PDEATHSIG, SIGKILL);
  libc.syscall(OWN.prctl, PR_SET_NO_NEW_PRIVS, 1);
  const flags = Object.values(FLAGS).reduce((all, flag) => all | flag) |
    (options.files ? WAIT_KILLABLE_RECV : 0);
  const listener = libc.syscall(OWN.seccomp, SET_MODE_FILTER, flags, header);
  if (listener < 0) throw new Error("the kernel refuses a seccomp filter with a listener");
  // The testbed patches the clock of this process during this call, which then fails without any effect.
  if (options.clock) libc.syscall(ON_CLOCKS.arch_prctl, 0);
  // With `files`, this call is intercepted too. If a store kept its own listener, it would outlive the testbed.
  libc.syscall(OWN.close, listener);
}
