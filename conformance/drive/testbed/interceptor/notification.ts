/**
 * A system call that waits for the testbed: its arguments, its caller's memory, and its answer. Source:
 * `seccomp_unotify(2)`.
 *
 * @module
 */
import { readFileSync } from "node:fs";
import { unlessThrows } from "../system.ts";
import type { CallNumbers, Libc, SyscallArgument } from "./libc.ts";
import { OWN } from "./system_calls.ts";

const RECEIVE = 0xc0502100;
const SEND = 0xc0182101;
const ID_VALID = 0x40082102;
const CONTINUE = 1n;

/** The number of words in a `struct seccomp_notif`. */
const WORDS = 10;

/** Returns a copy of a descriptor of another process, or -1. The caller closes it. */
export function borrow(libc: Libc, pid: number, descriptor: number): number {
  const handle = libc.syscall(OWN.pidfd_open, pid);
  const copy = libc.syscall(OWN.pidfd_getfd, handle, descriptor);
  libc.syscall(OWN.close, handle);
  return copy;
}

/** One `struct seccomp_notif`. The call waits until one of the methods that answer is called. */
export class Notification {
  /** The number of the system call. */
  readonly number: number;
  readonly thread: number;
  readonly args: BigUint64Array;
  readonly #listener: number;
  readonly #id: bigint;

  private constructor(readonly libc: Libc, listener: number, words: BigUint64Array) {
    this.#listener = listener;
    this.#id = words[0]!;
    this.thread = Number(BigInt.asUintN(32, words[1]!));
    this.number = Number(BigInt.asUintN(32, words[2]!));
    this.args = words.slice(4);
  }

  /** Takes the next call from a listener. Returns undefined if its caller has been killed meanwhile. */
  static receive(libc: Libc, listener: number): Notification | undefined {
    const words = new BigUint64Array(WORDS);
    const hasCall = libc.syscall(OWN.ioctl, listener, RECEIVE, words) >= 0;
    return hasCall ? new Notification(libc, listener, words) : undefined;
  }

  /** Is this a call with one of some numbers? */
  is(numbers: CallNumbers): boolean {
    return this.number === numbers[this.libc.architecture];
  }

  /** False once the call is answered or interrupted, or its caller has ended. */
  get isWaiting(): boolean {
    const id = BigUint64Array.of(this.#id);
    return this.libc.syscall(OWN.ioctl, this.#listener, ID_VALID, id) === 0;
  }

  /** Fills a buffer from an address of the caller, and returns the buffer. */
  read<Bytes extends ArrayBufferView>(address: bigint, bytes: Bytes): Bytes {
    this.#copy(OWN.process_vm_readv, bytes, address);
    return bytes;
  }

  /** Copies bytes to an address of the caller. */
  write(address: bigint, bytes: ArrayBufferView): void {
    this.#copy(OWN.process_vm_writev, bytes, address);
  }

  #copy(direction: CallNumbers, bytes: ArrayBufferView, address: bigint): void {
    const length = BigInt(bytes.byteLength);
    const vectors = new BigUint64Array([this.libc.addressOf(bytes), length, address, length]);
    this.libc.syscall(direction, this.thread, vectors, 1, vectors.subarray(2), 1);
  }

  /**
   * Makes the call with other arguments, on the caller's own open file, so that the caller's position in
   * the file moves too. Returns the result, and does not answer.
   */
  makeOn(descriptor: number, ...args: readonly SyscallArgument[]): number {
    const status = unlessThrows(() => readFileSync(`/proc/${this.thread}/status`, "utf8")) ?? "";
    const pid = Number(/Tgid:\s*(\d+)/.exec(status)?.[1] ?? 0);
    const copy = borrow(this.libc, pid, descriptor);
    const result = this.libc.syscall({ [this.libc.architecture]: this.number }, copy, ...args);
    this.libc.syscall(OWN.close, copy);
    return result;
  }

  /** Lets the kernel carry the call out. */
  pass(): void {
    this.#answer(0, 0, CONTINUE);
  }

  /** Returns an error. The call has no effect. */
  fail(errno: number): void {
    this.#answer(0, errno);
  }

  /** Returns a value. The kernel does not carry the call out. */
  succeed(value = 0): void {
    this.#answer(value, 0);
  }

  #answer(value: number, errno: number, flags = 0n): void {
    const error = BigInt.asUintN(32, BigInt(-errno));
    const response = new BigUint64Array([this.#id, BigInt(value), error | flags << 32n]);
    this.libc.syscall(OWN.ioctl, this.#listener, SEND, response);
  }
}
