/**
 * An instance: the host of writers, their recoveries, and replicas. It has no disk. For each volume it
 * is the writer or a replica, and serves SQL under the volume's name.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import {
  type Epoch,
  FIRST_EPOCH,
  instanceActors,
  inVolume,
  type Lsn,
  type Message,
  type ProtocolStep,
  recovery,
  recoveryAddress,
  replica,
  type Time,
  type VolumeId,
  watchdog,
  watchdogAddress,
  writer,
  writerBeside,
} from "../../../model/protocol/mod.ts";
import { microsOf, type RecordedVolume } from "../../../spec/refinement/steps/mod.ts";
import { type ActorReport, configOf, GROUPS } from "../directory.ts";
import type { ActorId } from "../host/actors.ts";
import type { HostOptions } from "../host/host.ts";
import type { Envelope, PackedMessage } from "../host/packet.ts";
import { Trace } from "../host/trace.ts";
import { Worker } from "../host/worker.ts";
import { type Endpoint, Refusal } from "../net/network.ts";
import type { Piece } from "../redo.ts";
import { SqlEngine } from "../sql/engine.ts";
import { InstancePool } from "../sql/instance.ts";
import { ReplicaStorage } from "./replica_storage.ts";
import { WriterStorage } from "./writer_storage.ts";

/** A request for a mark at the VDL of a writer. */
export interface MarkRequest extends ActorId {
  /** Names the request in the answer of the metadata service. */
  readonly label: string;
}

/** A writer with its recovery and its watchdog, or a replica. */
interface Tenant extends ActorId {
  /** The volume epoch of a writer. */
  readonly epoch: Epoch | undefined;
  /** Present while the writer is open, or the replica is attached. */
  service?: Service | undefined;
  /** The mark that the recovery has not found on the disks. */
  missingMark?: Lsn;
}

interface Service {
  readonly storage: WriterStorage | ReplicaStorage;
  readonly closing: AbortController;
  readonly engine: SqlEngine;
}

/** Finds the engine of a volume by the volume's name. An error's `code` may be a SQLSTATE. */
export type EngineOf = (volume: string) => SqlEngine;

/** Begins to take the SQL of clients, and returns where. */
type ListenForSql = (engineOf: EngineOf) => Promise<Endpoint>;

/** Starts an instance. */
export async function startInstance(options: HostOptions, listen: ListenForSql): Promise<void> {
  await new Instance(options, new Trace(options)).start(listen);
}

class Instance extends Worker {
  readonly #life = this.options.platform.randomBytes(16).toString("hex");
  readonly #pool = new InstancePool(this.clock);
  readonly #tenants = new Map<string, Tenant>();
  /** The highest version of the directory whose actors were started. Each listing starts one actor. */
  #startedUpTo = 0;
  /** How often a writer has opened or a replica has attached here. */
  #services = 0;
  /** The bytes of the message that is being delivered. */
  #arriving: readonly Piece[] | undefined;

  async start(listen: ListenForSql): Promise<void> {
    const sql = await listen((name) => this.#engineOf(name));
    await this.join(
      { life: this.#life, sql },
      { mark: (request: MarkRequest) => this.#mark(request) },
    );
  }

  protected followDirectory(): void {
    const { volumes, version } = this.directory;
    for (const tenant of this.#tenants.values()) {
      if (volumes[tenant.volume] === undefined) this.#stop(tenant, "the volume was deleted");
      else if (!volumes[tenant.volume]!.instances[tenant.actor]) {
        this.#stop(tenant, "the instance has a new role");
      }
    }
    for (const [volume, { instances }] of Object.entries(volumes)) {
      for (const [actor, { life, since, epoch }] of Object.entries(instances)) {
        if (life === this.#life && since > this.#startedUpTo) {
          this.#start({ volume, actor, epoch });
        }
      }
    }
    this.#startedUpTo = version;
  }

  #start(tenant: Tenant): void {
    const { volume, actor, epoch } = tenant;
    this.#tenants.set(inVolume(volume, actor), tenant);
    if (epoch === undefined) return this.actors.start(tenant, replica);
    const config = configOf(this.directory.volumes[volume]!.groups, this.options.limits.lal);
    this.actors.start(tenant, writer(config));
    this.actors.start({ volume, actor: recoveryAddress(epoch) }, recovery(config));
    const watcher = { volume, actor: watchdogAddress(epoch) };
    this.actors.start(watcher, watchdog(config));
    this.actors.give(watcher, { type: "start", epoch });
  }

  #stop(tenant: Tenant, why: string): void {
    const { volume, actor, epoch, service } = tenant;
    this.#tenants.delete(inVolume(volume, actor));
    for (const one of epoch === undefined ? [actor] : instanceActors(epoch)) {
      this.actors.stop({ volume, actor: one });
    }
    service?.closing.abort(new Error(why));
  }

  #tenantOf({ volume, actor }: ActorId): Tenant | undefined {
    return this.#tenants.get(inVolume(volume, writerBeside(actor)));
  }

  #isReady({ volume, service }: Tenant): boolean {
    return service !== undefined && !this.directory.volumes[volume]?.isBacktracking;
  }

  /** A process that was frozen must not report a replica that its next message would stop. */
  protected reportActors(): ActorReport[] {
    for (const tenant of this.#tenants.values()) this.actors.fireDueLeases(tenant);
    return [...this.#tenants.values()].map((tenant) => {
      const { vdl: lsn, pgcl } = this.actors.stateOf(tenant)!.context;
      const storage = tenant.service?.storage;
      const pages = storage instanceof WriterStorage ? storage.pageCount : undefined;
      return {
        volume: tenant.volume,
        actor: tenant.actor,
        isReady: this.#isReady(tenant),
        lsn,
        ...pgcl && { pgcl },
        ...pages !== undefined && { pages },
        ...tenant.missingMark && { missingMark: tenant.missingMark },
      };
    });
  }

  protected override deliver(envelope: Envelope): void {
    if (this.#tenantOf(envelope) === undefined) return;
    // A cached page must not keep its whole packet in memory.
    this.#arriving = envelope.pieces?.map((one) => ({ ...one, bytes: Buffer.from(one.bytes) }));
    super.deliver(envelope);
  }

  protected follow(volume: VolumeId, step: ProtocolStep): void {
    const { actor, machine, event, after } = step;
    const tenant = this.#tenantOf({ volume, actor })!;
    if (machine === "watchdog") return;
    if (machine === "recovery") {
      if (event.type === "open") this.#recordFirstMembers(tenant, after.context.members);
    } else if (event.type === "attach" || machine === "writer" && event.type === "open") {
      this.#open(tenant);
    } else {
      tenant.service?.storage.follow(step, this.#arriving);
    }
  }

  /** A group's members may change while a recovery is under way that knows only the first. */
  #recordFirstMembers({ volume, actor }: Tenant, members: object): void {
    for (const pg of GROUPS.filter((one) => !(one in members))) {
      this.trace.add({
        kind: "membership-epoch",
        pg,
        mepoch: FIRST_EPOCH,
        instance: actor,
        volume,
        by: actor,
      });
    }
  }

  /** SQLite does not notice that its file has another history, so each writer gets a new engine. */
  #open(tenant: Tenant): void {
    tenant.service?.closing.abort(new Error("the volume has a new writer"));
    const closing = new AbortController();
    const give = (event: Message) => this.actors.give(tenant, event);
    this.#services++;
    const site = { clock: this.clock, limits: this.options.limits };
    const storage = tenant.epoch === undefined
      ? new ReplicaStorage(`q${this.#services}`, give, closing.signal, site)
      : new WriterStorage(`${tenant.volume}.${tenant.actor}`, give, closing.signal, site);
    tenant.service = { storage, closing, engine: new SqlEngine(storage, this.#pool) };
    this.clock.after(0, () => {
      if (storage instanceof WriterStorage && !closing.signal.aborted) {
        // A mark before the first commit shows that the volume has not changed while it had no writer.
        give({ type: "tellMark" });
        this.#closeReplicaOf(tenant.volume);
        this.options.platform.detach(storage.readSize());
      }
      this.report();
    });
  }

  /** An instance that writes a volume needs no replica of it. One that was promoted is gone already. */
  #closeReplicaOf(volume: VolumeId): void {
    for (const tenant of this.#tenants.values()) {
      if (tenant.volume !== volume || tenant.epoch !== undefined) continue;
      this.actors.give(tenant, { type: "close" });
    }
  }

  protected serve(from: ActorId, message: Message): void {
    const tenant = this.#tenantOf(from);
    if (tenant === undefined) return;
    if (message.type === "promoted") {
      // SQLite gets a new engine, so the cache that the replica offers is not used.
      this.#stop(tenant, "the instance has a new role");
    } else if (message.type === "logIsMissing") {
      tenant.missingMark = message.mark;
    } else if (message.type === "exit") {
      const isReplica = tenant.epoch === undefined;
      this.#stop(tenant, isReplica ? "the replica was closed" : "another writer has taken over");
    } else {
      return tenant.service?.storage.onMessage(message, this.#arriving);
    }
    this.clock.after(0, () => this.report());
  }

  /** A record that a recovery writes back has no bytes here. Its receiver gets them from a peer. */
  protected override pack(from: ActorId, event: Message): PackedMessage | undefined {
    const storage = this.#tenantOf(from)?.service?.storage as WriterStorage | undefined;
    if (event.type === "stream") return { event, pieces: storage?.pagesOf(event.records) ?? [] };
    if (event.type === "mark" || event.type === "sealed") {
      const readings = { atVdl: () => storage!.readingAt(event.point), now: () => storage!.now() };
      const reading = event.type === "mark"
        ? readings.atVdl()
        : this.options.contract.dateSeal(readings);
      return { event: { ...event, reading } };
    }
    if (event.type !== "store" && event.type !== "receive") return { event };
    const pieces = storage?.redoOf(event.record.lsn);
    return pieces && { event, pieces };
  }

  protected override recorded(volume: VolumeId): RecordedVolume {
    const timeOf = (txn: string) =>
      this.#tenants.values().map(({ service }) => service?.storage)
        .map((storage) => storage instanceof WriterStorage && storage.timeOf(txn)).find(Boolean);
    return {
      ...super.recorded(volume),
      needsVprev: true,
      timeOf: (txn) => microsOf(timeOf(txn) as Time),
    };
  }

  /** Has a writer send a mark. */
  #mark({ label, ...id }: MarkRequest): void {
    const storage = this.#tenantOf(id)?.service?.storage;
    if (!(storage instanceof WriterStorage)) throw new Refusal("the writer is not open");
    if (storage.hasOldCommit) this.actors.give(id, { type: "tellMark" });
    this.actors.give(id, { type: "tellMark", label });
  }

  /** The engine of a volume: that of the newest writer here, or else that of a replica. */
  #engineOf(name: string): SqlEngine {
    const volume = Object.keys(this.directory.volumes).find((id) =>
      this.directory.volumes[id]!.name === name
    );
    if (volume === undefined && this.directory.version > 0) {
      throw Object.assign(new Error(`there is no volume ${name}`), { code: "3D000" });
    }
    const [tenant] = [...this.#tenants.values()]
      .filter((one) => one.volume === volume && this.#isReady(one))
      .sort((a, b) => (b.epoch ?? 0) - (a.epoch ?? 0));
    if (tenant === undefined) throw new Error(`${this.name} has not opened ${name} yet`);
    return tenant.service!.engine;
  }
}
