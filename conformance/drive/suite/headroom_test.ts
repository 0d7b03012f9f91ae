import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Headroom, type MachineUse } from "./headroom.ts";

/** How many periods pass until a run is admitted, if each has some idle share and free memory. */
async function periodsUntilRoom(periods: readonly (readonly [idle: number, freeMemory: number])[]) {
  let calls = 0;
  const measure = (): MachineUse => {
    const [idle, freeMemory] = periods[Math.floor(calls / 2)]!;
    const isEnd = calls % 2 === 1;
    calls++;
    return { idle: isEnd ? idle : 0, total: Number(isEnd), freeMemory };
  };
  await new Headroom(measure, 1).admit(() => calls === 2 * periods.length);
  return calls / 2;
}

describe("a further run waits for room on the machine", () => {
  it("a run is admitted after the first period with idle processors", async () => {
    assertEquals(await periodsUntilRoom([[0, 1], [0.1, 1], [0.5, 1], [0.5, 1]]), 3);
  });

  it("a run is not admitted while memory is short", async () => {
    assertEquals(await periodsUntilRoom([[1, 0.1], [1, 0.5], [1, 0.5]]), 2);
  });

  it("the wait on a busy machine ends with the suite", async () => {
    assertEquals(await periodsUntilRoom([[0, 1], [0, 1]]), 2);
  });
});
