/**
 * The types of a design's guards and actions, by their machine.
 *
 * @module
 */
import type { ActionArgs, EventObject, MachineContext } from "xstate";
import type { Contexts, Emitted, MessageTo } from "../../model/mod.ts";

/**
 * One object with the fields of all events of a machine. A rule knows from the chart which event it
 * gets, so it need not test `type`.
 */
type AnyOf<Event> =
  & EventObject
  & { readonly [Field in FieldOf<Event>]: Exclude<ValueOf<Event, Field>, undefined> };

type FieldOf<Event> = Event extends unknown ? keyof Event : never;

type ValueOf<Event, Field> = Event extends unknown
  ? (Field extends keyof Event ? Event[Field] : never)
  : never;

/** What a guard is given. Without type arguments, it suits any machine. */
// deno-lint-ignore no-explicit-any
export interface GuardArguments<Context = any, Event = any> {
  /** The state of the machine, such as `WriterContext` in `model/protocol/writer_state.ts`. */
  readonly context: Context;
  /** The message or timer that the machine has received. */
  readonly event: Event;
  /** The answer of the guard that is replaced. */
  original(): boolean;
}

/** What an action that is a plain function is given. It changes nothing but through `enqueue`. */
export interface ActionArguments<
  Context extends MachineContext = MachineContext,
  Event extends EventObject = EventObject,
> extends ActionArgs<Context, Event, Event> {
  /** Adds an action to the step: one of the machine by its name, a change of context, or a message. */
  readonly enqueue: {
    (action: string): void;
    assign(changes: Partial<Context> | ((step: { context: Context }) => Partial<Context>)): void;
    emit(message: Emitted): void;
  };
  /** Adds the action that is replaced. */
  original(): void;
}

/** An action that XState has made outside of a design, where it had no type of context to infer. */
type UntypedAction = { readonly _out_TActor?: unknown };

/**
 * Guards by `MACHINE.GUARD`.
 *
 * @internal
 */
export type GuardReplacements = {
  readonly [Machine in keyof Contexts as `${Machine}.${string}`]:
    | string
    | ((
      step: GuardArguments<Contexts[Machine], AnyOf<MessageTo<Machine>>>,
      params: undefined,
    ) => boolean);
};

/**
 * Actions by `MACHINE.ACTION`.
 *
 * @internal
 */
export type ActionReplacements = {
  readonly [Machine in keyof Contexts as `${Machine}.${string}`]:
    | string
    | UntypedAction
    | ((
      step: ActionArguments<Contexts[Machine], AnyOf<MessageTo<Machine>>>,
      params: undefined,
    ) => void);
};
