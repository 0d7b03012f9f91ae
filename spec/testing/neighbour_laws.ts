/**
 * The laws of all machines, applied to the machines of the neighbouring designs.
 *
 * @module
 */
import * as fc from "fast-check";
import type { AnyStateMachine } from "xstate";
import { Random, randomWalk, replay, type System } from "../../model/checker/mod.ts";
import { machineLaws } from "../../model/search/testing/machines.ts";
import type { Scope } from "../refinement/observable_system.ts";

/** The events that actors receive on a random walk, each with the id of the actor's machine. */
function eventsOnWalk(system: System, seed: number) {
  const walk = randomWalk(system, new Random(seed).take(40));
  const { transitions } = replay(system, walk.map(({ move }) => move.name));
  const offered = system.moves.flatMap((move) => move.plan(walk[0]!.before) ?? []);
  return [...offered, ...transitions.flatMap(({ deliveries }) => deliveries)]
    .map(({ to, event }) => ({ id: system.actors[to]!.id, event }));
}

/** Declares the tests of the machines of some scopes, with the events of walks in any order. */
export function neighbourMachineLaws(scopes: readonly Scope[]): void {
  // Faults end most walks early, so some walks have no faults.
  const taken = scopes.flatMap((scope) => {
    const system = scope.system();
    const faultless = { ...system, moves: system.moves.filter(({ fault }) => !fault) };
    const walked = [system, faultless, faultless, faultless];
    return [...walked, ...walked].flatMap(eventsOnWalk);
  });
  const machines = scopes.flatMap((scope) => Object.values(scope.machines()));
  for (const [id, machine] of new Map(machines.map((one) => [one.id, one as AnyStateMachine]))) {
    const events = taken.filter((one) => one.id === id).map(({ event }) => event);
    const byType = [...Map.groupBy(events, ({ type }) => type).values()];
    machineLaws(id, machine, ...byType.map((same) => fc.constantFrom(...same)));
  }
}
