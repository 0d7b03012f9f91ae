/**
 * The messages that wait for one other process. Records wait without their bytes, and leave a few at a
 * time, so that a large transaction neither fills the memory nor delays any other message.
 *
 * @module
 */
import type { Envelope } from "./packet.ts";

/** Adds the bytes of a record to its message. Gives nothing if the sender no longer has them. */
export type Packing = () => Envelope | undefined;

/** The outbox for one process. */
export class Link {
  readonly #mostBytes: number;
  #ready: Envelope[] = [];
  /** The records of the next packet, or of the packet that the receiver has not confirmed, by name. */
  readonly #underWay = new Set<string>();
  #bytes = 0;
  /** The records that wait, by name. One that is sent again keeps its place. */
  readonly #waiting = new Map<string, Packing>();
  #isConfirmationDue = false;

  /** @param mostBytes The size of the records from which a packet is full, and must be confirmed. */
  constructor(mostBytes: number) {
    this.#mostBytes = mostBytes;
  }

  get #isFull(): boolean {
    return this.#bytes >= this.#mostBytes;
  }

  add(envelope: Envelope): void {
    this.#ready.push(envelope);
  }

  /** Adds a message with a record, unless one of its name is under way in a full packet. */
  addRecord(name: string, pack: Packing): void {
    if (!this.#isFull) this.#pack(name, pack);
    else if (!this.#underWay.has(name)) this.#waiting.set(name, pack);
  }

  #pack(name: string, pack: Packing): void {
    const envelope = pack();
    if (envelope === undefined) return;
    this.#ready.push(envelope);
    this.#underWay.add(name);
    for (const { bytes } of envelope.pieces ?? []) this.#bytes += bytes.length;
  }

  /** Takes the next packet. If it needs a confirmation, no record follows until {@link resume}. */
  takePacket(): { readonly envelopes: Envelope[]; readonly needsConfirmation: boolean } {
    const envelopes = this.#ready;
    const needsConfirmation = this.#isFull && !this.#isConfirmationDue;
    this.#ready = [];
    this.#isConfirmationDue = this.#isFull;
    if (!this.#isFull) this.#beginPacket();
    return { envelopes, needsConfirmation };
  }

  /** Fills the next packet. Without a confirmation the records are lost, and the machines repeat them. */
  resume(isConfirmed: boolean): void {
    this.#isConfirmationDue = false;
    this.#beginPacket();
    if (!isConfirmed) this.#waiting.clear();
    for (const [name, pack] of this.#waiting) {
      if (this.#isFull) return;
      this.#waiting.delete(name);
      this.#pack(name, pack);
    }
  }

  #beginPacket(): void {
    this.#underWay.clear();
    this.#bytes = 0;
  }
}
