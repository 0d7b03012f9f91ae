/**
 * The operator's requests to a cluster. Each gives the machines the events that the simulator's operator
 * gives them, and answers when the volume serves again.
 *
 * @module
 */
import {
  type Epoch,
  FAILOVER_MONITOR,
  MAX_CLONES,
  VOLUME,
  type VolumeId,
} from "../../../model/protocol/mod.ts";
import { FIRST_NODES } from "../directory.ts";
import { Database } from "../disk/database.ts";
import type { HostOptions } from "../host/host.ts";
import type { MarkRequest } from "../instance/instance.ts";
import { Refusal } from "../net/network.ts";
import type { Clock } from "../platform/platform.ts";
import { ControlPlane } from "./control_plane.ts";
import { type BacktrackTarget, OPERATION_MS, type OperatorRequests } from "./requests.ts";
import { type ClusterStatus, statusOf } from "./status.ts";
import { type Moment, Timeline } from "./timeline.ts";

const POLL_MS = 4;
const RECONCILE_MS = 100;

/** How often a volume that changes gets a mark: the precision of a backtrack to a time. Unit: ms. */
const MARK_MS = 1000;

/** The name of a mark, and when it is not needed. */
type MarkOptions = Pick<MarkRequest, "unlessAsAt"> & { readonly name?: string | undefined };

/** A new mark, and the volume epoch in which it was set. */
type NewMark = Moment & { readonly epoch: Epoch };

/** The settings of the control plane. */
export interface ControlSettings {
  /** The name of the volume that a new cluster has. */
  readonly firstVolume: string;
  /** How far back a volume can go. Unit: seconds. */
  readonly window: number;
}

/** Starts the control plane. */
export async function startControlPlane(
  options: HostOptions,
  settings: ControlSettings,
): Promise<void> {
  const control = new ControlPlane(options, new Database(options));
  const operator = new ClusterOperator(control, settings);
  const requests = [
    "status",
    "marks",
    "failOver",
    "mark",
    "expire",
    "backtrack",
    "clone",
    "delete",
    "collect",
    "drain",
  ] as const;
  await control.start(
    Object.fromEntries(requests.map((name) => [name, operator[name].bind(operator)])),
  );
  control.clock.every(RECONCILE_MS, () => operator.reconcile());
  control.clock.every(MARK_MS, () => operator.keepMarks());
}

/** The requests. Each throws a {@link Refusal} if it has had no effect. */
export class ClusterOperator {
  readonly #control: ControlPlane;
  readonly #clock: Clock;
  readonly #settings: ControlSettings;
  readonly #timeline: Timeline;

  constructor(control: ControlPlane, settings: ControlSettings) {
    this.#control = control;
    this.#clock = control.clock;
    this.#settings = settings;
    this.#timeline = new Timeline(control.database);
  }

  /** Creates the first volume once its nodes are there, and looks after all volumes. */
  reconcile(): void {
    const { registry, supervisor } = this.#control;
    const isComplete = FIRST_NODES.every((node) => registry.isUp(node)) &&
      registry.upAmong("instances").length > 0;
    if (isComplete && registry.inventory.counts["v"] === undefined) {
      this.#control.create(this.#settings.firstVolume);
    }
    supervisor.reconcile();
    this.#control.flush();
  }

  /** Marks each volume that has changed, and lets its window begin at the last mark before the window's time. */
  keepMarks(): void {
    const start = this.#clock.wallTime() - 1000 * this.#settings.window;
    for (const volume of Object.keys(this.#control.directory.volumes)) {
      if (!this.#writerOf(volume)) continue;
      const { marks, undoneMarks } = this.#control.marksOf(volume);
      this.#timeline.keepOnly(volume, [...marks, ...undoneMarks]);
      const moments = this.#timeline.of(volume);
      const first = moments.findLastIndex(({ time }) => time < start);
      if (first >= 0) this.#retain(volume, moments.slice(first));
      this.#trySetMark(volume, { unlessAsAt: moments.at(-1)?.lsn });
    }
  }

  /** Lets the window of a volume shrink as far as it can without losing some moments. */
  #retain(volume: VolumeId, kept: readonly Moment[]): void {
    const marks = kept.map(({ lsn }) => lsn);
    this.#control.actors.give({ volume, actor: VOLUME }, { type: "retain", marks });
  }

  status(): ClusterStatus {
    return statusOf(this.#control);
  }

  /** The moments that a backtrack can go to, oldest first. */
  marks({ volume: name }: OperatorRequests["marks"]): (Moment & { readonly isUndone: boolean })[] {
    const volume = this.#idOf(name);
    const { marks, undoneMarks } = this.#control.marksOf(volume);
    const [current, undone] = [new Set(marks), new Set(undoneMarks)];
    return this.#timeline.of(volume).filter(({ lsn }) => current.has(lsn) || undone.has(lsn))
      .map((moment) => ({ ...moment, isUndone: undone.has(moment.lsn) }));
  }

  /** Replaces the writer. Returns the instance that has taken over. */
  async failOver({ volume: name }: OperatorRequests["failOver"]): Promise<string> {
    const volume = this.#idOf(name);
    const before = this.#control.registry.inventory.started[volume] ?? 0;
    this.#control.actors.give({ volume, actor: FAILOVER_MONITOR }, { type: "failOver" });
    return (await this.#untilWriter(volume, before, "the failover")).process;
  }

  /** Names the present state of a volume. */
  async mark({ volume: name, mark }: OperatorRequests["mark"]): Promise<Moment> {
    return await this.#markNow(name, mark);
  }

  /** Takes its name from a mark, so that `collect` no longer keeps the mark. */
  expire({ volume: name, mark }: OperatorRequests["expire"]): void {
    this.#timeline.unname(this.#idOf(name), mark);
    this.#control.flush();
  }

  /** Sets a mark, as soon as the volume has a writer. */
  #markNow(volumeName: string, name?: string): Promise<NewMark> {
    const volume = this.#idOf(volumeName);
    return this.#until(
      () => this.#trySetMark(volume, { name }),
      () => new Refusal(`${volumeName} has no writer`),
    );
  }

  #trySetMark(volume: VolumeId, options: MarkOptions): Promise<NewMark | undefined> {
    return this.#setMark(volume, options).catch(() => undefined);
  }

  async #setMark(
    volume: VolumeId,
    { unlessAsAt, name }: MarkOptions,
  ): Promise<NewMark | undefined> {
    const { network, directory, markAnswers } = this.#control;
    const writer = this.#writerOf(volume);
    if (writer === undefined) return undefined;
    const label = this.#control.newLabel();
    const request: MarkRequest = { volume, actor: writer.actor, label, unlessAsAt };
    markAnswers.set(label, undefined);
    using _ = { [Symbol.dispose]: () => markAnswers.delete(label) };
    const { endpoint } = directory.members[writer.process]!;
    if (!await network.call<boolean>(endpoint, "mark", request)) return undefined;
    const { point: lsn, time, epoch } = await this.#until(
      () => markAnswers.get(label),
      () => new Error("the mark is lost, or void"),
      MARK_MS,
    );
    const moment = { lsn, time, ...name !== undefined && { name } };
    this.#timeline.add(volume, moment);
    this.#control.flush();
    return { ...moment, epoch };
  }

  /** Takes a volume back or forward. Returns the moment that it has reached. */
  async backtrack({ volume: name, to }: OperatorRequests["backtrack"]): Promise<Moment> {
    const volume = this.#idOf(name);
    this.#momentAt(name, to);
    const before = this.#control.registry.inventory.started[volume]!;
    const moment = await this.#until(
      () => this.#tryToBacktrack(name, to),
      () => new Refusal(`a clone or another backtrack of ${name} is still under way`),
    );
    this.#timeline.add(volume, { lsn: moment.lsn, time: this.#clock.wallTime() });
    await this.#untilWriter(volume, before, "the backtrack");
    await this.#trySetMark(volume, {});
    return moment;
  }

  /** Returns the moment that a backtrack has begun to go to, unless the volume declines for now. */
  async #tryToBacktrack(name: string, to: BacktrackTarget): Promise<Moment | undefined> {
    // This mark is where a later backtrack can go forward to.
    const { epoch: seenEpoch } = await this.#markNow(name);
    const moment = this.#momentAt(name, to);
    const request = { type: "backtrack", target: moment.lsn, seenEpoch } as const;
    if (this.#control.actors.give({ volume: this.#idOf(name), actor: VOLUME }, request)) {
      return moment;
    }
    await this.#clock.sleep(RECONCILE_MS);
    return undefined;
  }

  #momentAt(volume: string, target: BacktrackTarget): Moment & { readonly isUndone: boolean } {
    const moments = this.marks({ volume });
    const moment = moments.findLast(({ name, time }) =>
      "mark" in target ? name === target.mark : time <= target.time
    );
    if (moment !== undefined) return moment;
    if ("mark" in target) throw new Refusal(`${volume} has no mark ${target.mark} within reach`);
    throw new Refusal(
      `${volume} cannot go back before ${
        new Date(moments[0]?.time ?? this.#clock.wallTime()).toISOString()
      }`,
    );
  }

  /** Makes the volume `as` from the present state of a volume, or from an earlier one. */
  async clone({ volume: name, as, at }: OperatorRequests["clone"]): Promise<void> {
    const source = this.#idOf(name);
    const { volumes } = this.#control.directory;
    if (Object.values(volumes).some((one) => one.name === as)) {
      throw new Refusal(`there is already a volume ${as}`);
    }
    const moment = at && this.#momentAt(name, at);
    if (moment?.isUndone) {
      throw new Refusal("a backtrack has undone that state, so it is out of reach for a clone");
    }
    const volume = this.#control.beginClone(source, as, moment?.lsn);
    if (!volumes[volume]) throw new Refusal(`a cluster has at most ${MAX_CLONES} clones`);
    const isOver = () => !volumes[volume] || this.#writerOf(volume) !== undefined;
    await this.#until(isOver, () => new Error(`the clone ${as} is not open yet`));
    if (!volumes[volume]) {
      throw new Refusal(`the clone has failed, because ${name} has no writer or no write quorum`);
    }
  }

  /** Deletes a volume, and waits until the nodes that are up have freed its pages. Its clones stay. */
  async delete({ volume: name }: OperatorRequests["delete"]): Promise<void> {
    const volume = this.#idOf(name);
    const { volumes } = this.#control.directory;
    // A clone that has not opened yet may still fail.
    const { started } = this.#control.registry.inventory;
    if (!Object.keys(volumes).some((other) => other !== volume && started[other])) {
      throw new Refusal(`${name} is the only volume`);
    }
    const ask = () =>
      !volumes[volume] || this.#control.actors.give({ volume, actor: VOLUME }, { type: "delete" });
    await this.#until(ask, () => new Refusal(`a clone of ${name} is still being made`));
    this.#timeline.keepOnly(volume, []);
    this.#control.flush();
    const { registry, directory: { version } } = this.#control;
    const hasFreed = (node: string) => registry.lastReportOf(node)!.report.version >= version;
    await this.#until(
      () => registry.upAmong("nodes").every(hasFreed),
      () => new Error(`${name} is deleted, but not every node has freed its pages yet`),
    );
  }

  /** Lets the window of a volume begin at its oldest named mark, or else now. */
  async collect({ volume: name }: OperatorRequests["collect"]): Promise<void> {
    await this.#markNow(name);
    const named = this.marks({ volume: name }).filter((one) => one.name !== undefined);
    this.#retain(this.#idOf(name), named);
  }

  /** Says whether a storage node is to give up its segments, for which another node of its AZ must be up. */
  drain({ node, isDrained }: OperatorRequests["drain"]): void {
    const { registry } = this.#control;
    const others = registry.inventory.drained.filter((one) => one !== node);
    registry.inventory.drained = isDrained ? [...others, node] : others;
    registry.touch();
    this.#control.flush();
  }

  #idOf(name: string): VolumeId {
    const { volumes } = this.#control.directory;
    const id = Object.keys(volumes).find((one) => volumes[one]!.name === name);
    if (id !== undefined) return id;
    throw new Refusal(
      `there is no volume ${name}; the volumes are ${
        Object.values(volumes).map((one) => one.name).join(", ")
      }`,
    );
  }

  /** The writer of a volume, if it serves. */
  #writerOf(volume: VolumeId) {
    const { registry, directory } = this.#control;
    const writer = registry.latestWriter(volume);
    return writer && registry.reportOn(writer)?.isReady &&
        !directory.volumes[volume]!.isBacktracking
      ? writer
      : undefined;
  }

  #untilWriter(volume: VolumeId, after: number, what: string) {
    const next = () => {
      const writer = this.#writerOf(volume);
      return writer && writer.epoch! > after ? writer : undefined;
    };
    return this.#until(
      next,
      () => new Error(`${what} has begun, and ends when an instance and a write quorum are up`),
    );
  }

  /** Repeats an attempt until it has a result. */
  async #until<Result>(
    attempt: () => Result | Promise<Result>,
    failure: () => Error,
    ms = OPERATION_MS,
  ): Promise<NonNullable<Result>> {
    const end = this.#clock.now() + ms;
    for (;;) {
      const result = await attempt();
      if (result) return result;
      if (this.#clock.now() > end) throw failure();
      await this.#clock.sleep(POLL_MS);
    }
  }
}
