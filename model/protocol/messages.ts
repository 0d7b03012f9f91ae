/**
 * The contract between the machines and a host. A machine emits messages that name their receivers,
 * and arms timers by the tags of its states. The host delivers each message with the name of its
 * sender as `from`, late, twice or never, and fires the timers. The host decides nothing, and
 * keeps two promises: it starts the instance of a volume epoch only once, and it keeps the `clone`
 * actor of a deleted clone, which may still have to release its pin.
 *
 * @module
 */
import type { Epoch, PgId, VolumeId } from "./terms.ts";

/** The name of an actor in the sender's volume, or `VOLUME/ACTOR` for an actor in another volume. */
export type Address = string;

/** An event that a machine sends. */
export interface Message {
  readonly type: string;
  /** The receivers. The host removes this field. */
  readonly address: readonly Address[];
  readonly [field: string]: unknown;
}

/**
 * The timers. A timer runs while a state with its tag is active, and fires an event of its name.
 *
 * - `resend` is short, and repeats a request that has no answer yet.
 * - `poll` asks a peer for what the actor lacks.
 * - `compact` applies and garbage-collects the log.
 * - `probe` exchanges signs of life.
 * - `timeout` outlasts two probes, and gives up. It may hit an actor that is only slow.
 */
export const TIMERS = ["resend", "poll", "compact", "probe", "timeout"] as const;

/** One of the {@link TIMERS}. */
export type Timer = typeof TIMERS[number];

/** The event of a timer. */
export type TimerEvent<Name extends Timer> = { readonly type: Name };

/** The sender itself, which takes the message before any other event. */
export const SELF: Address = "self";

/**
 * The sender's disk, which hands the message back when the write has been done. The disk of a segment
 * with a cold log also adds the contents to each message that names records or `spans`.
 */
export const DISK: Address = "disk";

/** The host, which provides nodes and removes them. */
export const HOST: Address = "host";

/** The clients and the operator of the volume. */
export const CLIENT: Address = "client";

/** The metadata service of the volume. */
export const VOLUME: Address = "volume";

/** The machine that watches the writer, and replaces it. */
export const FAILOVER_MONITOR: Address = "failover";

/** The machine that makes the volume from its source, if the volume is a clone. */
export const CLONER: Address = "clone";

/** The writer of a volume epoch. */
export const writerAddress = (epoch: Epoch): Address => `w${epoch}`;

/** The recovery that opens a volume epoch. It runs on the instance of that epoch's writer. */
export const recoveryAddress = (epoch: Epoch): Address => `recovery${epoch}`;

/** The control plane of a group. The group's membership machine has the name of the group. */
export const controlPlaneAddress = (pg: PgId): Address => `${pg}-control`;

/** An actor of another volume. */
export const inVolume = (volume: VolumeId, actor: Address): Address => `${volume}/${actor}`;

/** The sender of an event, as the address of a reply. Empty if the event came from no actor. */
export function senderOf(event: object): Address[] {
  return "from" in event ? [event.from as Address] : [];
}

/** A message of an actor to itself: its next step, which a search may also take much later. */
export function toSelf(type: string, data: object = {}): Message {
  return { ...data, type, address: [SELF] };
}
