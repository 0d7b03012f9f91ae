/**
 * The faults and operations that the user can apply to the simulated cluster.
 *
 * @module
 */
import type { VolumeContext } from "../../../model/mod.ts";
import type { SimulatedCluster, SimulatedVolume } from "../../../model/simulation/mod.ts";
import type { Choice } from "../frame.ts";
import type { Stage } from "../stage.ts";
import { nodeOf } from "./actor_stage.ts";

/** The maximum number of volumes that fit on the stage. */
const MAX_VOLUMES = 2;
/** The maximum number of instances per volume that fit on the stage. */
const MAX_INSTANCES = 3;

/** The number of commits that a backtrack undoes, if the window has that many. */
const UNDONE = 2;

function faultsIn({ down }: SimulatedCluster, { disks }: Stage): Choice[] {
  const intact = disks.filter(({ state }) => state !== "destroyed");
  const onNodes = intact.flatMap(({ id, zone }): Choice[] => {
    const fault = (verb: string, what: string): Choice => ({
      move: `${verb} ${id}`,
      who: id,
      what,
      on: id,
      isFault: verb !== "restart",
      events: [[id, verb]],
    });
    const power = down.has(id) ? fault("restart", "restarts") : fault("crash", "crashes");
    return [...down.has(zone) ? [] : [power], fault("destroy", "loses its disk")];
  });
  const onZones = ["A", "B", "C"].map((zone): Choice => ({
    who: `AZ ${zone}`,
    on: zone,
    isFault: !down.has(zone),
    events: [],
    ...down.has(zone)
      ? { move: `restart ${zone}`, what: "comes back" }
      : { move: `crash ${zone}`, what: "is cut off" },
  }));
  return [...onNodes, ...onZones];
}

/** Returns the writer of the latest epoch, if that writer has opened the volume. */
function currentWriterOf(volume: SimulatedVolume): string | undefined {
  return volume.writers.find((one) => one === `w${volume.context<VolumeContext>("volume").epoch}`);
}

function operationsOn(volume: SimulatedVolume, { volumes }: SimulatedCluster): Choice[] {
  const { name, instances, marks, origin } = volume;
  const writer = currentWriterOf(volume);
  const target = marks.at(-1 - UNDONE) ?? marks[0];
  const undone = volume.undoneMarks.at(-1);
  const who = volumes.size > 1 ? `operator of ${name}` : "operator";
  const hasRoom = instances.length < MAX_INSTANCES && !origin?.waiting.size;
  const hasHeir = volumes.values().some((one) =>
    one !== volume && currentWriterOf(one) && !one.origin?.waiting.size
  );
  const offers: [what: string, move: string | false | undefined, event?: string][] = [
    ["Fail over", hasRoom && `fail-over ${name}`, "raiseEpoch"],
    ["Backtrack", hasRoom && target !== undefined && `backtrack ${name} ${target}`, "backtrack"],
    ["Go forward", hasRoom && undone !== undefined && `forward ${name} ${undone}`, "backtrack"],
    ["Clone", volumes.size < MAX_VOLUMES && writer && `clone ${name} ${writer}`],
    ["Delete", hasHeir && `delete ${name}`],
  ];
  return offers.flatMap(([what, move, event]) =>
    move ? [{ move, who, what, on: name, events: event ? [["volume", event] as const] : [] }] : []
  );
}

function movesOfInstances(volume: SimulatedVolume): Choice[] {
  const { name } = volume;
  return volume.instances.flatMap((epoch): Choice[] => {
    const who = `w${epoch}`;
    const recovery = `recovery${epoch}`;
    const work: Choice = volume.is(who, "open")
      ? {
        move: `commit ${name} ${who} p1.0`,
        who,
        what: "gets a transaction",
        events: [[who, "allocate"]],
      }
      : { move: `recover ${name} ${recovery}`, who, what: "asks again", events: [] };
    const crash = { move: `kill ${name} ${who}`, who, what: "crashes", on: nodeOf(name, who) };
    return [work, { ...crash, isFault: true, events: [] }];
  });
}

function arrivalsIn({ name, inFlight }: SimulatedVolume, { waiting }: Stage): Choice[] {
  return [...new Map(inFlight.map((one) => [one.name, one])).values()].map(
    ({ from, to, event, name: message }) => {
      const move = `deliver ${name} ${message}`;
      const { label } = waiting.find((one) => one.move === move)!;
      const who = to.replace("recovery", "w");
      const what = `gets “${label}” from ${from.replace("recovery", "w")}`;
      return { move, who, what, events: [[to, event.type]] };
    },
  );
}

/** The name of an actor, with that of its volume where there are several. */
export function actorName({ volumes }: SimulatedCluster, volume: string, actor: string): string {
  return volumes.size > 1 ? `${actor} of ${volume}` : actor;
}

/** Lists the user's choices for a cluster and its current picture. */
export function choicesIn(cluster: SimulatedCluster, stage: Stage): Choice[] {
  const volumes = [...cluster.volumes.values()];
  const within = (names: readonly string[]) => (choice: Choice): Choice => ({
    ...choice,
    events: choice.events.flatMap(([actor, event]) =>
      names.map((name) => [actorName(cluster, name, actor), event] as const)
    ),
  });
  return [
    ...volumes.flatMap((volume) =>
      [...movesOfInstances(volume), ...arrivalsIn(volume, stage), ...operationsOn(volume, cluster)]
        .map(within([volume.name]))
    ),
    ...faultsIn(cluster, stage).map(within([...cluster.volumes.keys()])),
  ];
}
