/**
 * Measures which mechanisms are active on one volume at the same time, in runs of the full system.
 *
 * @module
 */
import type { MembershipContext, WriterContext } from "../../model/basics.ts";
import type { VolumeContext } from "../../model/mod.ts";
import {
  FULL,
  inspect,
  type Plan,
  type SimulatedCluster,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import type { CheckedRun } from "../simulation/run.ts";
import { runPlan } from "../simulation/swarm.ts";

type IsAtWork = (volume: SimulatedVolume, cluster: SimulatedCluster) => boolean;

/** Whether a recovery is in progress that no backtrack has started. */
function isFailingOver(volume: SimulatedVolume): boolean {
  const state = inspect(volume);
  const { rewind } = state.context<VolumeContext>("volume");
  return volume.instances.some((epoch) =>
    epoch !== rewind?.epoch && state.is(`w${epoch}`, "closed")
  );
}

/** The newest writer that is open. Replaced writers are ignored, as their records wait forever. */
const writersOf = (volume: SimulatedVolume): WriterContext[] =>
  volume.instances.flatMap((epoch) => inspect(volume).writer(`w${epoch}`) ?? []).slice(-1);

/** For each mechanism, the test for whether the mechanism is active. */
const MECHANISMS: Readonly<Record<string, IsAtWork>> = {
  // A record waits for its write quorum.
  "quorum writes": (volume) =>
    writersOf(volume).some(({ log, vcl }) => (log.at(-1)?.lsn ?? vcl) > vcl),
  // A commit record has its write quorum, and waits for an earlier record of another group.
  "ordered commit": (volume) =>
    writersOf(volume).some(({ log, pgcl, vdl }) =>
      log.some(({ lsn, pg, commits }) => commits && lsn > vdl && lsn <= pgcl[pg]!)
    ),
  failover: isFailingOver,
  backtrack: (volume) =>
    ["sealing", "closing", "rewinding"]
      .some((available) => inspect(volume).is("volume", { available })),
  // A clone of the volume is not open yet.
  clones: ({ name }, { volumes }) =>
    volumes.values().map(inspect).some((state) => {
      const cloner = state.local("clone");
      return cloner?.context.order.source === name && !cloner.matches("sharing");
    }),
  "membership change": (volume) =>
    volume.groups.some((pg) =>
      inspect(volume).context<MembershipContext>(pg).configuration.memberships.length > 1
    ),
  // A member has lost its disk.
  "disk loss": (volume, { destroyed }) =>
    volume.groups.some((pg) =>
      inspect(volume).membersOf(pg).some((member) => destroyed.has(member))
    ),
};

/** How often each pair of mechanisms was active at the same time. */
interface Overlaps {
  /**
   * Each pair of mechanisms, with the number of steps after which both were active on one volume.
   */
  readonly pairs: readonly { readonly mechanisms: readonly [string, string]; steps: number }[];
  /** The code of an invariant that a run violated. */
  readonly violated?: string;
}

/** The full system with more frequent operator actions, so that short runs cover every pair. */
const BUSY: Plan = {
  ...FULL,
  load: 2,
  rates: { ...FULL.rates, disk: 15, failover: 40, replacement: 20, backtrack: 40, clone: 30 },
};

/** The number of runs, and the steps in each. Runs are short, as a cluster rarely stays healthy. */
const RUNS = 8;
const STEPS = 1500;

/** Runs the full system under all invariants, and counts the overlaps. */
export function overlapsInFullSystem(): Overlaps {
  const mechanisms = Object.keys(MECHANISMS);
  const pairs = mechanisms.flatMap((one, nth) =>
    mechanisms.slice(nth + 1).map((other) => ({ mechanisms: [one, other] as const, steps: 0 }))
  );
  const count = ({ cluster, path }: CheckedRun) => {
    const atWork = [...cluster.volumes.values()].filter(({ groups }) => groups.length > 0)
      .map((volume) => mechanisms.filter((name) => MECHANISMS[name]!(volume, cluster)));
    for (const pair of pairs) {
      if (atWork.some((names) => pair.mechanisms.every((name) => names.includes(name)))) {
        pair.steps++;
      }
    }
    return path.length < STEPS;
  };
  const outcomes = Array.from({ length: RUNS }, (_, nth) => runPlan(BUSY, nth + 1, count));
  const violated = outcomes.find(({ failure }) => failure)?.failure?.property;
  return { pairs, ...violated && { violated } };
}
