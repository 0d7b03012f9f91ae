import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import fc from "fast-check";
import type { AnyStateMachine } from "xstate";
import { randomWalk, replay, type System } from "../../checker/mod.ts";
import { machineLaws } from "../../model/testing/machines.ts";
import { parseLine, print } from "../../traces/mod.ts";
import { neighbourScopes } from "./neighbour_scopes.ts";

/** The events that actors receive on a random walk, each with the id of the actor's machine. */
function eventsOnWalk(system: System, seed: number) {
  const walk = randomWalk(system, fc.sample(fc.nat(), { seed, numRuns: 40 }));
  const { transitions } = replay(system, walk.map(({ move }) => move.name));
  const offered = system.moves.flatMap((move) => move.plan(walk[0]!.before) ?? []);
  return [...offered, ...transitions.flatMap(({ deliveries }) => deliveries)]
    .map(({ to, event }) => ({ id: system.actors[to]!.id, event }));
}

// Faults end most walks early, so some walks have no faults.
const taken = Object.values(neighbourScopes).flatMap((scope) => {
  const system = scope.system();
  const faultless = { ...system, moves: system.moves.filter(({ fault }) => !fault) };
  const walked = [system, faultless, faultless, faultless, system, faultless, faultless, faultless];
  return walked.flatMap(eventsOnWalk);
});

const machines = Object.values(neighbourScopes).flatMap((scope) => Object.values(scope.machines()));

// `spec/exhaustive/scopes.ts` checks that some scope takes every transition of these machines.
describe("a machine of a neighbour, given the events of those walks in any order,", () => {
  for (const [id, machine] of new Map(machines.map((one) => [one.id, one as AnyStateMachine]))) {
    const events = taken.filter((one) => one.id === id).map(({ event }) => event);
    const byType = [...Map.groupBy(events, ({ type }) => type).values()];
    machineLaws(id, machine, ...byType.map((same) => fc.constantFrom(...same)));
  }
});

describe("a chart of a neighbour shows lines that the grammar reads as they are meant", () => {
  for (const [name, scope] of Object.entries(neighbourScopes)) {
    it(name, () => {
      const system = scope.system();
      const walk = randomWalk(system, Array.from({ length: 40 }, (_, nth) => nth ** 3 % 101));
      const events = [...system.header!, ...walk.flatMap((step) => system.eventsOf(step))];
      assertEquals(events.map((event) => parseLine(print(event))), events);
    });
  }
});
