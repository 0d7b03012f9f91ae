import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Traffic } from "./traffic.ts";

const addressOf = (node: number) => `10.0.0.${node}`;

/** A TCP segment between two nodes. With one byte, it is a message, and with none an acknowledgement. */
function segment(from: number, to: number, sequence: number, bytes = 1): Uint8Array {
  const frame = new Uint8Array(54 + bytes);
  const view = new DataView(frame.buffer);
  view.setUint16(12, 0x0800);
  frame.set([0x45, 0, 0, 40 + bytes, 0, 0, 0, 0, 0, 6, 0, 0, 10, 0, 0, from, 10, 0, 0, to], 14);
  view.setUint32(38, sequence);
  frame.set([0x50, bytes > 0 ? 0x18 : 0x10], 46);
  return frame;
}

const sequencesOf = (frames: readonly Uint8Array[]) =>
  frames.map((frame) => new DataView(frame.buffer).getUint32(38));

/** Sends a message each millisecond for ten seconds. Returns the sequence numbers and delays, as they arrive. */
function arrivalsWith(seed: number): [sequence: number, delay: number][] {
  const traffic = new Traffic(0);
  traffic.delay(addressOf(1), { seed, ms: 500 });
  return Array.from({ length: 11_000 }).flatMap((_, now) => {
    if (now < 10_000) traffic.add(segment(1, 2, now), now);
    return sequencesOf(traffic.takeDue(now)).map((sent): [number, number] => [sent, now - sent]);
  });
}

describe("the relay delays and holds the traffic between nodes", () => {
  it("a held node's packets wait in both directions, and arrive in order after the hold", () => {
    const traffic = new Traffic(0);
    traffic.hold(addressOf(1));
    const frames = [segment(1, 2, 1), segment(1, 2, 2), segment(3, 1, 3), segment(2, 3, 4)];
    for (const frame of frames) traffic.add(frame, 0);
    assertEquals(sequencesOf(traffic.takeDue(1000)), [4]);
    traffic.heal(addressOf(1));
    assertEquals(sequencesOf(traffic.takeDue(1000)), [1, 2, 3]);
  });

  it("delays follow from the seed, keep the order of a flow, and leave a busy flow time to work", () => {
    const arrivals = arrivalsWith(1);
    assertEquals(arrivals, arrivalsWith(1));
    assertNotEquals(arrivals, arrivalsWith(2));
    assertEquals(arrivals.map(([sequence]) => sequence), [...Array(10_000).keys()]);
    const longest = Math.max(...arrivals.map(([, delay]) => delay));
    assert(longest > 250 && longest <= 501, `${longest}`);
    assert(arrivals.filter(([, delay]) => delay === 0).length > 1000);
  });
});

describe("the relay stops a message of an exchange on a link that was silent", () => {
  it("acknowledgements, retransmissions and a busy link do not count as an exchange", async () => {
    const traffic = new Traffic(0);
    const pass = (frame: Uint8Array, now: number) => {
      traffic.add(frame, now);
      return traffic.takeDue(now).length === 1;
    };
    const ends = traffic.intercept({ number: 3, silence: 100 });
    for (let now = 0; now <= 200; now += 40) assert(pass(segment(1, 2, now), now));
    const exchange = [segment(3, 2, 1), segment(2, 3, 1, 0), segment(3, 2, 1), segment(2, 3, 1)];
    assert(exchange.every((frame) => pass(frame, 210)));
    assert(!pass(segment(3, 2, 2), 220));
    assertEquals(await ends, { caller: addressOf(3), callee: addressOf(2) });
    assertEquals([pass(segment(3, 1, 1), 230), pass(segment(1, 2, 230), 230)], [false, true]);
    traffic.release();
    assertEquals(traffic.takeDue(240).length, 2);
  });

  it("a trap that is released before its message has not come", async () => {
    const traffic = new Traffic(0);
    const ends = traffic.intercept({ number: 1, silence: 100 });
    traffic.release();
    assertEquals(await ends, undefined);
  });
});
