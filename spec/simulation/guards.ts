/**
 * Finds the guards that never refuse. No run would notice if such a guard were missing, so a swarm
 * says nothing about it, even if every transition is taken.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Machine } from "../../model/checker/mod.ts";

/** For each guard that was asked, named `MACHINE.GUARD`, whether it has refused at least once. */
export type GuardResults = Readonly<Record<string, boolean>>;

/** Guards that refuse nothing in a swarm, by the reason why the machines have them. */
const REASONS: Readonly<Record<string, string>> = {
  "a search tries every event, and the guard keeps the possible ones; a host gives no others":
    "membership.isInEffect membership.isLatest membership.isRepaired " +
    "recovery.hasBegun recovery.isDecided recovery.isLacking replica.isNew segment.hasUnstaged " +
    "writer.hasBatch writer.isDurablePoint",
  "a scope has one recovery for all epochs; a host has one for each": "recovery.isOfThisEpoch",
  "a peer that is asked sends only what fits; in a scope it may offer anything at any time":
    "segment.isBelowReadPoints segment.isPeerComplete",
  "only a scope sends a VDL apart from its records": "replica.isReceived",
  "only a scope has undo": "recovery.isClean",
  "only a scope damages a page": "segment.isIntact",
  "a swarm stays below the limit, which a scope reaches": "clone.isWithinLimit writer.hasRoom",
  "an earlier transition of the same event takes all that the guard would refuse":
    "failover.hasNoReader segment.isDuplicate",
  "the simulator's operator sets marks only on a volume with a window": "volume.hasWindow",
  "the simulator uses no name twice": "restore.isNewName",
  "it refuses in fewer than one of a thousand runs": "segment.knowsPeerTruncation",
  "it refuses what only a host that breaks a promise would deliver":
    "layers.hasSource segment.isOnSourceDisk",
};

/** The guards that refuse nothing in a swarm, each with the reason why the machine has it. */
export const SILENT_GUARDS: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries(REASONS).flatMap(([why, names]) => names.split(" ").map((name) => [name, why])),
);

/** Notes what the guards of some machines answer. */
export class GuardWatch {
  readonly results: Record<string, boolean> = {};
  readonly #watched = new WeakMap<Machine, Machine>();

  /** The same machine, with guards that report here. */
  watch(machine: Machine): Machine {
    return this.#watched.getOrInsertComputed(machine, () => {
      const guards = Object.entries((machine as AnyStateMachine).implementations.guards)
        .map(([name, guard]) => [name, this.#reporting(`${machine.id}.${name}`, guard!)]);
      return (machine as AnyStateMachine).provide({ guards: Object.fromEntries(guards) });
    });
  }

  #reporting(name: string, guard: object): object {
    // XState evaluates a combination, such as `and`, by the guards that it is made of.
    if (typeof guard !== "function" || "check" in guard) return guard;
    return (step: unknown) => {
      const isPassed: boolean = guard(step);
      this.results[name] ||= !isPassed;
      return isPassed;
    };
  }
}

/** Merges the results of several runs. */
export function mergeGuardResults(runs: readonly GuardResults[]): GuardResults {
  const merged: Record<string, boolean> = {};
  for (const [name, hasRefused] of runs.flatMap(Object.entries)) merged[name] ||= hasRefused;
  return merged;
}

/** The guards that were asked and have never refused, sorted. */
export function silentGuardsIn(results: GuardResults): string[] {
  return Object.keys(results).filter((name) => !results[name]).sort();
}
