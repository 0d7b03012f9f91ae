/**
 * An intercepted system call on a file: its arguments, and the answers that it can get.
 *
 * @module
 */
import { readFileSync, readlinkSync, statSync } from "node:fs";
import { resolve } from "node:path";
import { unlessThrows } from "../system.ts";
import type { Notification } from "./notification.ts";
import { type FileSyscall, OWN } from "./system_calls.ts";

const AT_FDCWD = -100;
const O_CREAT = 0o100n;
const O_TRUNC = 0o1000n;
const O_APPEND = 0o2000;
/** `O_SYNC` includes this bit. */
const O_DSYNC = 0o10000;

/** Unit: bytes. */
const PAGE = 4096;
const PATH_MAX = 4096;

/** The calls with one buffer, each with the place of the argument that is its offset, if any. */
const WITH_BUFFER = new Map([["read", -1], ["write", -1], ["pread64", 3], ["pwrite64", 3]]);

/** The offsets of `f_bfree` and `f_bavail` in a `struct statfs`, and its size. Unit: 64-bit words. */
const STATFS = { free: 3, available: 4, words: 15 };

/** A call on a file. The call waits until one of the methods that answer is called. */
export class WaitingCall {
  readonly kind: FileSyscall;
  readonly #call: Notification;
  readonly #thread: number;
  readonly #args: BigUint64Array;

  constructor(call: Notification, kind: FileSyscall) {
    this.kind = kind;
    this.#call = call;
    this.#thread = call.thread;
    this.#args = call.args;
  }

  get #descriptor(): number {
    const { descriptor } = this.kind;
    return descriptor === undefined ? AT_FDCWD : Number(BigInt.asIntN(32, this.#args[descriptor]!));
  }

  /** The path of the call's file. It may begin with the root of the caller's view of the files. */
  path(): string {
    const bytes = new Uint8Array(this.kind.path === undefined ? 0 : PATH_MAX);
    if (bytes.length > 0) this.#call.read(this.#args[this.kind.path!]!, bytes);
    const path = new TextDecoder().decode(bytes.subarray(0, bytes.indexOf(0)));
    if (path.startsWith("/")) return resolve(path);
    const link = this.#descriptor === AT_FDCWD ? "cwd" : `fd/${this.#descriptor}`;
    const base = unlessThrows(() => readlinkSync(`/proc/${this.#thread}/${link}`)) ?? "";
    return base.startsWith("/") ? resolve(base.replace(/ \(deleted\)$/, ""), path) : "";
  }

  /** For an `open`: may it create the file, and does it empty the file? */
  get flags(): { readonly creates: boolean; readonly empties: boolean } {
    const flags = this.kind.name === "open" ? this.#args[this.kind.path! + 1]! : 0n;
    return { creates: (flags & O_CREAT) !== 0n, empties: (flags & O_TRUNC) !== 0n };
  }

  /**
   * The bytes up to a page boundary near the middle of a read or a write, where a bad block or a full
   * disk can end the call. Undefined if the call crosses no boundary.
   */
  shortCount(): number | undefined {
    const place = WITH_BUFFER.get(this.kind.syscall);
    if (place === undefined) return undefined;
    return unlessThrows(() => {
      const { size } = statSync(`/proc/${this.#thread}/fd/${this.#descriptor}`);
      const offset = place < 0 ? this.#position(size) : Number(this.#args[place]);
      const asked = Number(this.#args[2]);
      const count = this.kind.name === "read" ? Math.min(asked, size - offset) : asked;
      const first = PAGE - offset % PAGE;
      const pages = Math.max(0, Math.floor((count / 2 - first) / PAGE));
      return first < count ? first + pages * PAGE : undefined;
    });
  }

  /** Does the call make data durable? A write does if its file was opened with `O_SYNC` or `O_DSYNC`. */
  get isSync(): boolean {
    if (this.kind.name !== "write") return this.kind.name === "sync";
    return unlessThrows(() => (this.#openFile().flags & O_DSYNC) !== 0) ?? false;
  }

  #openFile(): { readonly position: number; readonly flags: number } {
    const info = readFileSync(`/proc/${this.#thread}/fdinfo/${this.#descriptor}`, "utf8");
    const [, position, flags] = /pos:\s*(\d+)\s*flags:\s*(\d+)/.exec(info)!;
    return { position: Number(position), flags: Number.parseInt(flags!, 8) };
  }

  #position(size: number): number {
    const { position, flags } = this.#openFile();
    return this.kind.name === "write" && (flags & O_APPEND) !== 0 ? size : position;
  }

  /** Lets the kernel carry the call out. */
  pass(): void {
    this.#call.pass();
  }

  /** Returns an error. The call has no effect. */
  fail(errno: number): void {
    this.#call.fail(errno);
  }

  /** Transfers only the first bytes of a read or a write. If it cannot, returns false without an answer. */
  cutShort(): boolean {
    const bytes = new Uint8Array(this.shortCount() ?? 0);
    if (bytes.length === 0) return false;
    const buffer = this.#args[1]!;
    if (this.kind.name === "write") this.#call.read(buffer, bytes);
    const count = this.#call.makeOn(this.#descriptor, bytes, bytes.length, this.#args[3]!);
    if (count <= 0) return false;
    if (this.kind.name === "read") this.#call.write(buffer, bytes);
    this.#call.succeed(count);
    return true;
  }

  /** Answers a `statfs` as the file system of a folder would, but without a free block. */
  reportNoSpace(folder: string): void {
    const result = new BigUint64Array(STATFS.words);
    this.#call.libc.syscall(OWN.statfs, new TextEncoder().encode(`${folder}\0`), result);
    result.fill(0n, STATFS.free, STATFS.available + 1);
    this.#call.write(this.#args[1]!, result);
    this.#call.succeed();
  }
}
