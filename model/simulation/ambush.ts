/**
 * Ambushes: faults that are aimed at one phase of a recovery, a fork, a backtrack or a change of
 * members. Such a phase lasts a few steps, so a fault at a random time rarely hits it, and hardly
 * ever twice in a row.
 *
 * @module
 */
import type { Ambush } from "./plan.ts";
import type { ClusterStep } from "./steps.ts";
import type { Envelope, SimulatedVolume } from "./volume.ts";

/** The steps that give a message the fate of an ambush. */
export function stepsOfFate(
  { name: volume, inFlight }: SimulatedVolume,
  message: Envelope,
  { fate }: Ambush,
): ClusterStep[] {
  const step = (verb: "deliver" | "drop" | "delay" | "duplicate", { name }: Envelope) => (
    { do: verb, volume, message: name }
  );
  const others = inFlight.filter((one) => one !== message && one.event.type === message.event.type);
  switch (fate) {
    case "last":
      return [step("deliver", message), ...others.map((one) => step("drop", one))];
    case "first":
      return [step("deliver", message), ...others.map((one) => step("delay", one))];
    case "twice":
      return [step("duplicate", message), step("delay", message), step("deliver", message)];
    case "late":
      return [step("delay", message)];
    case "held":
      return [];
  }
}
