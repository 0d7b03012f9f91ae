/**
 * The end of a simulated run. Once all faults have ended, every volume must heal and commit again,
 * every full segment and replica must serve every page, and cloning, backtracks and garbage
 * collection must still work.
 *
 * @module
 */
import { Random } from "../../model/checker/mod.ts";
import type { Lsn, WriterContext } from "../../model/basics.ts";
import type { ReplicaContext, SegmentContext, VolumeContext } from "../../model/mod.ts";
import {
  ARCHIVER,
  isIn,
  PRECISION,
  restorableTimes,
  timeOf,
  uptimeOf,
} from "../../model/protocol/mod.ts";
import {
  type ClusterStep,
  inspect,
  pagesOf,
  type Plan,
  type SimulatedCluster,
  type SimulatedVolume,
  STORAGE,
  type VolumeState,
} from "../../model/simulation/mod.ts";
import type { PageCheck } from "./page_check.ts";

/** The run that an audit drives. */
export interface AuditedRun {
  /** Takes a step. Returns false if the step is not enabled. */
  take(step: ClusterStep): boolean;
  /**
   * Runs without faults until `isOver`. False if the run fails, or stalls as `goal` says.
   *
   * @param cut A link that stays cut meanwhile.
   */
  runUntil(goal: string, isOver: () => boolean, cut?: string): boolean;
}

const isBacktracking = (state: VolumeState) =>
  ["sealing", "closing", "rewinding"].some((available) => state.is("volume", { available }));

/** Checks that a volume is open, has no change under way, and has no member without a disk. */
export function isHealthy({ destroyed }: SimulatedCluster, volume: SimulatedVolume): boolean {
  const state = inspect(volume);
  if (!state.is("volume", "available") || !state.writer(state.latestWriter)) return false;
  if (volume.delayed.length > 0 || isBacktracking(state)) return false;
  if (volume.origin && !state.is("clone", volume.restoredFrom ? "restored" : "sharing")) {
    return false;
  }
  return Object.keys(state.context<VolumeContext>("volume").pins).length === 0 &&
    volume.groups.every((pg) =>
      state.is(pg, { stable: "settled" }) && !state.membersOf(pg).some((one) => destroyed.has(one))
    );
}

/** How long a client waits before it repeats a request. Unit: ticks. */
const PATIENCE = 4;

/** Uses every volume as a client and an operator would. Each check ends at the first failure. */
export class Audit {
  readonly #cluster: SimulatedCluster;
  readonly #plan: Plan;
  readonly #pages: PageCheck;
  readonly #run: AuditedRun;
  /** The VDL of each volume when it last reached a goal. No client but the audit writes. */
  readonly #tips = new Map<SimulatedVolume, Lsn>();

  constructor(cluster: SimulatedCluster, plan: Plan, pages: PageCheck, run: AuditedRun) {
    this.#cluster = cluster;
    this.#plan = plan;
    this.#pages = pages;
    this.#run = run;
  }

  /** Waits until every volume is healthy, commits in each, and reads each page everywhere. */
  checkService(): boolean {
    const { volumes } = this.#cluster;
    for (const volume of [...volumes.values()]) {
      // A clone that fails is deleted.
      const isOver = () => !volumes.has(volume.name) || isHealthy(this.#cluster, volume);
      if (!this.#run.runUntil(`${volume.name} does not heal`, isOver)) return false;
    }
    return [...volumes.values()].every((volume) => this.#commit(volume) && this.#readAll(volume));
  }

  /** If the plan has partitions, cuts the oldest volume's writer off from storage until another commits. */
  checkCutOff(): boolean {
    if (!this.#plan.rates.partition) return true;
    const volume = [...this.#cluster.volumes.values()][0]!;
    const state = inspect(volume);
    const writer = state.latestWriter;
    const link = `${writer}>${STORAGE}`;
    const isReplaced = () => state.latestWriter !== writer && isHealthy(this.#cluster, volume);
    return this.#run.take({ do: "cut", link }) &&
      this.#run.runUntil(
        `${volume.name} keeps a writer that reaches no segment`,
        isReplaced,
        link,
      ) &&
      this.#run.take({ do: "heal", link }) && this.#commit(volume) && this.#readAll(volume);
  }

  /** After {@link checkService}, clones the oldest volume if the plan has clones, and uses the clone. */
  checkClone(): boolean {
    if (!this.#plan.rates.clone) return true;
    const { volumes } = this.#cluster;
    const source = [...volumes.values()][0]!;
    if (!this.#run.take({ do: "clone", volume: source.name })) return false;
    const clone = [...volumes.values()].at(-1)!;
    const isOpen = () => [source, clone].every((one) => isHealthy(this.#cluster, one));
    return this.#run.runUntil(`${source.name} cannot be cloned`, isOpen) &&
      this.#commit(clone) && this.#readAll(clone);
  }

  /** Takes each volume back to every mark and forward to the newest, and reads each page there. */
  checkMarks(): boolean {
    if (!this.#plan.rates.backtrack) return true;
    return [...this.#cluster.volumes.values()].every((volume) => {
      const marks = this.#reachableMarks(volume);
      const route = marks.length > 1 ? [...marks, marks[0]!] : marks;
      return route.every((mark) => this.#goTo(volume, mark) && this.#readAll(volume));
    });
  }

  /**
   * Gives up the marks, waits until the full segments have collected the log, and reads each page.
   * An open read view would keep the log, so the check needs a plan without replicas.
   */
  checkCollection(): boolean {
    if (!this.#plan.gc || this.#plan.replicas > 0) return true;
    return [...this.#cluster.volumes.values()].every((volume) =>
      this.#commit(volume) && (volume.options.backup === undefined || this.#archive(volume)) &&
      this.#collect(volume) && this.#readAll(volume)
    );
  }

  /**
   * Waits until the oldest volume's last commit can be restored, restores one of its times or snapshots,
   * and uses the new volume. It may also harm an object near the time that it asks for, or ask for a time that is too early, and the
   * restore may then be refused.
   *
   * @param seed Any number, which selects the target and the object.
   */
  checkRestore(seed: number): boolean {
    const { volumes } = this.#cluster;
    const source = [...volumes.values()][0]!;
    if (source.options.backup === undefined) return true;
    if (!this.#archive(source)) return false;
    if (!this.#cluster.hasSpares) return true;
    const random = new Random(seed);
    const pick = <Item>(items: readonly Item[]) => items[random.next() % items.length]!;
    const { name: volume, backup, clients: { restorable }, wallClock } = source;
    const periods = restorableTimes(restorable, wallClock.now);
    const times = periods.flatMap(({ from, to }) => [from, Math.floor((from + to) / 2), to]);
    const tooEarly = (periods[0]?.from ?? 0) - 1;
    let to = pick([...times, ...Object.keys(restorable.snapshots), "latest", tooEarly]);
    if (this.#plan.rates.bucket && random.fraction() < 0.5) {
      const { attempt, uptime } = pick(Object.values(backup.objects)).key;
      to = timeOf(restorable.clock, uptime) + pick([0, PRECISION]);
      this.#run.take({ do: pick(["lose-object", "damage-object"] as const), volume, attempt });
    }
    if (!this.#run.take({ do: "restore", volume, to: `${to}` })) return false;
    const restored = [...volumes.values()].at(-1)!;
    const mayBeRefused = backup.harmed.size > 0 || to === tooEarly;
    const isRefused = () => mayBeRefused && !volumes.has(restored.name);
    const isOver = () => isRefused() || isHealthy(this.#cluster, restored);
    return this.#run.runUntil(`${volume} cannot be restored to ${to}`, isOver) &&
      (isRefused() || this.#commit(restored) && this.#readAll(restored));
  }

  /** If the plan has restarts from old copies, copies the disks of the oldest volume. */
  copyDisks(): boolean {
    const volume = [...this.#cluster.volumes.keys()][0]!;
    return !this.#plan.rates.twin || this.#run.take({ do: "copy-disks", volume });
  }

  /** Rolls back the disks of {@link copyDisks}, and waits until a recovery opens or refuses the volume. */
  checkOldDisks(): boolean {
    const volume = [...this.#cluster.volumes.values()][0]!;
    if (volume.copiedDisks === undefined) return true;
    const state = inspect(volume);
    const isOver = () => volume.lacksLastMark || state.writer(state.latestWriter) !== undefined;
    return this.#run.take({ do: "roll-back-disks", volume: volume.name }) &&
      this.#run.runUntil(`${volume.name} is neither opened nor refused on old disks`, isOver);
  }

  /** Sets a mark at the tip with a right clock, and waits until an audit has found that mark whole. */
  #archive(volume: SimulatedVolume): boolean {
    const { name, clients } = volume;
    const state = inspect(volume);
    const present = () => uptimeOf(state.context<VolumeContext>("volume").clock ?? []);
    const before = present();
    const isMarked = ({ vdl }: WriterContext) =>
      present() > before && state.context<VolumeContext>("volume").backlog!.at(-1)!.lsn === vdl;
    const isArchived = (writer: WriterContext) =>
      isMarked(writer) && state.is(ARCHIVER, "idle") && clients.audited === present() &&
      !clients.restorable.lost.some((period) => isIn(period, present()));
    this.#run.take({ do: "set-clock", volume: name, ms: 0 });
    return this.#insist(volume, "does not archive its log", isArchived, (writer) => {
      if (isMarked(writer)) this.#run.take({ do: "audit", volume: name, actor: ARCHIVER });
      else this.#run.take({ do: "mark", volume: name, instance: state.latestWriter });
    });
  }

  /** Waits until no message is in flight. */
  awaitSilence(): boolean {
    const { volumes } = this.#cluster;
    const isSilent = () => volumes.values().every(({ inFlight }) => inFlight.length === 0);
    return this.#run.runUntil("the network does not fall silent", isSilent);
  }

  /** Waits until the group of the last commit has collected that commit. */
  #collect(volume: SimulatedVolume): boolean {
    const state = inspect(volume);
    const tip = this.#tips.get(volume)!;
    const isCollected = () =>
      this.#fullMembers(volume, volume.groups[0]!)
        .every((one) => state.context<SegmentContext>(one).collected >= tip);
    return this.#insist(volume, "does not collect its log", isCollected, ({ start, acks }) => {
      // After a change of members, only a write shows again that no tail segment is needed.
      const hasAcks = state.membersOf(volume.groups[0]!).some((one) => one in acks);
      if (this.#plan.tails && !hasAcks) this.#submit(volume);
      if ((start.keepFrom ?? tip) >= tip) return;
      this.#run.take({
        do: "narrow-window",
        volume: volume.name,
        instance: state.latestWriter,
        lsn: tip,
      });
    });
  }

  #fullMembers(volume: SimulatedVolume, pg: string): string[] {
    return inspect(volume).membersOf(pg).filter((one) => volume.placement[one]!.kind === "full");
  }

  /**
   * Repeats an attempt until a goal is reached. A suspicion from the time of the faults may still
   * replace the writer, so both are looked at only while the volume is quiet and has a writer.
   */
  #insist(
    volume: SimulatedVolume,
    goal: string,
    isReached: (writer: WriterContext) => boolean,
    attempt: (writer: WriterContext) => void,
  ): boolean {
    const state = inspect(volume);
    let next = volume.timers.now;
    return this.#run.runUntil(`${volume.name} ${goal}`, () => {
      const writer = volume.inFlight.length === 0 && state.writer(state.latestWriter);
      if (!writer) return false;
      if (isReached(writer)) {
        this.#tips.set(volume, writer.vdl);
        return true;
      }
      if (volume.timers.now < next) return false;
      next = volume.timers.now + PATIENCE;
      attempt(writer);
      return false;
    });
  }

  #commit(volume: SimulatedVolume): boolean {
    let lsn: Lsn | undefined;
    const isDone = ({ log, vdl, commitQueue }: WriterContext) =>
      commitQueue.length === 0 && vdl === lsn && log.at(-1)?.lsn === lsn;
    return this.#insist(volume, "acknowledges no commit", isDone, ({ commitQueue }) => {
      if (commitQueue.length === 0 && this.#submit(volume)) lsn = volume.clients.allocated[0]!.lsn;
    });
  }

  #submit(volume: SimulatedVolume): boolean {
    const instance = inspect(volume).latestWriter;
    const pages = [`${volume.groups[0]}.0`];
    return this.#run.take({ do: "commit", volume: volume.name, instance, pages });
  }

  /** Reads every page as of the writer's VDL from every full segment and from every replica. */
  #readAll(volume: SimulatedVolume): boolean {
    const read = new Set<string>();
    const vdl = this.#tips.get(volume)!;
    this.#pages.onRead = (one) => {
      if (one.volume === volume && one.at === vdl) read.add(`${one.source} ${one.page}`);
    };
    const unread = () =>
      this.#reads(volume).filter(({ source, page }) => !read.has(`${source} ${page}`));
    const goal = "does not serve every page from every full segment and replica";
    return this.#insist(volume, goal, () => unread().length === 0, () => {
      for (const { source, page } of unread()) this.#read(volume, source, page, vdl);
    });
  }

  /** Each page, with each full member of its group and with each replica. */
  #reads(volume: SimulatedVolume): { source: string; page: string }[] {
    return volume.groups.flatMap((pg) =>
      [...this.#fullMembers(volume, pg), ...volume.replicas]
        .flatMap((source) => pagesOf(this.#plan, pg).map((page) => ({ source, page })))
    );
  }

  #read(volume: SimulatedVolume, source: string, page: string, vdl: Lsn): void {
    const state = inspect(volume);
    if (!volume.replicas.includes(source)) {
      this.#run.take({
        do: "fetch",
        volume: volume.name,
        instance: state.latestWriter,
        page,
        source,
      });
    } else if (state.context<ReplicaContext>(source).vdl === vdl) {
      this.#run.take({ do: "read", volume: volume.name, instance: source, page });
    }
  }

  /**
   * The marks to visit, newest first. Going forward gives up the marks of the current branch, and
   * going back gives up the undone marks, so a volume that has undone marks goes forward. Which marks
   * are on a branch is taken from the log, not from the volume's own list.
   */
  #reachableMarks(volume: SimulatedVolume): Lsn[] {
    const { everMarked, undoneMarks } = volume.clients;
    const { keepFrom } = inspect(volume).context<VolumeContext>("volume");
    const tip = undoneMarks.at(-1) ?? this.#tips.get(volume)!;
    return [...everMarked]
      .filter((mark) => mark >= keepFrom! && this.#pages.isAncestor(volume, mark, tip))
      .sort((a, b) => Number(b - a));
  }

  #goTo(volume: SimulatedVolume, mark: Lsn): boolean {
    let hasBegun = false;
    const isThere = ({ vdl }: WriterContext) =>
      hasBegun && vdl === mark && isHealthy(this.#cluster, volume);
    return this.#insist(volume, `does not go to its mark at LSN ${mark}`, isThere, ({ start }) => {
      const { epoch } = start;
      hasBegun ||= this.#run.take({ do: "backtrack", volume: volume.name, lsn: mark, epoch });
    });
  }
}
