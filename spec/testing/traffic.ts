/**
 * Checks that the machines of the model communicate only by messages.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import {
  type Delivery,
  type Event,
  keyOf,
  type Move,
  randomWalk,
  type System,
} from "../../model/checker/mod.ts";
import { CLIENT, DISK, HOST } from "../../model/basics.ts";
import { controlPlane } from "../../model/mod.ts";
import { CLUSTER_TASKS } from "../../model/service/mod.ts";
import { messagesOf } from "../refinement/observable_system.ts";

/**
 * The events that a move may inject into each machine: client and operator requests, faults, and
 * timers. Events that only make a machine send a message (`tell…`, `askFor…`) are not listed.
 */
const ENVIRONMENT: Readonly<Record<string, string>> = {
  // A writer's `mark` gets its reading from the host, on the way.
  volume: "create raiseEpoch backtrack retain mark delete",
  // `ack` and `gossip` messages are queued in the state of the sending segment: see `network.ts`.
  writer: "open submit allocate undo trim depose miss ack",
  segment: "persist sort compact coalesce stage damage scrub crash restart destroy mount probe " +
    "poll gossip gossipRun",
  recovery: "compute open crash",
  watchdog: "timeout probe",
  membership: "propose adopt discard",
  faults: "crash restart loseAz regainAz",
  reader: "open reopen close apply openView closeView ask look evict announce",
  replica: "open fetch evict openView read closeView report crash",
  failover: "create lose attach retier choose recreate promote abandon " +
    "pointWriter pointReader pointCustom",
  lifecycle: "make settle fail protect snapshot delete loseKey stop start sevenDays " +
    `add remove attend write takeOver halt run ${CLUSTER_TASKS.join(" ")}`,
  instance: "settle",
  clock: "tick mark",
  archiver: "mount poll timeout snapshot audit",
  bucket: "lose damage",
  restore: "restore resend",
  // A search knows a segment of a clone by another name than the fork point does.
  clone: "begin forked",
  layers: "vacate",
  geometry: "create",
  engine: "write read crash",
};

/** The event fields that a move may read from the global state. All other fields are constants. */
const READ_FROM_STATE = [
  // Memory that the machines of one instance share.
  /^(reader\.\w+\.(vdl|needs|epoch|membership|records)|writer\.tellPgmrpl\.readPoint)$/,
  // The receiver's own state: its epoch, or its place in the workload.
  /^engine\.askForGroup\.seenEpoch$/,
  /^writer\.(submit\.mtr|tellRecord\.lsn|tellWindow\.vdl)$/,
  // The operator knows how many clones there are.
  /^clone\.begin\.order$/,
  // The network: a queued message, or how much of a stream has arrived.
  /^(writer\.ack\.|segment\.gossip(Run)?\.|writer\.tell(Mtr|Commit)\.after$|writer\.tellVdl\.)/,
  // A scope has no control plane: a move requests a change based on the members that it sees.
  /^membership\.\w+\.(to|awaited)$/,
  // A writer's mark with the host's time, and the archiver's request, which may reach any member.
  /^(volume\.mark\.|segment\.tell(Run|Chunk)\.)/,
];

/** The messages observed on random walks through the scopes. Events are named `machine.type`. */
class Traffic {
  /** No scope has a control plane, which takes the answers to a probe. */
  readonly chartedTypes = new Set<string>(
    controlPlane({ pg: "", members: [], placement: {} }).events,
  );
  readonly given = new Set<string>();
  readonly sentTypes = new Set<string>();
  /** Fields to which one move gives different values in different states. */
  readonly varying = new Set<string>();
  readonly #lastValues = new Map<string, string>();

  walk(system: System): void {
    for (const { events } of Object.values(system.actors) as AnyStateMachine[]) {
      for (const type of events) this.chartedTypes.add(type);
    }
    // Also record the moves that a walk tries but does not take.
    const moves = system.moves.map(({ name, plan }): Move => ({
      name,
      plan: (state) => {
        const deliveries = plan(state);
        deliveries?.forEach((delivery, nth) => this.#note(system, `${name} ${nth}`, delivery));
        return deliveries;
      },
    }));
    const choices = Array.from({ length: 80 }, (_, nth) => nth ** 3 % 101);
    // A walk ends early once everything is deleted, so start new walks until the choices run out.
    for (let steps = 0; steps < choices.length;) {
      for (const step of randomWalk({ ...system, moves }, choices.slice(steps))) {
        for (const message of messagesOf(step)) {
          if (!leavesTheMachines(message)) this.sentTypes.add(message.type);
        }
        steps++;
      }
    }
  }

  #note({ name, actors }: System, move: string, { to, event }: Delivery): void {
    const given = `${actors[to]!.id}.${event.type}`;
    this.given.add(given);
    for (const [field, value] of Object.entries(event)) {
      const place = `${name} ${move} ${given}.${field}`;
      const key = keyOf(value);
      if ((this.#lastValues.get(place) ?? key) !== key) this.varying.add(`${given}.${field}`);
      this.#lastValues.set(place, key);
    }
  }
}

function isMessage(event: string): boolean {
  const [id, type] = event.split(".") as [string, string];
  return !/^(tell|askFor)[A-Z]/.test(type) && !ENVIRONMENT[id]?.split(" ").includes(type);
}

/** The flaws in the message flow that random walks through some systems show. */
export function messageFlawsIn(systems: readonly System[]) {
  const traffic = new Traffic();
  for (const system of systems) traffic.walk(system);
  const { chartedTypes, given, sentTypes, varying } = traffic;
  return {
    madeUpByAMove: [...given].filter(isMessage),
    handledByNobody: [...sentTypes.difference(chartedTypes)],
    carriedByAMove: [...varying].filter((field) => !READ_FROM_STATE.some((is) => is.test(field))),
  };
}

/** Is a message for a client, the host or a disk? None of them is modelled as a machine. */
function leavesTheMachines({ type, address = [] }: Event): boolean {
  return type === "page" || (address as string[]).some((to) => [CLIENT, HOST, DISK].includes(to));
}
