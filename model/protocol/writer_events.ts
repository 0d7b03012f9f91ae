/**
 * The typed helpers with which the regions of a writer write their rules.
 *
 * @module
 */
import { assign } from "xstate";
import { emitAll } from "./chart.ts";
import type { Emitted, Exact, WriterEvent } from "./messages.ts";
import type { WriterContext } from "./writer_state.ts";

/** The writer's event of one type. */
export type WriterEventOf<Type extends WriterEvent["type"]> = WriterEvent & { readonly type: Type };

/** The argument of a writer's guard. */
export interface WriterStep {
  readonly context: WriterContext;
  readonly event: WriterEvent;
}

/** XState's `assign`, for a writer. */
export const update = assign<WriterContext, WriterEvent, undefined, WriterEvent, never>;

/** {@link emitAll}, for a writer. */
export const send = <const Given extends Emitted>(
  messagesOf: (step: WriterStep) => readonly Exact<Given>[],
) => emitAll(messagesOf);
