/**
 * The system calls that the interceptor sees, and those that it makes. The numbers are those of Linux's
 * `syscall_64.tbl` for x86-64, and of its generic `unistd.h` for arm64, which lacks the older calls.
 *
 * @module
 */
import type { CallNumbers } from "./libc.ts";

const numbered = (x86_64: number, aarch64?: number): CallNumbers => (
  { x86_64, ...aarch64 !== undefined && { aarch64 } }
);

/** The calls that the relay, the interceptor and its filter make or reject. */
export const OWN = {
  read: numbered(0, 63),
  write: numbered(1, 64),
  close: numbered(3, 57),
  ioctl: numbered(16, 29),
  fcntl: numbered(72, 25),
  statfs: numbered(137, 43),
  prctl: numbered(157, 167),
  ppoll: numbered(271, 73),
  process_vm_readv: numbered(310, 270),
  process_vm_writev: numbered(311, 271),
  seccomp: numbered(317, 277),
  io_setup: numbered(206, 0),
  io_uring_setup: numbered(425, 425),
  pidfd_open: numbered(434, 434),
  pidfd_getfd: numbered(438, 438),
} as const;

/** The calls that are intercepted for a clock that steps. Every program begins with `arch_prctl`. */
export const ON_CLOCKS = {
  arch_prctl: numbered(158),
  futex: numbered(202),
  clock_nanosleep: numbered(230),
  timerfd_settime: numbered(286),
} as const;

/** A system call on a file. */
export interface FileSyscall {
  /** The name that `strace` knows. */
  readonly syscall: string;
  /** The name in steps, which is the same for all forms of the call and on all architectures. */
  readonly name: string;
  /** The place of the argument that is the file's descriptor, or that of the path's folder. */
  readonly descriptor: number | undefined;
  /** The place of the argument that is the file's path. The flags of an `open` follow it. */
  readonly path: number | undefined;
  readonly numbers: CallNumbers;
}

type Row = readonly [syscall: string, name: string, x86_64: number, aarch64?: number];

function callsWith(
  { descriptor, path }: { readonly descriptor?: number; readonly path?: number },
  rows: readonly Row[],
): FileSyscall[] {
  return rows.map(([syscall, name, x86_64, aarch64]) => (
    { syscall, name, descriptor, path, numbers: numbered(x86_64, aarch64) }
  ));
}

/** The calls on files that are intercepted. */
export const FILE_SYSCALLS: readonly FileSyscall[] = [
  ...callsWith({ descriptor: 0 }, [
    ["read", "read", 0, 63],
    ["pread64", "read", 17, 67],
    ["readv", "read", 19, 65],
    ["preadv", "read", 295, 69],
    ["preadv2", "read", 327, 286],
    ["write", "write", 1, 64],
    ["pwrite64", "write", 18, 68],
    ["writev", "write", 20, 66],
    ["pwritev", "write", 296, 70],
    ["pwritev2", "write", 328, 287],
    ["sendfile", "write", 40, 71],
    ["fsync", "sync", 74, 82],
    ["fdatasync", "sync", 75, 83],
    ["ftruncate", "truncate", 77, 46],
    ["fallocate", "allocate", 285, 47],
    ["fstat", "stat", 5, 80],
    ["fstatfs", "statfs", 138, 44],
    ["getdents64", "list", 217, 61],
    ["close", "close", 3, 57],
  ]),
  ...callsWith({ descriptor: 2 }, [["copy_file_range", "write", 326, 285]]),
  ...callsWith({ path: 0 }, [
    ["open", "open", 2],
    ["stat", "stat", 4],
    ["lstat", "stat", 6],
    ["access", "access", 21],
    ["truncate", "truncate", 76, 45],
    ["rename", "rename", 82],
    ["mkdir", "mkdir", 83],
    ["rmdir", "unlink", 84],
    ["link", "link", 86],
    ["unlink", "unlink", 87],
    ["statfs", "statfs", 137, 43],
  ]),
  ...callsWith({ descriptor: 0, path: 1 }, [
    ["openat", "open", 257, 56],
    ["mkdirat", "mkdir", 258, 34],
    ["newfstatat", "stat", 262, 79],
    ["statx", "stat", 332, 291],
    ["unlinkat", "unlink", 263, 35],
    ["renameat", "rename", 264, 38],
    ["renameat2", "rename", 316, 276],
    ["linkat", "link", 265, 37],
    ["faccessat", "access", 269, 48],
    ["faccessat2", "access", 439, 439],
  ]),
];
