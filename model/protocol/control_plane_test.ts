import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { answers, mail, play } from "../search/testing/machines.ts";
import { EIGHT_SEGMENTS } from "../search/testing/small_volumes.ts";
import { segmentSet } from "./configuration.ts";
import { controlPlane } from "./control_plane.ts";

const members = ["a1", "a2", "b1", "b2", "c1", "c2"];
const machine = controlPlane({ pg: "p1", members, placement: EIGHT_SEGMENTS });
const probe = { type: "probe" };
const timeout = { type: "timeout" };
const heartbeat = (from: string) => ({ type: "heartbeat", from });

/** A round of probes that some members miss, and the start of the next round. */
function missedBy(...silent: string[]) {
  const answering = members.filter((one) => !silent.includes(one));
  return [{ type: "raised" }, ...answering.map(heartbeat), probe];
}

describe("the control plane suspects a segment that misses a probe, and replaces it after a timeout", () => {
  it("the control plane probes no segment before the volume exists", () => {
    assertEquals(mail(machine, [], probe), []);
    assertEquals(mail(machine, [], { type: "raised" }).length, members.length + 1);
  });

  it("the control plane probes a suspected segment again, and trusts it after a late heartbeat", () => {
    assertEquals(play(machine, ...missedBy()).value, "watching");
    assertEquals(mail(machine, missedBy("c2"), probe), ["probe to c2", "tellStatus to p1"]);
    assertEquals(play(machine, ...missedBy("c2"), heartbeat("c2"), timeout).context.lost, {});
  });

  it("the control plane proposes a spare beside a segment that was silent for a whole timeout", () => {
    const [asked] = answers(machine, missedBy("c2"), timeout) as [Record<string, unknown>];
    assertEquals(asked["spares"], [{ az: "C", kind: "full", replaces: "c2" }]);
    const spares = { type: "spares", newcomers: ["c3"], request: asked["request"] };
    const to = [members, members.with(-1, "c3")].map((each) => segmentSet(each));
    assertEquals(answers(machine, [...missedBy("c2"), timeout], spares), [
      { type: "propose", seenEpoch: 1, to, isRepair: false },
    ]);
  });

  it("the control plane repairs a group with the spares that there are, while an AZ has none", () => {
    const events = [...missedBy("a1", "a2", "c2"), timeout];
    const [asked] = answers(machine, events.slice(0, -1), timeout) as [Record<string, unknown>];
    const spares = { type: "spares", newcomers: [null, null, "c3"], request: asked["request"] };
    const to = [members, members.with(-1, "c3")].map((each) => segmentSet(each));
    assertEquals(answers(machine, events, spares), [{
      type: "propose",
      seenEpoch: 1,
      to,
      isRepair: true,
    }]);
  });

  it("the control plane lets a repair that restores the write quorum finish, though members are lost", () => {
    const memberships = [members, members.with(-1, "c3")].map((each) => segmentSet(each));
    const configuration = { memberships, writes: "every", isUnderRepair: true };
    const status = {
      type: "status",
      status: { epoch: 2, configuration, proposal: null, entered: {}, former: {} },
    };
    assertEquals(play(machine, ...missedBy("a1", "a2", "c2"), status, timeout).value, "watching");
  });

  it("a repair asks for the nodes of the newcomers that it drops", () => {
    const memberships = [members, members.with(-1, "c3")].map((each) => segmentSet(each));
    const configuration = { memberships, writes: "every" };
    const status = {
      type: "status",
      status: { epoch: 2, configuration, proposal: null, entered: {}, former: {} },
    };
    const [asked] = answers(machine, [...missedBy("a1", "a2", "c2"), status], timeout) as [
      Record<string, unknown>,
    ];
    assertEquals(asked["kept"], segmentSet(members));
  });

  it("the control plane replaces no segment while it hears less than a read quorum", () => {
    const stateAfter = (...silent: string[]) =>
      play(machine, ...missedBy(...silent), timeout).value;
    assertEquals(stateAfter("a1", "a2", "b1"), "replacing");
    assertEquals(stateAfter("a1", "a2", "b1", "b2"), "watching");
  });
});
