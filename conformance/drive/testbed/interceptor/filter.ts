/**
 * The store's end of the interceptor: a seccomp filter that makes each call on a file wait for the testbed.
 * It needs no root, and all threads and children inherit it. Source: `seccomp_unotify(2)`.
 *
 * @module
 */
import type { Architecture, Libc } from "./libc.ts";
import { FILE_SYSCALLS, OWN } from "./system_calls.ts";

const AUDIT_ARCH: Readonly<Record<Architecture, number>> = {
  x86_64: 0xc000003e,
  aarch64: 0xc00000b7,
};

const BPF = { load: 0x20, jumpIfEqual: 0x15, return: 0x06 };
const OFFSETS = { number: 0, architecture: 4 };
const VERDICTS = { allow: 0x7fff0000, notify: 0x7fc00000, enosys: 0x50000 | 38 };

const PR_SET_PDEATHSIG = 1;
const PR_SET_NO_NEW_PRIVS = 38;
const SIGKILL = 9;
const SET_MODE_FILTER = 1;

/** All threads get the filter, and no signal repeats a call that the interceptor has counted. Linux 5.19. */
const FLAGS = { TSYNC: 1, NEW_LISTENER: 8, TSYNC_ESRCH: 16, WAIT_KILLABLE_RECV: 32 };

/** One `struct sock_filter`. A jump passes over `ifTrue` or `ifFalse` instructions. */
function instruction(code: number, operand: number, { ifTrue = 0, ifFalse = 0 } = {}): bigint {
  return BigInt(code) | BigInt(ifTrue) << 16n | BigInt(ifFalse) << 24n | BigInt(operand) << 32n;
}

/** What a filter leaves to a program. */
export interface FilterOptions {
  /** True if the program may use Linux's AIO, whose reads and writes are not intercepted. */
  readonly allowsAio?: boolean;
}

/** The instructions of the filter. */
export function programFor(architecture: Architecture, { allowsAio }: FilterOptions): bigint[] {
  // No system call shows the I/O of a ring. Most stores can run without rings, as they must in a
  // container.
  const refused = [OWN.io_uring_setup, ...allowsAio ? [] : [OWN.io_setup]];
  const on = (number: number | undefined, verdict: number) =>
    number === undefined ? [] : [
      instruction(BPF.jumpIfEqual, number, { ifFalse: 1 }),
      instruction(BPF.return, verdict),
    ];
  return [
    instruction(BPF.load, OFFSETS.architecture),
    instruction(BPF.jumpIfEqual, AUDIT_ARCH[architecture], { ifTrue: 1 }),
    instruction(BPF.return, VERDICTS.allow),
    instruction(BPF.load, OFFSETS.number),
    ...refused.flatMap((one) => on(one[architecture], VERDICTS.enosys)),
    ...FILE_SYSCALLS.flatMap(({ numbers }) => on(numbers[architecture], VERDICTS.notify)),
    instruction(BPF.return, VERDICTS.allow),
  ];
}

/**
 * Intercepts the calls of this process from now on. Returns once the testbed has taken the listener.
 *
 * @throws {Error} If the machine refuses the filter.
 */
export function installFilter(libc: Libc, options: FilterOptions = {}): void {
  const program = programFor(libc.architecture, options);
  // One buffer holds the `struct sock_fprog` and the instructions that it points to.
  const header = new BigUint64Array([BigInt(program.length), 0n, ...program]);
  header[1] = libc.addressOf(header.subarray(2));
  libc.syscall(OWN.prctl, PR_SET_PDEATHSIG, SIGKILL);
  libc.syscall(OWN.prctl, PR_SET_NO_NEW_PRIVS, 1);
  const flags = Object.values(FLAGS).reduce((all, flag) => all | flag);
  const listener = libc.syscall(OWN.seccomp, SET_MODE_FILTER, flags, header);
  if (listener < 0) throw new Error("the kernel refuses a seccomp filter with a listener");
  // This call is intercepted too. If a store kept its own listener, it would outlive the testbed.
  libc.syscall(OWN.close, listener);
}
