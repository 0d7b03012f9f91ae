import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { answers, mail, play } from "../search/testing/machines.ts";
import { configOf, EIGHT_SEGMENTS } from "../search/testing/small_volumes.ts";
import { controlPlaneAddress } from "./messages.ts";
import { watchdog } from "./watchdog.ts";

const machine = watchdog({ ...configOf([]), placement: EIGHT_SEGMENTS });
const timeout = { type: "timeout" };
const pongs = (segments: string) => segments.split(" ").map((from) => ({ type: "pong", from }));

/** A round in which a write quorum of group 1 answers, and three segments of group 2. */
const round = [{ type: "start", epoch: 2 }, timeout, ...pongs("a1 a2 b1 b2 a3 a4 b3")];

describe("the watchdog reports an instance that reaches no write quorum of a group", () => {
  it("the watchdog reports nothing at the first timeout of a round", () => {
    assertEquals(mail(machine, round, timeout), []);
  });

  it("the watchdog reports its epoch to the control plane of the group that is out of reach", () => {
    const overdue = [...round, timeout];
    assertEquals(answers(machine, overdue, timeout), [{ type: "cutOff", epoch: 2 }]);
    assertEquals(mail(machine, overdue, timeout), [`cutOff to ${controlPlaneAddress("2")}`]);
  });

  it("a late answer that completes the write quorum ends the round", () => {
    assertEquals(play(machine, ...round, timeout, ...pongs("c4")).value, "connected");
  });
});
