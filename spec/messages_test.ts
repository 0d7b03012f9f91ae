import { assertEquals } from "@std/assert";
import type { AnyStateMachine } from "xstate";
import { type Move, randomWalk } from "../checker/mod.ts";
import { CLUSTER_TASKS } from "../model/mod.ts";
import { messagesOf } from "./observable_system.ts";
import { systemOfScope } from "./scopes.ts";

/**
 * What moves may give to a machine: what clients and operators ask, faults, and its own timers. Those
 * that only have it send something are named `tell…` or `askFor…`, and are not listed.
 */
const ENVIRONMENT: Readonly<Record<string, string>> = {
  volume: "create raiseEpoch",
  // `ack` and `gossip` wait in the state of the segment whose chart sent them: see `network.ts`.
  writer: "open allocate undo depose miss ack",
  segment: "persist sort coalesce stage damage scrub crash restart gossip",
  recovery: "compute open crash",
  membership: "suspect complete reverse giveUp takeBack discard",
  faults: "crash restart loseAz regainAz",
  reader: "open reopen close apply openView closeView ask look evict announce",
  replica: "open fetch evict openView read closeView report crash",
  cluster: "create lose attach retier choose recreate promote abandon " +
    "pointWriter pointReader pointCustom",
  lifecycle: "make settle fail protect snapshot delete loseKey stop start sevenDays " +
    `add remove attend write takeOver halt run ${CLUSTER_TASKS.join(" ")}`,
  instance: "settle",
  clock: "tick mark",
  database: "create write stop start snapshot",
  node: "stage collect",
  archive: "restoreTo restoreSnapshot",
  client: "begin write",
  history: "create read shrink pause",
  backtrack: "cutOff reopen breakOff startAgain",
  copy: "gossip leave return",
  cache: "fetch look",
  branch: "create allocate complete apply read clone rewind delete",
  pages: "free",
  geometry: "create",
  engine: "write read crash",
};

const SCOPES =
  "undo-alone failover-replica replica-commits reads scrub hydration repair pipeline " +
  "recovery-joint backup-retention clone-rewound backtrack-replica backtrack-absent " +
  "backtrack-window life-stops life-deletion life-instances growth";

Deno.test("every other event is sent by a chart, and what a chart sends has a receiver", () => {
  const [messages, given, routed] = [new Set<string>(), new Set<string>(), new Set<string>()];
  const [sent, received] = [new Set<string>(), new Set<string>()];
  const choices = Array.from({ length: 80 }, (_, nth) => nth ** 3 % 101);
  for (const system of SCOPES.split(" ").map((scope) => systemOfScope(scope))) {
    for (const { id, events } of Object.values(system.actors) as AnyStateMachine[]) {
      const isMessage = (type: string) =>
        !/^(tell|askFor)[A-Z]/.test(type) && !ENVIRONMENT[id]?.split(" ").includes(type);
      for (const type of events.filter(isMessage)) messages.add(`${id}.${type}`);
    }
    // Plans of moves that a walk tries and does not take count, too.
    const moves = system.moves.map(({ name, plan }): Move => ({
      name,
      plan: (state) =>
        plan(state)?.map((delivery) => {
          given.add(`${system.actors[delivery.to]!.id}.${delivery.event.type}`);
          for (const [type, receivers] of Object.entries(delivery.routes ?? {})) {
            received.add(type);
            for (const to of [receivers].flat()) routed.add(`${system.actors[to]!.id}.${type}`);
          }
          return delivery;
        }),
    }));
    // A walk ends early where all is deleted: then another begins.
    for (let steps = 0; steps < choices.length;) {
      for (const step of randomWalk({ ...system, moves }, choices.slice(steps))) {
        for (const { type } of messagesOf(step)) sent.add(type);
        steps++;
      }
    }
  }
  assertEquals([...messages.intersection(given)], [], "made up by a move");
  assertEquals([...messages.difference(routed)], [], "sent by nobody");
  assertEquals([...sent.difference(received)], [], "received by nobody");
});
