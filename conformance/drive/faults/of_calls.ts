/**
 * The faults of one system call on a store's files. Each is an answer that Linux can give.
 *
 * @module
 */
import type { CallPoint, FileCall } from "../api/adapter.ts";

/** A kind of fault that affects one call. */
export interface CallFault {
  /** The word for the fault in a step. */
  readonly name: string;
  /** What happens, in one sentence. */
  readonly summary: string;
  /** What must go wrong on a real machine for a call to get this answer. */
  readonly needs: string;
  /** Absent if the call succeeds with fewer bytes. */
  readonly error?: "EIO" | "EMFILE" | "ENOSPC";
  /** The later calls of the step that also fail: the same call on the same file, or all that need space. */
  readonly lasts?: "alike" | "growing";
  /** Can a call get this fault? */
  fits(call: FileCall): boolean;
}

const BAD_DISK = "a bad disk, or a network file system that loses its server";

/** All faults of calls. */
export const CALL_FAULTS: readonly CallFault[] = [
  {
    name: "error-once",
    summary: "The call fails with EIO.",
    needs: BAD_DISK,
    error: "EIO",
    fits: () => true,
  },
  {
    name: "short-count",
    summary: "The read or the write transfers only its first pages.",
    needs: "a bad block for a read, and only a disk that fills up for a write",
    fits: ({ spansPages }) => spansPages,
  },
  {
    name: "no-space",
    summary:
      "Until the step ends, every call that needs space fails with ENOSPC, and no block is free.",
    needs: "only a full disk, or for an overwrite a full copy-on-write file system",
    error: "ENOSPC",
    lasts: "growing",
    fits: ({ name, needsRoom }) => needsRoom || name === "statfs",
  },
  {
    name: "error-stays",
    summary: "Until the step ends, that call on that file fails with EIO.",
    needs: BAD_DISK,
    error: "EIO",
    lasts: "alike",
    fits: ({ name }) => name !== "close",
  },
  {
    name: "no-descriptor",
    summary: "The open fails with EMFILE.",
    needs: "only a process with too many open files",
    error: "EMFILE",
    fits: ({ name }) => name === "open",
  },
];

/** Do two points name the same call of a step? */
export function isSameCall(one: CallPoint, other: CallPoint): boolean {
  return one.name === other.name && one.path === other.path && one.number === other.number;
}

/** The word that makes a call wait, in the request `intercept-call`. */
export const HOLD = "hold";

/** The fault of calls with this name, if there is one. */
export function callFaultNamed(name: string): CallFault | undefined {
  return CALL_FAULTS.find((fault) => fault.name === name);
}
