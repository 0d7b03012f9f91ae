/**
 * Gets the bytes of the records that a recovery writes back to a storage node. A recovery names records
 * only, so bytes travel just to the segments that lack them, and from a peer's disk.
 *
 * @module
 */
import { inVolume, type Lsn } from "../../model/protocol/mod.ts";
import type { ActorId } from "./host/actors.ts";
import type { Host } from "./host/host.ts";
import type { Envelope } from "./host/packet.ts";
import type { Piece } from "./redo.ts";

/** Asks a node whether a segment has a record, or for the record's redo. */
export interface RecordQuery extends ActorId {
  readonly lsn: Lsn;
  /** As in a packet. */
  readonly cluster: number;
}

/** Fetches one record at a time. If no peer has it, its message is lost, and the recovery repeats it. */
export class RecordFetcher {
  readonly #host: Host;
  readonly #cluster: number;
  readonly #deliver: (envelope: Envelope) => void;
  readonly #waiting = new Map<string, { readonly envelope: Envelope; readonly lsn: Lsn }>();

  constructor(host: Host, cluster: number, deliver: (envelope: Envelope) => void) {
    this.#host = host;
    this.#cluster = cluster;
    this.#deliver = deliver;
  }

  /** Delivers a message once it has the bytes of its record. Resolves when no message waits. */
  async complete(envelope: Envelope, lsn: Lsn): Promise<void> {
    const isWorking = this.#waiting.size > 0;
    this.#waiting.set(`${inVolume(envelope.volume, envelope.actor)} ${lsn}`, { envelope, lsn });
    if (isWorking) return;
    for (const [name, { envelope, lsn }] of this.#waiting) {
      const pieces = await this.#fetch(envelope, lsn).catch(() => []);
      const latest = this.#waiting.get(name)!.envelope;
      this.#waiting.delete(name);
      if (pieces.length > 0) this.#deliver({ ...latest, pieces });
    }
  }

  async #fetch({ volume, actor }: ActorId, lsn: Lsn): Promise<Piece[]> {
    const { network, directory: { volumes, members } } = this.#host;
    const { segments } = volumes[volume]!;
    const offers = Object.entries(segments).filter(([, { pg }]) => pg === segments[actor]!.pg)
      .map(async ([peer, { process }]) => {
        const query: RecordQuery = { volume, actor: peer, lsn, cluster: this.#cluster };
        const { endpoint } = members[process]!;
        if (!await network.call(endpoint, "hasRecord", query)) throw new Error("not here");
        return () => network.call<Piece[]>(endpoint, "redoOf", query);
      });
    const fetchFromFirst = await Promise.any(offers);
    return await fetchFromFirst();
  }
}
