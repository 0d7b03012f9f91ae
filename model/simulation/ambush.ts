/**
 * Ambushes: faults that are aimed at one phase of a recovery, a fork, a backtrack or a change of
 * members. Such a phase lasts a few steps, so a fault at a random time rarely hits it, and hardly
 * ever twice in a row.
 *
 * @module
 */
import type { Message } from "../protocol/messages.ts";
import type { Fault } from "./plan.ts";
import type { ClusterStep } from "./steps.ts";
import type { Envelope, SimulatedVolume } from "./volume.ts";

/** What happens when a message of one type is about to arrive. */
export interface Ambush {
  readonly at: Message["type"];
  /** The share of those messages that spring the ambush. Unit: percent. */
  readonly percent: number;
  /**
   * The fate of the message. `last`: it arrives, and the others of its type are lost. `first`: it
   * arrives, and the others are late. `twice`: it arrives, and again much later. `held`: it waits
   * until the fault has struck.
   */
  readonly fate: "last" | "first" | "twice" | "late" | "held";
  /** The fault that follows. If it has a victim, that is the sender or the receiver. */
  readonly fault?: Fault | undefined;
}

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

/** Describes an ambush in a few words. */
export function describeAmbush({ at, fate, fault }: Ambush): string {
  return `${at} (${fate}${fault ? `, then ${fault}` : ""})`;
}
