/**
 * What the processes of a cluster send each other for their actors.
 *
 * @module
 */
import type { Message } from "../../../model/protocol/mod.ts";
import type { Piece } from "../redo.ts";
import type { ActorId } from "./actors.ts";

/** A message of a machine, with the bytes that it names. */
export interface PackedMessage {
  readonly event: Message;
  readonly pieces?: readonly Piece[];
}

/** A message on its way to an actor. */
export interface Envelope extends ActorId, PackedMessage {
  /** The sender, as the receiver would address it. */
  readonly from: string;
}

/** The messages of one turn to one process, and the sender's logical time. */
export interface Packet {
  /** The port of the sender's control plane. A copy of a cluster's folder has the same secret, but another port. */
  readonly cluster: number;
  readonly time: number;
  readonly envelopes: readonly Envelope[];
}
