/**
 * What happens in a tick of the live cluster besides the arrival of messages: timers fire, clients
 * commit, and the operator keeps a backtrack window and a replica.
 *
 * @module
 */
import {
  inspect,
  type SimulatedCluster,
  type SimulatedVolume,
} from "../../../model/simulation/mod.ts";

/** How far a volume's clock moves in one tick of the page. Unit: ticks of the simulation. */
const CLOCK_SPEED = 4;
/** The number of ticks between retries. An answer takes two ticks, so earlier retries are noise. */
const RESEND_EVERY = 4;
/** The number of ticks between commits. */
const COMMIT_EVERY = 3;
/** The number of marks in the backtrack window. */
const WINDOW = 8;

/** Moves the clock of a volume, and returns the steps of the simulation that are due. */
export function stepsOfTick(
  { down }: SimulatedCluster,
  volume: SimulatedVolume,
  tick: number,
  random: (below: number) => number,
): string[] {
  // A control plane would replace the disks of a cut-off AZ by spares in that AZ, without end.
  const hasOutage = ["A", "B", "C"].some((az) => down.has(az));
  const timers = timersDue(volume, tick)
    .filter((step) => !hasOutage || !step.endsWith("-control timeout"));
  return tick % COMMIT_EVERY === 1 ? [...timers, ...requestsTo(volume, random)] : timers;
}

function timersDue({ name, timers }: SimulatedVolume, tick: number): string[] {
  const steps = [];
  const end = timers.now + CLOCK_SPEED;
  while (timers.now < end) {
    const due = timers.next();
    if (due === undefined || due.timer === "resend" && tick % RESEND_EVERY !== 0) continue;
    steps.push(`fire ${name} ${due.actor} ${due.timer}`);
  }
  return steps;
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

/** The writers of a volume that are open, oldest first. */
export function openWritersOf(volume: SimulatedVolume): string[] {
  return volume.instances.map((epoch) => `w${epoch}`).filter((one) =>
    inspect(volume).is(one, "open")
  );
}
