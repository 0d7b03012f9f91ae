/**
 * The few functions of the C library that the interceptor needs: by Deno's own FFI, which loads at once, or on
 * Node.js by Koffi.
 *
 * @module
 */

/** An argument of a system call. A buffer is passed by its address. */
export type SyscallArgument = number | bigint | ArrayBufferView;

/** Functions whose arguments and results are all machine words. */
interface Binding {
  syscall(...words: bigint[]): number | bigint;
  /** `poll`, on another thread. */
  poll(entries: bigint, count: bigint, ms: bigint): Promise<unknown>;
  signal(number: bigint, handler: bigint): unknown;
  execvp(program: bigint, words: bigint): unknown;
  addressOf(bytes: ArrayBufferView): bigint;
}

export const POLLIN = 1;

/** The limit on one `poll`, because Node.js does not exit while one of its threads waits. */
export const LONGEST_WAIT_MS = 100;

const LIBRARY = "libc.so.6";

/** A system call has a number and up to six arguments. */
const WORDS_OF_A_CALL = 7;

function bindOnDeno(): Binding {
  const taking = (count: number) =>
    ({ parameters: Array<"i64">(count).fill("i64"), result: "i64" }) as const;
  const { symbols } = Deno.dlopen(LIBRARY, {
    syscall: taking(WORDS_OF_A_CALL),
    poll: { ...taking(3), nonblocking: true },
    signal: taking(2),
    execvp: taking(2),
  });
  const addressOf = (bytes: ArrayBufferView) =>
    Deno.UnsafePointer.value(Deno.UnsafePointer.of(bytes as Uint8Array<ArrayBuffer>));
  return { ...symbols, addressOf };
}

async function bindOnNode(): Promise<Binding> {
  const [{ default: koffi }, { promisify }] = [await import("koffi"), await import("node:util")];
  const library = koffi.load(LIBRARY);
  const bind = (name: string, count: number) =>
    library.func(name, "int64", Array(count).fill("int64"));
  return {
    syscall: bind("syscall", WORDS_OF_A_CALL),
    poll: promisify(bind("poll", 3).async) as Binding["poll"],
    signal: bind("signal", 2),
    execvp: bind("execvp", 2),
    addressOf: koffi.address,
  };
}

/** The C library of this process. */
export class Libc {
  readonly #binding: Binding;

  /** @param architecture The column of this machine in the tables of system calls. */
  private constructor(binding: Binding, readonly architecture: Architecture) {
    this.#binding = binding;
  }

  /** @throws {Error} Unless this is Linux with glibc, on x86-64 or arm64. */
  static async load(): Promise<Libc> {
    const isDeno = "Deno" in globalThis;
    const name = isDeno ? Deno.build.arch : (await import("node:os")).machine();
    if (name !== "x86_64" && name !== "aarch64") throw new Error(`this machine is ${name}`);
    return new Libc(isDeno ? bindOnDeno() : await bindOnNode(), name);
  }

  addressOf(bytes: ArrayBufferView): bigint {
    return this.#binding.addressOf(bytes);
  }

  /** Makes a system call. Returns its result, or -1 for any error. */
  syscall(numbers: CallNumbers, ...args: readonly SyscallArgument[]): number {
    const words = Array<bigint>(WORDS_OF_A_CALL).fill(0n);
    for (const [i, word] of [numbers[this.architecture]!, ...args].entries()) {
      words[i] = typeof word === "object" ? this.addressOf(word) : BigInt(word);
    }
    return Number(this.#binding.syscall(...words));
  }

  /** Waits for one `struct pollfd`, and lets the event loop run meanwhile. */
  async poll(entry: ArrayBufferView, ms: number): Promise<void> {
    await this.#binding.poll(this.addressOf(entry), 1n, BigInt(ms));
  }

  /** Gives a signal its default action again. */
  resetSignal(number: number): void {
    this.#binding.signal(BigInt(number), 0n);
  }

  /** Replaces this process by a program from the path. Returns only if that fails. */
  exec(command: readonly string[]): void {
    const words = command.map((word) => new TextEncoder().encode(`${word}\0`));
    const list = new BigUint64Array([...words.map((word) => this.addressOf(word)), 0n]);
    this.#binding.execvp(this.addressOf(words[0]!), this.addressOf(list));
  }
}

/** The processors on which the interceptor works. */
export type Architecture = "x86_64" | "aarch64";

/** The number of a system call on each architecture that has the call. */
export type CallNumbers = Readonly<Partial<Record<Architecture, number>>>;
