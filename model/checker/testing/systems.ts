/**
 * Test fixtures: untyped machines (some are deliberately wrong), random systems, and the examples
 * that are small enough for the reference search.
 *
 * @module
 */
import * as fc from "fast-check";
import { type AnyStateMachine, assign, createMachine } from "xstate";
import { type Exploration, explore } from "../search/breadth_first_search.ts";
import { allocator } from "../examples/allocator.ts";
import { followers, symmetricCounters } from "../examples/counters.ts";
import { diningPhilosophers, oneLeftHanded } from "../examples/dining_philosophers.ts";
import { lock, peterson } from "../examples/mutual_exclusion.ts";
import { neighbourSwaps, numberedNames } from "../examples/building_blocks.ts";
import { lossyPingPong, pingPong } from "../examples/ping_pong.ts";
import { dieHard } from "../examples/die_hard.ts";
import { tokenRing } from "../examples/rings.ts";
import { symmetricTwoPhaseCommit } from "../examples/two_phase_commit.ts";
import { MachineTransitions, REFUSED } from "../system/machine_transitions.ts";
import { type Properties, type StatePredicate, stateProperties } from "../system/properties.ts";
import type { GlobalState, Move, System } from "../system/system.ts";

/** The arguments of a guard or an action. */
export interface RuleInput {
  readonly context: Record<string, number> & { log: number[] };
  readonly event: Record<string, unknown>;
}

/** Creates a machine from an untyped configuration. */
export function machine(table: object): AnyStateMachine {
  return createMachine(table as Parameters<typeof createMachine>[0]);
}

/** An `assign` action with loosely typed arguments. */
export function assigns(rule: (given: RuleInput) => object): object {
  return assign(rule as unknown as Parameters<typeof assign>[0]) as object;
}

/** An action that adds one to a field. */
export function counts(field: string): object {
  return assigns(({ context }) => ({ [field]: context[field]! + 1 }));
}

/** The ids of the states visited from the initial state by a sequence of events. */
export function statesAlong(machine: MachineTransitions, ...types: string[]): number[] {
  const ids = [machine.initial];
  for (const type of types) ids.push(machine.next(ids.at(-1)!, machine.eventId({ type })));
  return ids;
}

/** The state values visited by a sequence of events, with `REFUSED` for a rejected event. */
export function valuesAlong(subject: AnyStateMachine, ...types: string[]): unknown[] {
  const machine = new MachineTransitions(subject);
  return statesAlong(machine, ...types).map((id) =>
    id === REFUSED ? REFUSED : machine.snapshot(id).value
  );
}

/** Explores a single actor that may receive any of `types` at any time. */
export function exploreAlone(subject: AnyStateMachine, ...types: string[]): Exploration {
  const moves = types.map((type) => ({ name: type, plan: () => [{ to: "it", event: { type } }] }));
  return explore({ name: "alone", actors: { it: subject }, moves });
}

// Random systems of three interchangeable actors that make friends, in which one rule may treat one
// actor differently.

const all = numberedNames("n", 3);
const STATES = 3;

/** A pattern: an actor is in state `mine` and its friend is in state `friends`. */
interface Look {
  readonly mine: number;
  readonly friends: number;
}

/**
 * A move: an actor in state `mine` befriends one in state `friends`, goes to state `next`, and
 * notifies the new friend if `tells` is set.
 */
interface Rule extends Look {
  readonly next: number;
  readonly tells: boolean;
}

/** A system, a property and a witness. */
export interface FriendsCase {
  readonly rules: readonly Rule[];
  readonly property: Look;
  readonly witness: Look;
  /** The part of the case that breaks symmetry by singling out actor number `favourite`. */
  readonly partial: "nothing" | "a rule" | "the property" | "the witness";
  readonly favourite: number;
}

const state = fc.nat(STATES - 1);
const look = { mine: state, friends: state };

/** Generates cases whose `partial` field is one of the given values. */
export const friendsCases = (
  ...partial: readonly FriendsCase["partial"][]
): fc.Arbitrary<FriendsCase> =>
  fc.record({
    rules: fc.array(fc.record({ ...look, next: state, tells: fc.boolean() }), {
      minLength: 2,
      maxLength: 4,
    }),
    property: fc.record(look),
    witness: fc.record(look),
    partial: fc.constantFrom(...partial),
    favourite: fc.nat(all.length - 1),
  });

const actor = machine({
  context: { at: 0, friend: "nobody" },
  on: {
    meet: {
      actions: [
        assigns(({ event }) => ({ at: event["next"], friend: event["friend"] })),
      ],
    },
    hear: { actions: assigns(({ event }) => ({ friend: event["of"] })) },
  },
});

/** The system of a case, with its actors declared interchangeable. */
export function friendsSystem({ rules, partial, favourite }: FriendsCase): System {
  const pairs = all.flatMap((me) =>
    all.filter((other) => other !== me).map((other) => [me, other])
  );
  const moves = rules.flatMap((rule, index) =>
    pairs.map(([me, other]): Move => ({
      name: `${me}.${other}.${index}`,
      plan(state) {
        const mine = state.local(me!).context;
        const theirs = state.local(other!).context;
        if (mine.at !== rule.mine || theirs.at !== rule.friends) return undefined;
        const isShy = partial === "a rule" && index === 0 && me === all[favourite];
        if (isShy && mine.friend !== other) return undefined;
        const event = { type: "meet", next: rule.next, friend: other };
        const news = { to: other!, event: { type: "hear", of: me } };
        return [{ to: me!, event }, ...rule.tells ? [news] : []];
      },
    }))
  );
  const actors = Object.fromEntries(all.map((name) => [name, actor]));
  return { name: "friends", actors, moves, symmetry: neighbourSwaps(all) };
}

/** The property and the witness of a case. */
export function friendsProperties(
  { property, witness, partial, favourite }: FriendsCase,
): Properties {
  const one = all.slice(favourite, favourite + 1);
  return stateProperties(
    { property: (state) => !somebody(property, partial === "the property" ? one : all)(state) },
    { witness: somebody(witness, partial === "the witness" ? one : all) },
  );
}

function somebody({ mine, friends }: Look, asked: readonly string[]): StatePredicate {
  const at = (state: GlobalState, name: string) => state.local(name).context.at;
  return (state) =>
    asked.some((name) => {
      const { friend } = state.local(name).context;
      return all.includes(friend) && at(state, name) === mine && at(state, friend) === friends;
    });
}

/** Examples whose interchangeable actors are declared. */
export const symmetricExamples: readonly System[] = [
  symmetricTwoPhaseCommit(2),
  symmetricTwoPhaseCommit(3),
  tokenRing(4),
  diningPhilosophers(4),
  symmetricCounters(3, 3),
  followers(3),
];

export const smallExamples: readonly System[] = [
  ...symmetricExamples,
  dieHard,
  peterson(false),
  oneLeftHanded(3),
  pingPong(4),
  lossyPingPong(2),
  allocator(2, 2),
  lock(3),
];

/** A copy of a system without its symmetry declaration. */
export function withoutSymmetry({ symmetry: _, ...system }: System): System {
  return system;
}
