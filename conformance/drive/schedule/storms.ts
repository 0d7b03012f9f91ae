/**
 * The storms: short faults of a replicated store that follow each other without waiting for a commit. They
 * aim at kinds of moment, such as the first messages after a silence, and draw all else.
 *
 * @module
 */
import { crc32 } from "node:zlib";
import { Random } from "../../../checker/mod.ts";
import type { Store } from "../api/adapter.ts";
import { aDelayedSync, type Need, needingOneOf } from "./evidence.ts";
import { NodeLayout, nodeSetText } from "./node_sets.ts";
import {
  hasMechanism,
  hasVirtualTime,
  type Scenario,
  whyNoMechanism,
  whyNotTolerated,
} from "./scenario.ts";
import type { Schedule } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import {
  lackFor,
  supportedSteps,
  untestableIn,
  whyNoWatch,
  whyUnavailable,
  whyUnsupported,
} from "./support.ts";
import { perNode } from "./sweep.ts";
import { pick } from "./templates.ts";

/** The first takeovers of a run must succeed, and show how long the later ones should take. */
const FIRST_TAKEOVERS = ["isolate", "pause"].map((fault) =>
  `${fault} writer; takeover; commit 1; linger 50; heal all; linger 50`
);

/** A node can stay away until the log is trimmed, if that takes at most this many commits. */
const COMMITS_OF_ABSENCE = 200;

/** Storms are about the order of commits: values are small, and most reads have the key of the last write. */
const WORKLOAD = { maxValueSize: 100, keys: 2, clients: 1 };

/** The draws for the schedule of one run. */
class Dice {
  readonly #random: Random;

  constructor(readonly store: Store, seed: number) {
    this.#random = new Random(seed);
  }

  chance(share: number): boolean {
    return this.#random.fraction() < share;
  }

  /** A whole number, with each order of magnitude as likely as the next. */
  between(least: number, most: number): number {
    return Math.floor(least * ((most + 1) / least) ** this.#random.fraction());
  }

  /** One of those alternatives that the store can take, or no step. */
  oneOf(...alternatives: readonly string[]): string {
    const possible = alternatives.filter((one) => !whyUnsupported(parseSchedule(one), this.store));
    return pick(this.#random, possible) ?? "";
  }

  /** The largest sets without which the store must commit. The first has the run's first writer. */
  get toleratedSets(): string[] {
    return new NodeLayout(this.store).setsOf(this.store.tolerates.down).map(nodeSetText);
  }

  /** One of the {@link toleratedSets}. */
  get toleratedSet(): string {
    return pick(this.#random, this.toleratedSets)!;
  }

  /** One of some faults, mostly on the writer. */
  fault(names: readonly string[], others: readonly string[] = [this.toleratedSet]): string {
    const on = (sets: readonly string[]) =>
      this.oneOf(...sets.flatMap((set) => names.map((name) => `${name} ${set}`)));
    return this.chance(2 / 3) && on(["writer"]) || on(others);
  }
}

const ABSENCES = ["hold-traffic", "hold-traffic", "isolate", "pause"];
const CUTS = [...ABSENCES, "block-in", "block-out"];
const DEATHS = ["crash", "cut-power"];

/**
 * The start of an episode: the store works for a moment, with late messages if the episode has them. The
 * next fault often comes directly after an acknowledgement, of which only the writer knows.
 */
function calm(dice: Dice, late: string): string {
  return `${late}; linger ${dice.between(20, 150)}; ${dice.chance(0.5) ? "commit 1" : ""}`;
}

/** The first cut of an episode. Now and then a node stays away until the log is trimmed. */
function firstCut(dice: Dice, late: string): string {
  const { commits = Infinity, bytes } = dice.store.trimsLogAfter;
  const isLong = dice.chance(0.25) && commits <= COMMITS_OF_ABSENCE && bytes === undefined;
  if (isLong) return `${dice.fault(ABSENCES)}; clients 0; outgrow-log; clients 1`;
  return `${calm(dice, late)}; ${dice.fault(CUTS)}`;
}

/**
 * Cuts that relieve each other, so that every commit has a bare quorum, and each quorum has a member that
 * has just returned. A writer is cut off before it can reach that member.
 */
function cuts(dice: Dice, late: string): string {
  const steps = [firstCut(dice, late)];
  while (dice.chance(0.6)) {
    const next = dice.fault(CUTS);
    steps.push(next.endsWith("writer") ? `${next}; heal all-but-writer` : `heal all; ${next}`);
  }
  const lasting = steps.map((cut) => `${cut}; ${late}; linger ${dice.between(80, 300)}`);
  return `${lasting.join("; ")}; heal all`;
}

function restart(dice: Dice, late: string): string {
  return `${calm(dice, late)}; ${dice.fault(DEATHS, [dice.toleratedSet, "all"])}; heal all`;
}

/** A quorum hides a member that has stopped following. So the store must commit without each of some sets. */
function rollCall(dice: Dice, late: string): string {
  const sets = new Set([dice.toleratedSet, dice.toleratedSet, dice.toleratedSet]);
  const without = (set: string) => dice.oneOf(`hold-traffic ${set}`) || dice.oneOf(`pause ${set}`);
  const calls = [...sets].map((set) => `${without(set)}; commit 1; heal all`);
  return `${late}; linger ${dice.between(50, 200)}; heal all; ${calls.join("; ")}`;
}

function cutsOrRestart(dice: Dice, late: string): string {
  const faults = dice.chance(0.25) ? restart(dice, late) : cuts(dice, late);
  return dice.chance(0.5) ? `${faults}; ${rollCall(dice, late)}` : faults;
}

/**
 * The writer gets a fault. The node that begins the next election is stopped after a few messages, and the
 * other nodes are healed. That is repeated up to four times. An episode either only holds messages, or
 * also restarts nodes, because a rare sequence needs the same kind of fault at each step.
 */
function interruptedTakeovers(dice: Dice, late: string): string {
  const hasDeaths = dice.chance(0.4);
  const strike = () => {
    const ofCaller = hasDeaths && dice.chance(1 / 3) ? "crash caller" : "hold-traffic caller";
    const ofCallee = hasDeaths
      ? dice.oneOf("crash callee", "crash callee", "cut-power callee")
      : "";
    const faults = [dice.oneOf(ofCaller) || "hold-traffic caller", ofCallee].filter(Boolean).join(
      ", ",
    );
    return `during takeover at message ${1 + dice.between(1, 10)} ${faults}`;
  };
  const strikes = Array.from({ length: dice.between(1, 3) + Number(dice.chance(0.5)) }, strike);
  const departure = dice.fault([hasDeaths ? "crash" : "hold-traffic"]);
  // The last caller is replaced, or it is only slow, and goes on before the others notice.
  const ending = dice.chance(0.6)
    ? "heal all-but-caller; takeover"
    : `linger ${dice.between(20, 60)}`;
  const chain = strikes.join("; heal all-but-caller; ");
  return `${calm(dice, late)}; ${departure}; ${chain}; ${ending}; heal all`;
}

/**
 * All nodes but one tolerated set get slow syncs, and then the power is cut. The slow nodes return first,
 * so a commit that they acknowledged before its sync is missing.
 */
function slowSyncsAndPowerCut(dice: Dice, _late: string, nth: number): string {
  // The writer is slow in the first episode, and fast in the second.
  const first = [dice.toleratedSets[1], dice.oneOf("slow-sync all-but-writer") && "writer"];
  const set = first[nth] || dice.toleratedSet;
  // The wait outlasts a request from before the fault, and ends before the first slow sync does.
  return `slow-sync all-but-${set}; linger 300; cut-power all; heal all-but-${set}; takeover; ` +
    "heal all; commit 1";
}

interface Storm extends Pick<Scenario, "name" | "summary" | "mechanisms" | "groups"> {
  /** Steps that the store must be able to take. */
  readonly requires?: string;
  /** The name of a scenario with further runs, for which `--quick` has no time. */
  readonly sequel?: string;
  /** The share of the episodes that have late messages. */
  readonly lateShare: number;
  /** The most episodes of a run, and the time after which it begins no further one. Unit: timeouts. */
  readonly size: { readonly episodes: number; readonly timeouts: number };
  readonly lacks: Need;
  /**
   * Draws steps after which no node has a fault.
   *
   * @param late The step that begins late messages, or no step.
   */
  episode(dice: Dice, late: string, nth: number): string;
}

function stepsOf(storm: Storm, dice: Dice): Schedule {
  const { store } = dice;
  // In virtual time, waiting is free and only the transactions cost time, so a storm is shorter.
  const length = Math.ceil(storm.size.episodes / (hasVirtualTime(store) ? 4 : 1));
  const episodes = Array.from(
    { length },
    (_, nth) => storm.episode(dice, dice.chance(storm.lateShare) ? "delay-traffic all" : "", nth),
  );
  const isTimed = hasMechanism(store, "failover") && storm.lateShare > 0;
  const start = [
    "roam; stay-reading; commit 3",
    ...isTimed ? FIRST_TAKEOVERS.map((one) => dice.oneOf(one)) : [],
  ];
  return supportedSteps(parseSchedule([...start, ...episodes].join(";")), store);
}

/** A store without the faults that this machine lacks, unless a storm is pointless without them. */
function asTestable(store: Store, required: Schedule): Store {
  if (untestableIn({ seed: 0, steps: required }, store).length > 0) return store;
  const capabilities = store.capabilities.filter((name) => !(name in store.untestable));
  return { ...store, capabilities };
}

function scenarioOf(storm: Storm, runsFor: (store: Store) => number): Scenario {
  const { name, summary, mechanisms, groups, requires = "", size, lacks } = storm;
  return {
    name,
    summary,
    mechanisms,
    groups: ["storms", ...groups],
    lacks,
    plans(store, { seed, runs = runsFor(store) }) {
      const reason = (store.nodes.length === 1 ? "the store has one node" : undefined) ??
        whyNotTolerated(store, "node") ?? whyNoMechanism(store, mechanisms) ??
        whyUnsupported(parseSchedule(requires), store) ??
        (requires.includes("slow-sync") ? whyNoWatch(store) : undefined);
      const seeds = new Random(new Random(seed).next() + crc32(name));
      return reason ?? Array.from({ length: runs }, () => {
        const seed = seeds.next() >>> 1;
        const steps = stepsOf(storm, new Dice(asTestable(store, parseSchedule(requires)), seed));
        const seconds = size.timeouts * store.timeoutSeconds;
        return { seed, steps, seconds, workload: WORKLOAD };
      });
    },
  };
}

const ALL: readonly Storm[] = [
  {
    name: "storm",
    summary: "Short cuts, pauses and restarts follow each other, mostly on the writer. " +
      "Messages come late, and clients also use the other nodes.",
    mechanisms: ["quorum writes", "failover"],
    groups: [],
    requires: "crash node1",
    sequel: "more-storms",
    lateShare: 0.75,
    size: { episodes: 40, timeouts: 20 },
    lacks: needingOneOf([...new Set(CUTS), ...DEATHS]),
    episode: cutsOrRestart,
  },
  {
    name: "storm-of-elections",
    summary: "Each node that tries to take over is stopped at one of its first messages.",
    mechanisms: ["failover"],
    groups: ["late-messages"],
    requires: "during takeover at message 1 hold-traffic caller",
    sequel: "more-storms-of-elections",
    lateShare: 0.5,
    size: { episodes: 24, timeouts: 20 },
    lacks: needingOneOf(["at-message"]),
    episode: interruptedTakeovers,
  },
  {
    name: "slow-syncs-then-power-cuts",
    summary: "Most nodes have slow syncs, lose power, and must have every commit without the rest.",
    mechanisms: ["quorum writes"],
    groups: ["slow-disks", "power-cuts"],
    requires: "slow-sync node1; cut-power all",
    lateShare: 0,
    size: { episodes: 4, timeouts: 20 },
    lacks: needingOneOf(["cut-power"], aDelayedSync),
    episode: slowSyncsAndPowerCut,
  },
];

/** The number of runs of a sequel. Storms find the most, so they get about half of a whole suite's time. */
function runsOfSequel(store: Store): number {
  return hasVirtualTime(store) ? 3 : perNode(42, store);
}

/** Must a store commit while a node is down, and has this machine all faults of the storms? */
export function getsStorms(store: Store): boolean {
  const isTestable = ["hold-traffic", "cut-power", "slow-sync"].every((fault) =>
    (whyUnavailable(fault, store) ?? lackFor(fault, store)) === undefined
  );
  return isTestable && whyNotTolerated(store, "node") === undefined;
}

/** The scenarios with storms. */
export const STORMS: readonly Scenario[] = [
  ...ALL.map((storm) => scenarioOf(storm, () => 1)),
  ...ALL.filter(({ sequel }) => sequel).map((storm) =>
    scenarioOf({
      ...storm,
      name: storm.sequel!,
      summary: `Further runs of ${storm.name}.`,
      groups: [...storm.groups, "random"],
    }, runsOfSequel)
  ),
];
