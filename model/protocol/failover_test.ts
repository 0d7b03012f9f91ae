import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { answers, mail, play } from "../search/testing/machines.ts";
import { failover } from "./failover.ts";
import { type ClusterConfig, readerWithManagedCache } from "./failover_candidates.ts";
import type { FailoverEvent } from "./messages.ts";

const shape = (tier: number, size: number) => ({ az: "A", tier, size });

/** A failover machine with writer `w` and the given readers. */
function clusterOf(readers: ClusterConfig["instances"]) {
  return failover({ instances: { w: shape(1, 2), ...readers }, writer: "w" });
}

/** The failover candidates after these events and the loss of the writer. */
function inLine(
  readers: ClusterConfig["instances"],
  ...before: readonly FailoverEvent[]
): string[] {
  const machine = clusterOf(readers);
  const gone = play(machine, { type: "create" }, ...before, { type: "lose", instance: "w" });
  return Object.keys(readers).filter((instance) => gone.can({ type: "choose", instance }));
}

describe("failover promotes a reachable replica by priority and then size, or else recreates the writer", () => {
  it("failover promotes the replica with the best priority (lowest tier number), whatever its size", () => {
    assertEquals(inLine({ r1: shape(2, 64), r2: shape(1, 2), r3: shape(15, 2) }), ["r2"]);
  });

  it("among replicas of equal priority, failover may promote any of the largest", () => {
    assertEquals(inLine({ r1: shape(1, 2), r2: shape(1, 4), r3: shape(2, 64) }), ["r2"]);
    assertEquals(inLine({ r1: shape(1, 4), r2: shape(1, 4), r3: shape(1, 2) }), ["r1", "r2"]);
  });

  it("failover uses the replicas' current priorities, not those they were created with", () => {
    const readers = { r1: shape(1, 2), r2: shape(2, 2) };
    assertEquals(inLine(readers, { type: "retier", instance: "r2", tier: 0 }), ["r2"]);
  });

  it("failover does not promote an unreachable reader", () => {
    const readers = { r1: shape(0, 2), r2: shape(1, 2) };
    const lost: FailoverEvent = { type: "lose", instance: "r1" };
    assertEquals(inLine(readers, lost), ["r2"]);
    assertEquals(inLine(readers, lost, { type: "attach", instance: "r1" }), ["r1"]);
  });

  it("failover recreates the writer instance only if there is no reader", () => {
    const recreate: FailoverEvent = { type: "recreate", instance: "w" };
    const alone = play(clusterOf({}), { type: "create" }, { type: "lose", instance: "w" });
    assertEquals(alone.can(recreate), true);
    const readers = clusterOf({ r1: shape(0, 2) });
    const other = play(readers, { type: "create" }, { type: "lose", instance: "w" });
    assertEquals(other.can(recreate), false);
  });

  it("failover tries a second replica only after it abandons the promotion of the first", () => {
    const lost = [{ type: "create" }, { type: "lose", instance: "w" }] as const;
    const machine = clusterOf({ r1: shape(1, 2), r2: shape(1, 2) });
    const chosen = play(machine, ...lost, { type: "choose", instance: "r1" });
    assertEquals(chosen.can({ type: "choose", instance: "r2" }), false);
    const failed = play(machine, ...lost, { type: "choose", instance: "r1" }, { type: "abandon" });
    assertEquals(failed.can({ type: "choose", instance: "r1" }), false);
    assertEquals(failed.can({ type: "choose", instance: "r2" }), true);
  });
});

describe("a cluster mirrors the writer's cache to at most one replica, chosen by failover priority", () => {
  const follows = (instances: ClusterConfig["instances"], ...events: readonly FailoverEvent[]) => {
    const config = { instances, writer: "w" };
    return readerWithManagedCache(
      play(failover(config), { type: "create" }, ...events).context,
      config,
    );
  };
  const first = shape(0, 2);
  const second = shape(1, 2);

  it("the writer's cache is mirrored only to a sole replica of the same size and the same top priority", () => {
    assertEquals(follows({ w: first, r1: first, r2: second }), "r1");
    assertEquals(follows({ w: first, r1: first, r2: first }), undefined);
    assertEquals(follows({ w: second, r1: first }), undefined);
    assertEquals(follows({ w: first, r1: shape(0, 4) }), undefined);
    assertEquals(follows({ w: first, r1: second }), undefined);
  });

  it("the replica that mirrors the writer's cache is chosen anew when priorities change or one is lost", () => {
    const two = { w: first, r1: first, r2: second };
    const retier = (instance: string, tier: number) =>
      ({ type: "retier", instance, tier }) as const;
    assertEquals(follows(two, retier("r1", 1)), undefined);
    assertEquals(follows(two, retier("r1", 1), retier("r2", 0)), "r2");
    assertEquals(follows(two, retier("r2", 0), { type: "lose", instance: "r1" }), "r2");
  });
});

describe("a cluster's writer and endpoints change only through a completed failover", () => {
  const machine = clusterOf({ r1: shape(0, 2), r2: shape(1, 2) });
  const failedOver = [
    { type: "create" },
    { type: "lose", instance: "w" },
    { type: "choose", instance: "r1" },
    { type: "promote", epoch: 2 },
  ] as const;

  it("changing a replica's failover priority does not cause a failover", () => {
    const changed = play(machine, { type: "create" }, { type: "retier", instance: "r1", tier: 9 });
    assertEquals([changed.value, changed.context.writer], ["available", "w"]);
  });

  it("a failover ends only when the chosen replica is promoted with a higher epoch", () => {
    const chosen = play(machine, ...failedOver.slice(0, 3));
    assertEquals([chosen.value, chosen.can({ type: "promote", epoch: 1 })], ["promoting", false]);
    const { value, context } = play(machine, ...failedOver);
    assertEquals([value, context.writer, context.epoch], ["available", "r1", 2]);
  });

  it("after a failover the endpoints follow the new roles, and reads go to the writer if no reader is left", () => {
    const endpoints = (...events: readonly FailoverEvent[]) => {
      const { context } = play(machine, ...failedOver, ...events);
      return [context.writerEndpoint, context.readerEndpoint];
    };
    const pointed = [{ type: "pointWriter" }, { type: "pointReader" }] as const;
    assertEquals(endpoints(), [["w"], ["r1", "r2"]]);
    assertEquals(endpoints(...pointed), [["r1"], ["r2"]]);
    assertEquals(endpoints({ type: "lose", instance: "r2" }, ...pointed), [["r1"], ["r1"]]);
    assertEquals(endpoints({ type: "attach", instance: "w" }, ...pointed), [["r1"], ["r2", "w"]]);
  });
});

describe("custom and instance endpoints keep pointing to the right instances across failovers", () => {
  const custom = {
    one: { type: "reader", members: ["r1"] },
    rest: { type: "reader", excluded: ["r1"] },
    any: { type: "any", members: ["w", "r2"] },
  } as const;
  const machine = failover({
    instances: { w: shape(1, 2), r1: shape(0, 2), r2: shape(1, 2) },
    writer: "w",
    custom,
  });
  const endpoints = (...events: readonly FailoverEvent[]) =>
    play(
      machine,
      { type: "create" },
      ...events,
      ...Object.keys(custom).map((endpoint) => ({ type: "pointCustom", endpoint }) as const),
    ).context.customEndpoints;
  const lose = (instance: string): FailoverEvent => ({ type: "lose", instance });
  const takeover: readonly FailoverEvent[] = [
    lose("w"),
    { type: "choose", instance: "r1" },
    { type: "promote", epoch: 2 },
  ];

  it("a custom endpoint points to the listed instances that are reachable and have the right role", () => {
    assertEquals(endpoints(), { one: ["r1"], rest: ["r2"], any: ["r2", "w"] });
    assertEquals(endpoints(lose("r2")), { one: ["r1"], rest: [], any: ["w"] });
  });

  it("after a failover, a custom endpoint keeps its list and follows the instances' new roles", () => {
    assertEquals(endpoints(...takeover), { one: [], rest: ["r2"], any: ["r2"] });
    const back = endpoints(...takeover, { type: "attach", instance: "w" });
    assertEquals(back, { one: [], rest: ["r2", "w"], any: ["r2", "w"] });
  });

  it("a custom endpoint is updated only when its targets have changed", () => {
    const created = play(machine, { type: "create" });
    assertEquals(created.can({ type: "pointCustom", endpoint: "one" }), false);
    const lost = play(machine, { type: "create" }, lose("r1"));
    assertEquals(lost.can({ type: "pointCustom", endpoint: "one" }), true);
    assertEquals(lost.can({ type: "pointCustom", endpoint: "rest" }), false);
  });

  it("each instance endpoint still points to its own instance after a failover", () => {
    const { instanceEndpoints } = play(machine, { type: "create" }, ...takeover).context;
    assertEquals(instanceEndpoints, { w: ["w"], r1: ["r1"], r2: ["r2"] });
  });
});

describe("a failover begins when the writer has been silent for two timeouts", () => {
  const machine = clusterOf({ r1: shape(0, 2), r2: shape(1, 2) });
  const timeout = { type: "timeout" } as const;
  const heartbeat = (epoch: number, isOpen = true) =>
    ({ type: "heartbeat", epoch, isOpen }) as const;
  const suspecting: FailoverEvent[] = [{ type: "create" }, timeout, timeout];
  const promoting: FailoverEvent[] = [...suspecting, timeout, { type: "choose", instance: "r1" }];
  const stateAfter = (...events: FailoverEvent[]) => play(machine, ...events).value;

  it("a writer is suspected after a whole timeout without a heartbeat, until its next heartbeat", () => {
    assertEquals(stateAfter({ type: "create" }, timeout, heartbeat(1), timeout), "available");
    assertEquals(stateAfter(...suspecting), "suspecting");
    assertEquals(stateAfter(...suspecting, heartbeat(1)), "available");
  });

  it("the heartbeat of a replaced writer does not end a suspicion", () => {
    assertEquals(
      stateAfter(...suspecting, { type: "raised", epoch: 2 }, heartbeat(1)),
      "suspecting",
    );
  });

  it("the choice of a reader asks the metadata service for a new epoch", () => {
    const choose = { type: "choose", instance: "r1" };
    assertEquals(mail(machine, [...suspecting, timeout], choose), ["raiseEpoch to volume"]);
  });

  it("a failover gives up a silent reader, and waits for a reader that still recovers", () => {
    const targetsAfter = (...events: FailoverEvent[]) =>
      play(machine, ...promoting, timeout, ...events, timeout).context.targets;
    const raised = { type: "raised", epoch: 2 } as const;
    assertEquals(targetsAfter(raised), []);
    assertEquals(targetsAfter(raised, heartbeat(1)), []);
    assertEquals(targetsAfter(heartbeat(2, false)), ["r1"]);
  });

  it("each failover that has failed gives the next instance longer, up to eight more timeouts", () => {
    const readers = ["r1", "r2", "r3", "r4", "r5"];
    const large = clusterOf(Object.fromEntries(readers.map((name) => [name, shape(0, 2)])));
    const events = [...suspecting, timeout];
    const waits = readers.map((instance, nth) => {
      events.push({ type: "choose", instance }, { type: "raised", epoch: nth + 2 });
      const chosen = events.length;
      while (play(large, ...events).context.targets.length > 0) events.push(timeout);
      return events.length - chosen;
    });
    assertEquals(waits, [2, 3, 5, 9, 9]);
  });

  it("the late opening of an instance that a failover has given up promotes no other instance", () => {
    const second = { type: "choose", instance: "r2" } as const;
    const again = play(
      machine,
      ...promoting,
      { type: "raised", epoch: 2 },
      timeout,
      timeout,
      second,
    );
    assertEquals([2, 3].filter((epoch) => again.can({ type: "promote", epoch })), [3]);
  });

  it("the heartbeat of the new writer completes a failover whose last message was lost", () => {
    assertEquals(answers(machine, promoting, heartbeat(2)), [{ type: "promote", epoch: 2 }]);
    assertEquals(answers(machine, promoting, heartbeat(2, false)), []);
  });
});

describe("the failover machine knows the replicas that announce themselves", () => {
  const ready = (from: string, tier: number) => ({
    type: "ready",
    from,
    priority: { tier, size: 1 },
  });
  const announced = [{ type: "create" }, ready("r1", 1), ready("r2", 0)];
  const alive = { type: "heartbeat", epoch: 1, isOpen: true };
  const timeout = { type: "timeout" };

  function candidatesAfter(...events: { type: string }[]): string[] {
    const promoting = play(failover(), ...announced, ...events, { type: "failOver" });
    return ["r1", "r2"].filter((instance) => promoting.can({ type: "choose", instance }));
  }

  it("a failover asks for an epoch for the announced replica of the lowest tier", () => {
    assertEquals(candidatesAfter(), ["r2"]);
    const choose = { type: "choose", instance: "r2" };
    assertEquals(answers(failover(), [...announced, { type: "failOver" }], choose), [
      { type: "raiseEpoch", seenEpoch: 1, replica: "r2" },
    ]);
  });

  it("a replica that has stopped, or was silent for a whole timeout, is no candidate", () => {
    assertEquals(candidatesAfter({ type: "exit", from: "r2" } as { type: string }), ["r1"]);
    assertEquals(candidatesAfter(timeout, alive, ready("r1", 1), timeout), ["r1"]);
  });
});
