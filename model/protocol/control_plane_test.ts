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

const placed = { type: "placed", disks: Object.fromEntries(members.map((one) => [one, "d1"])) };

/** A round of probes that some members miss, and the start of the next round. */
function missedBy(...silent: string[]) {
  const answering = members.filter((one) => !silent.includes(one));
  return [placed, { type: "raised" }, ...answering.map(heartbeat), probe];
}

describe("the control plane suspects a segment that misses a probe, and replaces it after a timeout", () => {
  it("the control plane probes no segment before the volume exists", () => {
    assertEquals(mail(machine, [placed], probe), []);
    assertEquals(mail(machine, [placed], { type: "raised" }).length, members.length + 1);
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

  it("the control plane probes all members again while an AZ has no spares for its lost members", () => {
    const probes = mail(machine, [...missedBy("a1", "a2"), timeout], timeout);
    assertEquals(probes, [...members.map((one) => `probe to ${one}`), "tellStatus to p1"]);
  });

  it("the control plane drops a change that has lost its newcomer, though it gets no spares", () => {
    const memberships = [members, members.with(-1, "c3")].map((each) => segmentSet(each));
    const configuration = { memberships, writes: "every" };
    const status = { epoch: 2, configuration, proposal: null, entered: {}, former: {} };
    const events = [
      ...missedBy("a1", "a2"),
      { type: "status", status },
      { type: "exit", from: "c3" },
    ];
    assertEquals(answers(machine, [...events, timeout], timeout), [
      { type: "propose", seenEpoch: 2, to: memberships.slice(0, 1) },
    ]);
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

  it("the control plane begins a repair again that has lost a newcomer, though a write quorum is left", () => {
    const memberships = [members, members.with(-1, "c3")].map((each) => segmentSet(each));
    const configuration = { memberships, writes: "every", isUnderRepair: true };
    const status = {
      type: "status",
      status: { epoch: 2, configuration, proposal: null, entered: {}, former: {} },
    };
    const stateAfter = (...events: { type: string; from: string }[]) =>
      play(machine, ...missedBy("a1", "c2"), status, ...events, timeout).value;
    assertEquals(stateAfter(), "watching");
    assertEquals(stateAfter({ type: "exit", from: "c3" }), "replacing");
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

describe("the control plane chooses the members to replace", () => {
  const diskLost = (from: string) => ({ type: "diskLost", from });
  const drain = { type: "drain", segments: ["a1", "b1"] };

  /** The members whose replacement the control plane asks for at an event. */
  function replacedAt(events: readonly { type: string }[], event: { type: string }) {
    const sent = answers(machine, events, event) as { spares?: { replaces: string }[] }[];
    return sent.flatMap(({ spares = [] }) => spares.map(({ replaces }) => replaces));
  }

  it("the control plane names a segment's first disk in its probes, whatever the host says later", () => {
    const moved = { type: "placed", disks: { a1: "d2" } };
    const [first] = answers(machine, [placed, moved], { type: "raised" }) as [{ disk: string }];
    assertEquals(first.disk, "d1");
  });

  it("the members that have lost their disks are replaced together, without a timeout", () => {
    const events = [...missedBy(), diskLost("a1"), diskLost("b2")];
    assertEquals(replacedAt(events, { type: "resend" }), ["a1", "b2"]);
  });

  it("a repeated report of a lost disk does not keep a silent member from being declared lost", () => {
    const declined = [...missedBy(), diskLost("a1"), { type: "resend" }, timeout];
    const round = [...["a2", "b1", "b2", "c1"].map(heartbeat), probe, diskLost("a1")];
    assertEquals(replacedAt([...declined, ...round], timeout), ["a1", "c2"]);
  });

  it("a lost member without a spare does not keep a drained member waiting", () => {
    const events = [...missedBy(), diskLost("c1"), drain, { type: "resend" }];
    assertEquals(replacedAt(events, timeout), ["a1"]);
  });

  it("drained members go one at a time, and one without a spare does not keep the next waiting", () => {
    const healthy = [...missedBy(), ...members.map(heartbeat), drain];
    assertEquals(replacedAt(healthy, probe), ["a1"]);
    assertEquals(replacedAt([...healthy, probe, ...members.map(heartbeat), timeout], probe), [
      "b1",
    ]);
  });
});

describe("the control plane tells a watchdog whether the group has a write quorum", () => {
  const checkGroup = { type: "checkGroup", from: "watchdog2" };
  const pong = (from: string) => ({ type: "pong", from });
  const threeAnswer = [...missedBy(), checkGroup, ...["a1", "a2", "b1"].map(pong)];

  it("the control plane pings every member, though all have answered its last probes", () => {
    assertEquals(mail(machine, missedBy(), checkGroup), [`ping to ${members.join(" ")}`]);
  });

  it("the control plane says once that the group is up, when a write quorum has answered", () => {
    assertEquals(mail(machine, threeAnswer.slice(0, -1), pong("b1")), []);
    assertEquals(mail(machine, threeAnswer, pong("b2")), ["groupIsUp to watchdog2"]);
    assertEquals(mail(machine, [...threeAnswer, pong("b2")], pong("c1")), []);
  });

  it("the control plane counts no answer from before the last question", () => {
    assertEquals(mail(machine, [...threeAnswer, checkGroup], pong("b2")), []);
  });
});
