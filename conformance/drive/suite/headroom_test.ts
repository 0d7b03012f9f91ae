import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Headroom } from "./headroom.ts";

/** How many periods pass until a run is admitted, if each has some idle share and free memory. */
async function periodsUntilRoom(periods: readonly (readonly [idle: number, freeMemory: number])[]) {
  let measured = 0;
  const measure = () => {
    const [processor, memory] = periods[measured]!;
    measured++;
    return Promise.resolve({ processor, memory });
  };
  await new Headroom(measure).admit(() => measured === periods.length);
  return measured;
}

describe("a further run waits for room on the machine", () => {
  it("a run is admitted after the first period with idle processors", async () => {
    assertEquals(await periodsUntilRoom([[0, 1], [0.1, 1], [0.5, 1], [0.5, 1]]), 3);
  });

  it("a run is not admitted while memory is short", async () => {
    assertEquals(await periodsUntilRoom([[1, 0.1], [1, 0.6], [1, 0.6]]), 2);
  });

  it("the wait on a busy machine ends with the suite", async () => {
    assertEquals(await periodsUntilRoom([[0, 1], [0, 1]]), 2);
  });
});
