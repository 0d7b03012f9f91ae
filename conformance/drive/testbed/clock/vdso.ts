/**
 * Adds an offset to the wall clock of a process, whatever its language. Programs read the clock through
 * the vDSO, a small library that the kernel maps into each process. A write to `/proc/PID/mem` gives the
 * process a private copy of that library, so no other process is affected. Source: `vdso(7)`.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { closeSync, openSync, readFileSync, readSync, writeSync } from "node:fs";
import { unlessThrows } from "../system.ts";

/** The x86-64 code that replaces each function. It finds the offset in `r8`. */
const REPLACEMENTS: Readonly<Record<string, readonly string[]>> = {
  __vdso_clock_gettime: [
    "b8e4000000 0f05", // clock_gettime(clock, time)
    "85ff 7405 83ff05 7503", // if clock is CLOCK_REALTIME or CLOCK_REALTIME_COARSE:
    "4c0106 c3", // time->tv_sec += offset
  ],
  __vdso_gettimeofday: [
    "b860000000 0f05", // gettimeofday(time, zone)
    "4885ff 7403 4c0107 c3", // if time: time->tv_sec += offset
  ],
  __vdso_time: [
    "b8c9000000 0f05 4c01c0", // result = time(place) + offset
    "4885ff 7403 488907 c3", // if place: *place = result
  ],
};

/** The room for each replacement at the unused end of the vDSO. The offset has the last slot. Unit: bytes. */
const SLOT = 64;

/** The opcodes of `mov r8, [rip + distance]` and of `jmp distance`. */
const LOAD_R8 = "4c8b05";
const JUMP = "e9";

/** The layout of ELF64, as far as symbols are concerned. Source: `elf(5)`. Unit: bytes. */
const HEADER = { sections: 0x28, sectionCount: 0x3c };
const SECTION = { type: 4, offset: 24, size: 32, link: 40, length: 64 };
const SYMBOL = { value: 8, length: 24 };
const SHT_DYNSYM = 11;

/** Calls `use` with the memory of a process, and the place of the vDSO in it. */
function withVdsoOf<Result>(
  pid: number | "self",
  use: (memory: number, start: number, length: number) => Result,
): Result {
  const maps = readFileSync(`/proc/${pid}/maps`, "utf8");
  const [, from = "", to = ""] = /^(\w+)-(\w+) .*\[vdso\]$/m.exec(maps) ?? [];
  if (from === "") throw new Error("the process has no vDSO");
  const start = Number.parseInt(from, 16);
  const memory = openSync(`/proc/${pid}/mem`, "r+");
  try {
    return use(memory, start, Number.parseInt(to, 16) - start);
  } finally {
    closeSync(memory);
  }
}

function bytesAt(memory: number, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  readSync(memory, bytes, 0, length, position);
  return bytes;
}

/** The place of each exported function in an image, and the end of the image's used part. */
function parseImage(image: Buffer): { functions: Map<string, number>; end: number } {
  const sectionAt = (index: number) => image.readUInt32LE(HEADER.sections) + index * SECTION.length;
  const count = image.readUInt16LE(HEADER.sectionCount);
  const table = Array.from({ length: count }, (_, i) => sectionAt(i))
    .find((section) => image.readUInt32LE(section + SECTION.type) === SHT_DYNSYM)!;
  const first = image.readUInt32LE(table + SECTION.offset);
  const end = first + image.readUInt32LE(table + SECTION.size);
  const names = image.readUInt32LE(
    sectionAt(image.readUInt32LE(table + SECTION.link)) + SECTION.offset,
  );
  const functions = new Map<string, number>();
  for (let symbol = first; symbol < end; symbol += SYMBOL.length) {
    const name = names + image.readUInt32LE(symbol);
    const text = image.toString("latin1", name, image.indexOf(0, name));
    functions.set(text, image.readUInt32LE(symbol + SYMBOL.value));
  }
  return { functions, end: sectionAt(count) };
}

/** An instruction at a place that refers to another place. */
function instructionAt(place: number, opcode: string, target: number): Buffer {
  const bytes = Buffer.from(`${opcode}00000000`, "hex");
  bytes.writeInt32LE(target - place - bytes.length, bytes.length - 4);
  return bytes;
}

/** The changes to this kernel's vDSO. A child of `fork` inherits them, and `exec` drops them. */
export class VdsoPatch {
  /** The bytes to write, by their places. Each jump comes after the code that it leads to. */
  readonly #writes: (readonly [place: number, bytes: Buffer])[] = [];
  readonly #placeOfOffset: number;

  /** @throws {Error} If the vDSO has no room, or the kernel forbids changes to it. */
  constructor() {
    const image = withVdsoOf("self", (memory, start, length) => {
      const bytes = bytesAt(memory, start, length);
      // This writes what is there already, to find out whether the kernel allows that.
      writeSync(memory, bytes, length - 1, 1, start + length - 1);
      return bytes;
    });
    const { functions, end } = parseImage(image);
    this.#placeOfOffset = image.length - SLOT;
    for (const [i, [name, lines]] of Object.entries(REPLACEMENTS).entries()) {
      const slot = this.#placeOfOffset - (i + 1) * SLOT;
      const entry = functions.get(name);
      if (slot < end || entry === undefined) throw new Error(`${name} cannot be replaced`);
      const code = Buffer.from(lines.join("").replaceAll(" ", ""), "hex");
      const load = instructionAt(slot, LOAD_R8, this.#placeOfOffset);
      this.#writes.push([slot, Buffer.concat([load, code])]);
      this.#writes.push([entry, instructionAt(entry, JUMP, slot)]);
    }
  }

  /** Patches a process that reads no clock meanwhile, unless it is patched. Unit: seconds. */
  install(pid: number, offset: number): void {
    unlessThrows(() =>
      withVdsoOf(pid, (memory, start) => {
        if (this.#isInstalled(memory, start)) return;
        this.#writeOffset(memory, start, offset);
        for (const [at, bytes] of this.#writes) {
          writeSync(memory, bytes, 0, bytes.length, start + at);
        }
      })
    );
  }

  /** Sets the offset of a patched process. Returns true if the process had another. Unit: seconds. */
  setOffset(pid: number, offset: number): boolean {
    const change = (memory: number, start: number) =>
      this.#isInstalled(memory, start) && this.#writeOffset(memory, start, offset);
    // The process may have ended meanwhile.
    return unlessThrows(() => withVdsoOf(pid, change)) ?? false;
  }

  #isInstalled(memory: number, start: number): boolean {
    const [place, bytes] = this.#writes.at(-1)!;
    return bytesAt(memory, start + place, bytes.length).equals(bytes);
  }

  #writeOffset(memory: number, start: number, offset: number): boolean {
    const word = Buffer.from(BigInt64Array.of(BigInt(offset)).buffer);
    const position = start + this.#placeOfOffset;
    if (bytesAt(memory, position, word.length).equals(word)) return false;
    writeSync(memory, word, 0, word.length, position);
    return true;
  }
}
