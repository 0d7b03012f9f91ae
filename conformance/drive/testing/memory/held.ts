/**
 * The transaction that the store in memory holds open, or prepared.
 *
 * @module
 */
import type { Reply, Requests } from "../../api/adapter.ts";
import { type MemoryCluster, OK_REPLY, rejection } from "./cluster.ts";
import type { MemoryVolumes } from "./volumes.ts";

/** The requests after which an open transaction has lost its session. */
const ENDING_SESSIONS = ["crash", "shut-down", "failover"];

/** The held transaction of one run. Its writes wait here until its commit. */
export class MemoryHeld {
  readonly #cluster: MemoryCluster;
  readonly #volumes: MemoryVolumes;
  #held: Requests["transact"] | undefined;
  #isPrepared = false;

  constructor(cluster: MemoryCluster, volumes: MemoryVolumes) {
    this.#cluster = cluster;
    this.#volumes = volumes;
  }

  begin({ volume, operations }: Requests["begin"], isPrepared: boolean): Reply {
    this.#held = { volume, operations };
    this.#isPrepared = isPrepared;
    return OK_REPLY;
  }

  finish({ commits }: Pick<Requests["finish"], "commits">): Reply {
    if (this.#held === undefined) return rejection("no such transaction");
    const reply = commits ? this.#volumes.transact(this.#held) : OK_REPLY;
    if (reply.outcome === "ok") this.#held = undefined;
    return reply;
  }

  noteRequest(name: string): void {
    const cluster = this.#cluster;
    if (this.#held === undefined) return;
    if (name === "shut-down" && cluster.has("restart-forgets-savepoints")) {
      this.#held = { ...this.#held, operations: this.#held.operations.slice(0, 1) };
    }
    if (name === "maintain" && cluster.has("maintenance-commits-held")) {
      this.finish({ commits: true });
    }
    const isDropped = name === "failover" && cluster.has("failover-drops-prepared");
    if (isDropped || !this.#isPrepared && ENDING_SESSIONS.includes(name)) this.#held = undefined;
  }
}
