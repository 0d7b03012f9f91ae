/**
 * One storage node of the cluster as a store of its own, so that no quorum hides what its disk loses.
 * This file plays the control plane and the writer of a group with one segment. Each list is a page.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { randomUUID } from "node:crypto";
import { EventEmitter, on, once } from "node:events";
import { tmpdir } from "node:os";
import {
  FIRST_EPOCH as epoch,
  type Lsn,
  type Message,
  type MessageTo,
  withNames,
  writerAddress,
} from "../../../../../model/protocol/mod.ts";
import { CLUSTER_LIMITS, type Directory, type Heartbeat } from "../../../../cluster/directory.ts";
import { CORRECT_RULES } from "../../../../cluster/host/host.ts";
import type { Envelope, Packet } from "../../../../cluster/host/packet.ts";
import { type Endpoint, PeerNetwork } from "../../../../cluster/net/network.ts";
import { REAL_PLATFORM } from "../../../../cluster/platform/real.ts";
import { type Piece, redoBetween } from "../../../../cluster/redo.ts";
import { PAGE_SIZE } from "../../../../cluster/sql/storage.ts";
import { startStorageNode } from "../../../../cluster/storage_node.ts";
import type { ListOperation } from "../../../api/adapter.ts";
import { defineStore, type StoreDefinition } from "../../../api/define_store.ts";

const SECRET = "secret";
const LOOPBACK = { host: "127.0.0.1", port: 0 };
const SEGMENT = { volume: "v1", actor: "a1" };
const PG = "p1";

/** Stands in for the control plane and the writer, towards one storage node. */
class Peers {
  readonly #network = new PeerNetwork(SECRET, REAL_PLATFORM);
  readonly #heard = new EventEmitter();
  #control!: Endpoint;
  #node!: Endpoint;
  #disk!: string;
  #lsn: Lsn = 0n;

  async open(dir: string): Promise<this> {
    this.#control = await this.#network.serve(LOOPBACK, {
      report: (report: Heartbeat) => this.#answer(report),
      packet: ({ envelopes }: Packet) =>
        envelopes.forEach((envelope) => this.#heard.emit(envelope.event.type, envelope)),
    });
    const reports = on(this.#heard, "report");
    await startStorageNode({
      name: SEGMENT.actor,
      endpoint: LOOPBACK,
      control: this.#control,
      secret: SECRET,
      dir: `${dir}/disk`,
      trace: `${tmpdir()}/${randomUUID()}.trace`,
      platform: REAL_PLATFORM,
      limits: CLUSTER_LIMITS,
      ...CORRECT_RULES,
      waitForSpace: () => {},
      fail(error) {
        throw error;
      },
    }, (warning) => {
      throw new Error(warning);
    });
    for await (
      const [{ endpoint, life, actors: [segment] }] of reports as AsyncIterable<[Heartbeat]>
    ) {
      if (segment === undefined) continue;
      this.#node = endpoint;
      this.#disk = life;
      this.#lsn = segment.lsn;
      break;
    }
    const home = { name: SEGMENT.actor, pg: PG, kind: "full", hasColdLog: true } as const;
    const members = withNames({}, SEGMENT.actor);
    await this.#ask({ type: "probe", home, disk: this.#disk, since: epoch, members }, "heartbeat");
    return this;
  }

  /** Places the segment on a node that lacks it. */
  #answer(report: Heartbeat) {
    const { name, life, version, actors } = report;
    this.#heard.emit("report", report);
    if (actors.length > 0) return { time: 0 };
    const segments = { [SEGMENT.actor]: { process: name, life, pg: PG } };
    const volumes = { [SEGMENT.volume]: { name: "main", groups: {}, segments, instances: {} } };
    return {
      time: 0,
      directory: { version: version + 1, members: {}, volumes } satisfies Directory,
    };
  }

  #tell(event: MessageTo<"segment">, pieces?: readonly Piece[]): void {
    const envelopes = [{ ...SEGMENT, from: writerAddress(epoch), event, ...pieces && { pieces } }];
    this.#network.post(this.#node, "packet", { cluster: this.#control.port, time: 0, envelopes });
  }

  async #ask(
    event: MessageTo<"segment">,
    answer: Message["type"],
    pieces?: readonly Piece[],
  ): Promise<Envelope> {
    const heard = once(this.#heard, answer);
    this.#tell(event, pieces);
    return (await heard)[0];
  }

  async #read(key: number): Promise<number[]> {
    const at = this.#lsn;
    const { pieces } = await this.#ask(
      { type: "serve", page: `${key}`, at, needs: at, epoch },
      "answer",
    );
    const text = Buffer.from(pieces![0]!.bytes).toString("latin1");
    return (text.match(/\d+/g) ?? []).map(Number);
  }

  async transact(operations: readonly ListOperation[]): Promise<number[][]> {
    const changed = new Map<number, number[]>();
    const reads = [];
    for (const [kind, key, value] of operations) {
      const list = changed.get(key) ?? await this.#read(key);
      if (kind === "append") changed.set(key, [...list, value]);
      else reads.push(list);
    }
    if (changed.size === 0) return reads;
    const record = { lsn: this.#lsn + 1n, prev: this.#lsn, pg: PG, cpl: true };
    const pieces = [...changed].map(([page, list]) => {
      const bytes = redoBetween(undefined, Buffer.from(list.join().padEnd(PAGE_SIZE)));
      return { lsn: record.lsn, page, bytes };
    });
    await this.#ask({ type: "store", record, epoch, durable: this.#lsn }, "ack", pieces);
    this.#lsn = record.lsn;
    return reads;
  }

  /** Has the segment build its pages and drop its log. The read waits for the end of that turn. */
  async collect(): Promise<void> {
    this.#tell({ type: "compact" });
    this.#tell({ type: "collect", pgmrpl: this.#lsn, epoch });
    await this.#read(0);
  }
}

export const storageNode: StoreDefinition = defineStore({
  name: "a storage node of the cluster",
  // `Peers` takes any answer for that of its last question.
  backgroundMaintenance: false,
  open: (dir) => new Peers().open(dir),
  transact: (peers, operations) => peers.transact(operations),
  maintenance: { collect: (peers) => peers.collect() },
});
