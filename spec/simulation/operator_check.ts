/**
 * Checks what the machines promise to an operator, and what no trace of the simulator shows: the
 * contents of a mark, the branch that the marks are on, and the result of a failover.
 *
 * @module
 */
import {
  type ClusterContext,
  type Epoch,
  FIRST_EPOCH,
  type Lsn,
  maxLsn,
  NO_LSN,
  type ProtocolStep,
} from "../../model/basics.ts";
import {
  type ClusterObserver,
  priorityOf,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import type { PageCheck } from "./page_check.ts";
import type { BrokenProperty } from "./properties.ts";

/** What a volume has acknowledged since its last backtrack. */
interface Acknowledged {
  /** The volume epoch of that backtrack. */
  readonly since: Epoch;
  last: Lsn;
  /** What `last` was when each mark was first asked for, by the mark's epoch and LSN. */
  readonly beforeMarks: Map<string, Lsn>;
}

const nothingSince = (since: Epoch): Acknowledged => (
  { since, last: NO_LSN, beforeMarks: new Map() }
);

/** Follows the marks and the failovers of all volumes. */
export class OperatorCheck implements ClusterObserver {
  /** The first broken promise. */
  wrong: BrokenProperty | undefined;
  readonly #acknowledged = new WeakMap<SimulatedVolume, Acknowledged>();
  /** The replica that each launch has named, by volume and epoch. */
  readonly #promoted = new Map<string, string | undefined>();
  readonly #log: Pick<PageCheck, "isAncestor">;

  constructor(log: Pick<PageCheck, "isAncestor">) {
    this.#log = log;
  }

  onEvent(): void {}

  onStep(volume: SimulatedVolume, step: ProtocolStep): void {
    for (const one of step.sent) {
      if (one.type === "launch") this.#promoted.set(`${volume.name} ${one.epoch}`, one.replica);
      if (one.type !== "marks" || step.event.type !== "sealed") continue;
      for (const marks of [one.marks, one.undoneMarks]) this.#checkBranch(volume, marks);
    }
    const isFailover = step.machine === "failover";
    const promoted = this.#promoted.get(`${volume.name} ${step.after.context.epoch}`);
    const why = isFailover ? flawOfFailover(step, promoted) : this.#flawOfMark(volume, step);
    if (why === undefined) return;
    const property = isFailover ? "right-writer" : "whole-marks";
    this.wrong ??= { property, why: `in ${volume.name}, ${why}` };
  }

  #checkBranch(volume: SimulatedVolume, marks: readonly Lsn[]): void {
    const stray = marks.find((mark) => !this.#log.isAncestor(volume, mark, marks.at(-1)!));
    if (stray === undefined) return;
    const why = `in ${volume.name}, the marks at LSNs ${stray} and ${
      marks.at(-1)
    } are on two branches`;
    this.wrong ??= { property: "marks-of-one-branch", why };
  }

  #flawOfMark(
    volume: SimulatedVolume,
    { event, before, after, sent }: ProtocolStep,
  ): string | undefined {
    if (event.type === "sealed" && after.context.epoch > before.context.epoch) {
      this.#acknowledged.set(volume, nothingSince(after.context.epoch));
      return undefined;
    }
    const known = this.#acknowledged.getOrInsertComputed(volume, () => nothingSince(FIRST_EPOCH));
    for (const message of sent) {
      if (message.type === "committed" && after.context.start.epoch >= known.since) {
        known.last = maxLsn(known.last, message.scn);
      }
      if (message.type !== "mark" && message.type !== "marked") continue;
      const { epoch, point } = message;
      const needed = known.beforeMarks.getOrInsert(`${epoch} ${point}`, known.last);
      if (message.type === "marked" && point < needed) {
        return `the mark at LSN ${point} lacks the earlier commit at LSN ${needed}`;
      }
    }
    return undefined;
  }
}

/** @param promoted The replica on which the writer of the machine's epoch was launched, if any. */
function flawOfFailover(
  { event, before, after }: ProtocolStep,
  promoted?: string,
): string | undefined {
  const old: ClusterContext = before.context;
  const now: ClusterContext = after.context;
  if (event.type === "choose") return flawOfChoice(now, event.instance);
  if (event.type === "promote" && now.epoch <= old.givenUp) {
    return `${now.writer} takes over in epoch ${now.epoch}, which fences no writer`;
  }
  if (event.type === "promote" && promoted !== undefined && now.writer !== promoted) {
    return `${now.writer} is taken for the writer, although ${promoted} was promoted`;
  }
  // The endpoints move in the steps that the machine gives itself, so they are right before any other.
  const isAtRest = before.matches("available") && !event.type.startsWith("point");
  return isAtRest ? flawOfEndpoints(old) : undefined;
}

function flawOfChoice({ readers, targets }: ClusterContext, chosen: string): string | undefined {
  if (targets.length > 1) return `both ${targets.join(" and ")} are chosen to take over`;
  const own = priorityOf(chosen);
  const better = Object.keys(readers).find((one) => {
    const { tier, size } = priorityOf(one);
    return tier === own.tier ? size > own.size : tier < own.tier;
  });
  return better && `${chosen} is chosen to take over, although ${better} has a higher priority`;
}

function flawOfEndpoints(cluster: ClusterContext): string | undefined {
  const { writer, readers, writerEndpoint, readerEndpoint } = cluster;
  if (writerEndpoint.join() !== writer) return `the writer endpoint does not lead to ${writer}`;
  const isMisled = Object.keys(readers).length > 0 && readerEndpoint.includes(writer);
  return isMisled ? `the reader endpoint leads to the writer ${writer}` : undefined;
}
