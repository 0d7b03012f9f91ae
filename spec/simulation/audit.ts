/**
 * The end of a simulated run. Once all faults have ended, every volume must heal and commit again,
 * every full segment and replica must serve every page, and every mark must be within reach.
 *
 * @module
 */
import type { Lsn, WriterContext } from "../../model/basics.ts";
import type { ReplicaContext, VolumeContext } from "../../model/mod.ts";
import {
  inspect,
  pagesOf,
  type Plan,
  type SimulatedCluster,
  type SimulatedVolume,
  type VolumeState,
} from "../../model/simulation/mod.ts";
import type { PageCheck } from "./page_check.ts";

/** The run that an audit drives. */
export interface AuditedRun {
  /** Takes a step. Returns false if the step is not enabled. */
  take(step: string): boolean;
  /** Runs without faults until `isOver`. False if the run fails, or stalls as `goal` says. */
  runUntil(goal: string, isOver: () => boolean): boolean;
}

const isBacktracking = (state: VolumeState) =>
  ["closing", "rewinding"].some((available) => state.is("volume", { available }));

/** Checks that a volume is open, has no change under way, and has no member without a disk. */
export function isHealthy({ destroyed }: SimulatedCluster, volume: SimulatedVolume): boolean {
  const state = inspect(volume);
  if (!state.is("volume", "available") || !state.writer(state.latestWriter)) return false;
  if (volume.delayed.length > 0 || isBacktracking(state)) return false;
  if (volume.origin && !state.is("clone", "sharing")) return false;
  return Object.keys(state.context<VolumeContext>("volume").pins).length === 0 &&
    volume.groups.every((pg) =>
      state.is(pg, "stable") && !state.membersOf(pg).some((one) => destroyed.has(one))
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

  /** After {@link checkService}, takes each volume to every mark, and reads each page there. */
  checkMarks(): boolean {
    return [...this.#cluster.volumes.values()].every((volume) =>
      this.#reachableMarks(volume).every((mark) =>
        this.#goTo(volume, mark) && this.#readAll(volume)
      )
    );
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
    const { name, groups } = volume;
    let lsn: Lsn | undefined;
    const isDone = ({ log, vdl, commitQueue }: WriterContext) =>
      commitQueue.length === 0 && vdl === lsn && log.at(-1)?.lsn === lsn;
    return this.#insist(volume, "acknowledges no commit", isDone, ({ commitQueue }) => {
      const step = `commit ${name} ${inspect(volume).latestWriter} ${groups[0]}.0`;
      if (commitQueue.length === 0 && this.#run.take(step)) lsn = volume.clients.allocated[0]!.lsn;
    });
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
    return volume.groups.flatMap((pg) => {
      const full = inspect(volume).membersOf(pg).filter((one) =>
        volume.placement[one]!.kind === "full"
      );
      return [...full, ...volume.replicas]
        .flatMap((source) => pagesOf(this.#plan, pg).map((page) => ({ source, page })));
    });
  }

  #read(volume: SimulatedVolume, source: string, page: string, vdl: Lsn): void {
    const state = inspect(volume);
    if (!volume.replicas.includes(source)) {
      this.#run.take(`read ${volume.name} ${state.latestWriter} ${page} ${source}`);
    } else if (state.context<ReplicaContext>(source).vdl === vdl) {
      this.#run.take(`read ${volume.name} ${source} ${page} any`);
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
    return this.#insist(volume, `does not go to its mark at LSN ${mark}`, isThere, () => {
      hasBegun ||= this.#run.take(`backtrack ${volume.name} ${mark}`);
    });
  }
}
