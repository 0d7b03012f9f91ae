/**
 * What happens in a tick of the live cluster besides the arrival of messages: timers fire, clients
 * commit, and the operator keeps a backtrack window and a replica.
 *
 * @module
 */
import type { SimulatedCluster, SimulatedVolume } from "../../../model/simulation/mod.ts";
import { actorsOf, openWritersOf } from "./cluster_actors.ts";

/** The period of each timer. An answer takes two ticks. Unit: ticks. */
const PERIODS = { resend: 4, poll: 4, compact: 6, probe: 5, timeout: 12 };
/** The number of ticks between commits. */
const COMMIT_EVERY = 3;
/** The number of marks in the backtrack window. */
const WINDOW = 8;

export class LiveLoad {
  /** For the step of each timer that runs, the number of ticks since the timer started. */
  #ages = new Map<string, number>();

  /** Returns the steps of the simulation that are due in a tick. */
  stepsOf(cluster: SimulatedCluster, tick: number, random: (below: number) => number): string[] {
    const volumes = [...cluster.volumes.values()];
    const requests = tick % COMMIT_EVERY === 1
      ? volumes.flatMap((one) => requestsTo(one, random))
      : [];
    return [...this.#timersDue(cluster), ...requests];
  }

  #timersDue({ volumes }: SimulatedCluster): string[] {
    const ages = new Map<string, number>();
    const due = [];
    for (const volume of volumes.values()) {
      for (const actor of actorsOf(volume)) {
        for (const [timer, period] of Object.entries(PERIODS)) {
          if (!volume.timers.isArmed(actor, timer)) continue;
          const step = `fire ${volume.name} ${actor} ${timer}`;
          const age = (this.#ages.get(step) ?? 0) + 1;
          ages.set(step, age);
          if (age % period === 0) due.push(step);
        }
      }
    }
    this.#ages = ages;
    return due;
  }
}

/** Clients also write to a replaced writer, which learns from the rejections that it is deposed. */
function requestsTo(volume: SimulatedVolume, random: (below: number) => number): string[] {
  const { name, groups, replicas, clients: { marks } } = volume;
  const writers = openWritersOf(volume);
  const latest = writers.at(-1);
  if (latest === undefined) return [];
  const steps = writers.map((writer) =>
    `commit ${name} ${writer} ${groups[random(groups.length)]}.${random(4)}`
  );
  steps.push(`mark ${name} ${latest}`);
  if (marks.length > WINDOW) steps.push(`narrow-window ${name} ${latest} ${marks.at(-WINDOW)}`);
  if (replicas.length === 0) steps.push(`add-replica ${name}`);
  return steps;
}
