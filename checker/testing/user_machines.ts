/**
 * Loosely typed machines for tests, written the way users write them.
 *
 * @module
 */
import { assertThrows } from "@std/assert";
import {
  type AnyActorLogic,
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
} from "xstate";
import type { Untyped } from "../actors/observed_machine.ts";
import { verifyMachine } from "../actors/verify_machine.ts";
import { ModelError } from "../model_error.ts";

/** Any configuration: the arguments of its rules need no types. */
export type LooseConfig = { readonly [key: string]: LooseValue };
type LooseValue =
  | string
  | number
  | boolean
  | null
  | undefined
  | Set<unknown>
  | Map<unknown, unknown>
  | AnyActorLogic
  | LooseConfig
  | readonly LooseValue[]
  | ((args: Untyped, params: Untyped) => unknown);

/** A machine named `m`, which starts in the first of its states. */
export function machineOf(config: LooseConfig): AnyStateMachine {
  const [initial] = Object.keys(config.states ?? {});
  return createMachine({ id: "m", initial, ...config } as never);
}

/** A stub for code that the checker must never call. */
export function mustNotRun(): never {
  throw new Error("it was run");
}

/** A machine that invokes the actor `load` on `go`, and returns to `idle` if that fails. */
export function loader(invoke: LooseConfig = {}): AnyStateMachine {
  return machineOf({
    states: {
      idle: { on: { go: "loading" } },
      loading: { invoke: { src: "load", onDone: "ready", onError: "idle", ...invoke } },
      ready: {},
    },
  }).provide({ actors: { load: fromPromise(mustNotRun) } });
}

/** A machine that counts `up` events up to a limit. */
export function counter(limit: number): AnyStateMachine {
  const actions = assign({ n: ({ context }) => context.n + 1 });
  return machineOf({ context: { n: 0 }, on: { up: { guard: "isBelowLimit", actions } } })
    .provide({ guards: { isBelowLimit: ({ context }: Untyped) => context.n < limit } });
}

/** A machine whose list grows to 60 items on `go`. `rule` may return a replacement list. */
export function growing(
  rule: (args: Untyped, length: number) => unknown,
  more: LooseConfig = {},
): AnyStateMachine {
  const list = (args: Untyped) => {
    const { length } = args.context.list;
    return rule(args, length) ?? [...args.context.list, length];
  };
  const guard = ({ context }: Untyped) => context.list.length < 60;
  const go = { guard, actions: assign({ list }) };
  return machineOf({ context: { list: [], other: { all: [1, 2] } }, on: { go }, ...more });
}

/** The error message with which `verifyMachine` rejects a machine. */
export function refusalOf(machine: AnyStateMachine, options: object = {}): string {
  return assertThrows(() => verifyMachine(machine, options), ModelError).message;
}
