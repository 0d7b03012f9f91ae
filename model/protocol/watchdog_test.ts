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

const groupIsUp = (pg: string) => ({ type: "groupIsUp", pg });

describe("the watchdog reports an instance that reaches no write quorum of a group that is up", () => {
  it("the watchdog asks the control plane of the group that is out of reach", () => {
    const asked = mail(machine, round, { type: "probe" }).at(-1);
    assertEquals(asked, `checkGroup to ${controlPlaneAddress("2")}`);
  });

  it("the watchdog reports its epoch at the second timeout after the group was up", () => {
    const alone = [...round, groupIsUp("2")];
    assertEquals(answers(machine, alone, timeout), []);
    assertEquals(answers(machine, [...alone, timeout], timeout), [{ type: "cutOff", epoch: 2 }]);
  });

  it("the watchdog reports nothing while the group that is out of reach may be down", () => {
    assertEquals(answers(machine, [...round, timeout, timeout], timeout), []);
    assertEquals(answers(machine, [...round, groupIsUp("1"), timeout], timeout), []);
  });

  it("a late answer that completes the write quorum ends the round", () => {
    const events = [...round, groupIsUp("2"), timeout, ...pongs("c4")];
    assertEquals(play(machine, ...events).value, "connected");
  });
});
