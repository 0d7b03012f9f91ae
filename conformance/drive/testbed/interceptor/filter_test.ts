import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { programFor } from "./filter.ts";

const [ALLOW, NOTIFY, ENOSYS] = [0x7fff0000, 0x7fc00000, 0x50026];

/** Runs a filter as the kernel does, on the first two words of a `struct seccomp_data`. */
function verdictOf(program: readonly bigint[], data: readonly number[]): number {
  let loaded = 0;
  for (let next = 0;; next++) {
    const [code = 0, , ifTrue, ifFalse] = new Uint8Array(BigUint64Array.of(program[next]!).buffer);
    const operand = Number(program[next]! >> 32n);
    if (code === 0x06) return operand;
    if (code === 0x20) loaded = data[operand / 4]!;
    else next += loaded === operand ? ifTrue! : ifFalse!;
  }
}

for (
  const [architecture, audit, openat, futex, ioSetup] of [
    ["x86_64", 0xc000003e, 257, 202, 206],
    ["aarch64", 0xc00000b7, 56, 98, 0],
  ] as const
) {
  it(`the filter for ${architecture} stops calls on files, refuses io_uring, and lets all else pass`, () => {
    const calls = [[openat, audit], [425, audit], [futex, audit], [openat, 0x40000003]];
    const verdicts = calls.map((data) =>
      verdictOf(programFor(architecture, { files: true }), data)
    );
    assertEquals(verdicts, [NOTIFY, ENOSYS, ALLOW, ALLOW]);
  });

  it(`the filter for ${architecture} refuses AIO unless it is allowed, and io_uring even then`, () => {
    const verdicts = [false, true].map((allowsAio) =>
      [ioSetup, 425].map((call) =>
        verdictOf(programFor(architecture, { files: true, allowsAio }), [call, audit])
      )
    );
    assertEquals(verdicts, [[ENOSYS, ENOSYS], [ALLOW, ENOSYS]]);
  });
}
