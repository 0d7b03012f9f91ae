/**
 * The bounds of a size, for any shape of group.
 *
 * All states of six copies are too many for all but the smallest sizes. So, unless a size has `reach`,
 * the first writer and each recovery miss as many copies as their quorums can do without, each in
 * another AZ. No AZ is silent then, and the quorums overlap as little as they can.
 *
 * @module
 */
import {
  type Bounds,
  type GroupShape,
  isMetBy,
  type Member,
  type SegmentId,
  type WorkloadRecord,
} from "../../model/basics.ts";
import {
  AZS,
  type ForkBounds,
  groupOf,
  layoutOf,
  unsupportedCombinations,
} from "../../model/mod.ts";
import { GroupConfig } from "../monitor/group_config.ts";
import { type Addition, ADDITIONS, type GrownScope, type Size, sizeOfGrown } from "./sizes.ts";

/** Additions that change nothing without one of some others. */
const NEEDS: Partial<Record<Addition, readonly Addition[]>> = {
  damage: ["collection"],
  zombie: ["recovery", "backtrack"],
  later: ["recovery", "backtrack"],
};

/** Returns why a scope has no bounds with a shape, or undefined if it has. */
export function flawOf(scope: GrownScope, shape: GroupShape): string | undefined {
  const size = sizeOfGrown(scope);
  for (const [name, count] of Object.entries(size) as [Addition, number][]) {
    const { most } = ADDITIONS[name];
    if (count > most) return `it has more than ${most} of ${name}`;
    const needed = NEEDS[name];
    if (count > 0 && needed?.every((one) => !size[one])) return `${name} needs ${needed[0]}`;
  }
  if (size.fault && size.outage) return "an outage includes a fault";
  if (size.spread && size.reach) return "records that reach all copies are not spread";
  if (size.spread && workloadOf(size).flat().length < 2) return "spread needs two records";
  if (size.repair && (size.loss || size.change > 1)) return "a repair is the only change";
  const { members, write } = groupOf(layoutOf(shape, 0));
  if (size.change >= members.length) return "a change of members needs a copy that stays";
  const lost = worstLoss(shape);
  if (size.loss && lost.length === 0) return "the design survives no loss";
  if (size.repair && isMetBy(write, members, (one) => !lost.includes(one))) {
    return "every loss that the design survives leaves a write quorum, so it needs no repair";
  }
  const [unsupported] = unsupportedCombinations(boundsOf(scope, shape));
  return unsupported && `the model has no scope with ${unsupported}`;
}

/** The bounds of a scope without a flaw. */
export function boundsOf(scope: GrownScope, shape: GroupShape): ForkBounds {
  const size = sizeOfGrown(scope);
  const workload = workloadOf(size);
  const records = workload.flat();
  const pages = Object.fromEntries(records.map(({ page, pg }) => [page, pg]));
  const { azloss, nodeloss } = lossesOf(shape);
  const recovers = size.recovery + size.backtrack > 0;
  // Only full segments count for a fork.
  const counts = ({ kind }: Member) => scope.mechanism !== "clone" || kind === "full";
  const canWrite = (reached: Member[]) => isMetBy(shape.write, reached.filter(counts));
  // Without a recovery, the records take turns, or else an AZ would be silent.
  const unreached = records.map((_, nth) =>
    missedBy(size, shape, recovers && !size.spread ? -1 : -1 - nth, canWrite)
  );
  return {
    volume: { groups: size.group ? { p1: shape, p2: shape } : { p1: shape } },
    workload,
    // A recovery annuls LAL records. Without one, LAL holds back all but the first two.
    lal: BigInt(recovers ? records.length : Math.max(2, size.record + 1)),
    faults: size.outage ? { azs: azloss, copies: nodeloss } : { azs: 0, copies: size.fault },
    steps: size.queues ? "apart" : "merged",
    background: size.collection > 0 && (size.change || size.later ? "merged" : "paired"),
    forkAt: BigInt(workload[0]!.length),
    ...unreached[0]!.length > 0 && { unreached },
    ...size.damage && { damage: 1 },
    ...(size.reads || size.damage) && { reads: { pages } },
    ...size.replica && {
      replicas: { count: size.replica, pages: Object.keys(pages), views: 1, crash: !recovers },
    },
    ...recovers && { recovery: recoveryOf(size, shape, workload) },
    ...size.instance && { cluster: clusterOf(size) },
    ...size.change && changesOf(size, shape),
  };
}

function workloadOf({ commit, record, undo, group }: Size): WorkloadRecord[][] {
  const commits = Array.from({ length: commit }, (_, nth) => [{ commits: `T${nth + 1}` }]);
  const plain = (count: number) => Array.from({ length: count }, () => ({ page: "y" }));
  const first = [...plain(Math.ceil(record / 2)), ...commits[0]!, ...plain(Math.floor(record / 2))];
  let count = 0;
  return [...undo ? [[{ txn: commits[0]![0]!.commits }]] : [], first, ...commits.slice(1)].map((
    mtr,
  ) =>
    mtr.map((draft) =>
      group && count++ % 2 ? { ...draft, pg: "p2", page: "z" } : { pg: "p1", page: "x", ...draft }
    )
  );
}

function recoveryOf(
  size: Size,
  shape: GroupShape,
  workload: Bounds["workload"],
): NonNullable<Bounds["recovery"]> {
  const attempts = size.recovery + size.backtrack;
  const canRecover = (reached: Member[]) =>
    isMetBy(shape.write, reached) && isMetBy(shape.read, reached);
  const missed = Array.from(
    { length: attempts },
    (_, nth) => missedBy(size, shape, nth, canRecover),
  );
  const last = BigInt(workload.flat().length);
  // A backtrack undoes the last MTR, and the next ones go to the end of each branch in turn.
  const target = last - BigInt(workload.at(-1)!.length);
  const forwardTo = [last, last * 2n + 1n].slice(0, size.backtrack - 1);
  return {
    attempts,
    writer: size.zombie || size.change ? "alive" : "dead",
    workload: Array.from(
      { length: size.later },
      (_, nth) => [{ pg: "p1", page: "x", commits: `T${size.commit + nth + 1}` }],
    ),
    ...missed[0]!.length > 0 && (attempts === 1 ? { absent: missed[0]! } : { missedBy: missed }),
    ...size.backtrack && { backtrackTo: target },
    ...size.backtrack > 1 && { forwardTo },
    ...size.window && { windowStarts: target > 0n ? [target, last] : [last] },
  };
}

/** The writer, and readers that differ in tier and size. With three, one may be lost or retiered. */
function clusterOf({ instance }: Size): NonNullable<Bounds["cluster"]> {
  const instances = Object.entries({
    w1: { az: "A", tier: 1, size: 2 },
    r1: { az: "B", tier: 1, size: 1 },
    r2: { az: "C", tier: 1, size: 2 },
    r3: { az: "A", tier: 2, size: 2 },
  });
  return {
    instances: Object.fromEntries(instances.slice(0, instance + 1)),
    writer: "w1",
    readersLost: instance > 2 ? 1 : 0,
    retiers: instance > 2 ? [{ instance: "r1", tier: 0 }] : [],
  };
}

/** The copy that is replaced first. With 4 of 6, both the first writer and the recovery reach it. */
export function firstSuspectOf({ copies }: GroupShape): SegmentId {
  return copies.length > 1 ? "b1" : "a1";
}

/** A second change replaces the last copy of the first AZ, which may be a tail. */
function changesOf(size: Size, shape: GroupShape): Pick<Bounds, "membership" | "destroyed"> {
  const { members } = groupOf(layoutOf(shape, 0));
  const replace = (suspect: SegmentId) => {
    const { az } = members.find(({ segment }) => segment === suspect)!;
    const newcomer = `${suspect[0]}${Number(suspect.slice(1)) + shape.copies[AZS.indexOf(az!)]!}`;
    return { suspect, newcomer };
  };
  const first = firstSuspectOf(shape);
  const second = members.findLast(({ az, segment }) => az === AZS[0] && segment !== first);
  const suspects = size.change > 1 ? [first, second!.segment] : [first];
  const lost = worstLoss(shape);
  return {
    membership: {
      replacements: size.repair ? [] : suspects.map(replace),
      ...size.repair && { repairs: [lost.map(replace)] },
      transitions: 2 * size.change,
      steps: size.gradual ? "apart" : "merged",
      reversals: size.reversal > 0,
      discards: size.discard > 0,
    },
    ...size.repair && { destroyed: [lost] },
    ...size.loss && { destroyed: [lost.slice(0, 1), lost.slice(1)].filter((one) => one.length) },
  };
}

/** The losses that a shape states, or those that the monitor expects it to survive. */
function lossesOf(shape: GroupShape): GroupConfig {
  return GroupConfig.of({ pg: "p1", ...groupOf(layoutOf(shape, 0)) });
}

/** A largest loss that a shape must survive. It begins with the copy that is replaced first. */
function worstLoss(shape: GroupShape): SegmentId[] {
  const { azs, segments, azloss, nodeloss } = lossesOf(shape);
  const first = firstSuspectOf(shape);
  const [own, ...others] = [...azs.values()]
    .sort((a, b) => Number(b.includes(first)) - Number(a.includes(first)));
  const inAzs = (nodeloss > 0 ? [...others, own!] : [own!, ...others]).slice(0, azloss).flat();
  const nodes = [...new Set([first, ...segments])].filter((one) => !inAzs.includes(one));
  const lost = [...nodes.slice(0, nodeloss), ...inAzs];
  return lost.sort((a, b) => Number(b === first) - Number(a === first));
}

/**
 * The copies that an actor misses: as many as its quorums can do without, beginning with the AZ at an
 * index. The last AZ has the index -1.
 */
function missedBy(
  size: Size,
  shape: GroupShape,
  index: number,
  suffice: (reached: Member[]) => boolean,
): SegmentId[] {
  const { length } = shape.copies;
  const turnOf = ({ az }: Member) => (AZS.indexOf(az!) - index % length + length) % length;
  const missed: SegmentId[] = [];
  for (let nth = 0; !size.reach && nth <= size.group; nth++) {
    const { members } = groupOf(layoutOf(shape, nth));
    for (const { segment } of members.toSorted((a, b) => turnOf(a) - turnOf(b))) {
      const others = members.filter((one) => ![segment, ...missed].includes(one.segment));
      if (suffice(others)) missed.push(segment);
    }
  }
  return missed;
}
