/**
 * Finds the guards that never refuse. No run would notice if such a guard were missing, so a swarm
 * says nothing about it, even if every transition is taken.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { Machine } from "../../checker/mod.ts";
import { getOrAdd } from "../monitor/collections.ts";

/** For each guard that was asked, named `MACHINE.GUARD`, whether it has refused at least once. */
export type GuardResults = Readonly<Record<string, boolean>>;

/** The guards that refuse nothing in a swarm, each with the reason why the machine has it. */
export const SILENT_GUARDS: Readonly<Record<string, string>> = {};

/** Notes what the guards of some machines answer. */
export class GuardWatch {
  readonly results: Record<string, boolean> = {};
  readonly #watched = new WeakMap<Machine, Machine>();

  /** The same machine, with guards that report here. */
  watch(machine: Machine): Machine {
    return getOrAdd(this.#watched, machine, () => {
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
