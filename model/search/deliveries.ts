/**
 * The deliveries of moves to the machines of the protocol, typed by the protocol's messages.
 *
 * @module
 */
import { actorStepsOf, type Delivery } from "../../checker/mod.ts";
import type { Emitted, Exact, Message } from "../protocol/messages.ts";

/** The actors' steps within a transition of a system of the protocol's machines. */
export const protocolStepsOf = actorStepsOf<Message, Emitted>;

/** The receivers of the messages that follow from an event, by message type. */
export type Routes = { readonly [Type in Message["type"]]?: string | readonly string[] };

/** Gives an event to an actor, with routes for the resulting messages. */
export function give<const Given extends Message>(
  actor: string,
  event: Exact<Given>,
  routes?: Routes,
): Delivery {
  const message: Message = event;
  return { to: actor, event: message, ...routes && { routes } };
}
