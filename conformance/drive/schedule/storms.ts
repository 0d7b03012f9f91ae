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
import { supportedSteps, whyNoWatch, whyUnsupported } from "./support.ts";
import { pick } from "./templates.ts";

/** The first takeover of a run shows how long the later ones should take. */
const FIRST_TAKEOVER = "isolate writer; takeover; linger 100; heal all; linger 100";

/** Storms are about the order of commits, for which small values are enough. Unit: bytes. */
const MAX_VALUE_SIZE = 100;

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

  /** One of the largest sets without which the store must commit. */
  get toleratedSet(): string {
    const sets = new NodeLayout(this.store).setsOf(this.store.tolerates.down);
    return nodeSetText(pick(this.#random, sets)!);
  }

  /** One of some faults, mostly on the writer. */
  fault(names: readonly string[], others: readonly string[] = [this.toleratedSet]): string {
    const on = (sets: readonly string[]) =>
      this.oneOf(...sets.flatMap((set) => names.map((name) => `${name} ${set}`)));
    return this.chance(2 / 3) && on(["writer"]) || on(others);
  }
}

const CUTS = ["hold-traffic", "hold-traffic", "isolate", "pause", "block-in", "block-out"];
const DEATHS = ["crash", "cut-power"];

/** A restart, or cuts that last about one takeover. A cut may begin before the last one has ended. */
function cutsOrRestart(dice: Dice): string {
  if (dice.chance(0.25)) return `${dice.fault(DEATHS, [dice.toleratedSet, "all"])}; heal all`;
  const cut = () => `${dice.fault(CUTS)}; linger ${dice.between(70, 250)}`;
  const steps = [cut()];
  while (dice.chance(0.5)) steps.push(cut().replace(";", "; heal all-but-writer;"));
  return `${steps.join("; ")}; heal all`;
}

/**
 * The writer gets a fault. The node that begins the next election is held or killed after a few messages,
 * and the other nodes are healed. That is repeated up to four times.
 */
function interruptedTakeovers(dice: Dice): string {
  const strike = () => {
    const ofCaller = dice.oneOf("hold-traffic caller", "hold-traffic caller", "crash caller");
    const ofCallee = dice.chance(1 / 3) ? dice.oneOf("crash callee", "cut-power callee") : "";
    const faults = [ofCaller, ofCallee].filter(Boolean).join(", ");
    return `during takeover at message ${1 + dice.between(1, 10)} ${faults}; heal all-but-caller`;
  };
  const strikes = Array.from({ length: dice.between(1, 3) + Number(dice.chance(0.5)) }, strike);
  const departure = dice.fault(["hold-traffic", "hold-traffic", "crash"]);
  return `${departure}; ${strikes.join("; ")}; takeover; heal all`;
}

/**
 * All nodes but one tolerated set get slow syncs, and then the power is cut. The slow nodes return first,
 * so a commit that they acknowledged before its sync is missing.
 */
function slowSyncsAndPowerCut(dice: Dice, nth: number): string {
  const fast = nth % 2 === 1 && dice.oneOf("slow-sync all-but-writer") ? "writer" : undefined;
  // The sets are numbered from the first writer, so in the first episode set 2 lacks the writer.
  const set = fast ?? (nth === 0 ? dice.toleratedSet.replace(/\d/, "2") : dice.toleratedSet);
  return `slow-sync all-but-${set}; linger 100; cut-power all; heal all-but-${set}; takeover; ` +
    "heal all; commit 1";
}

interface Storm extends Pick<Scenario, "name" | "summary" | "mechanisms" | "groups"> {
  /** Steps that the store must be able to take. */
  readonly requires?: string;
  /** For each run: the share of its episodes that have late messages. */
  readonly lateShares: readonly number[];
  /** The most episodes of a run, and the time after which it begins no further one. Unit: timeouts. */
  readonly size: { readonly episodes: number; readonly timeouts: number };
  readonly lacks: Need;
  /** Draws steps after which no node has a fault. */
  episode(dice: Dice, nth: number): string;
}

function stepsOf(storm: Storm, dice: Dice, lateShare: number): Schedule {
  const { store } = dice;
  // In virtual time, waiting is free and only the transactions cost time, so a storm is shorter.
  const length = Math.ceil(storm.size.episodes / (hasVirtualTime(store) ? 4 : 1));
  const episodes = Array.from({ length }, (_, nth) => [
    dice.chance(lateShare) ? "delay-traffic all" : "",
    `linger ${dice.between(20, 150)}`,
    storm.episode(dice, nth),
  ]);
  const isTimed = hasMechanism(store, "failover") && storm.lateShares.some(Boolean);
  const start = ["roam; stay-reading; commit 3", isTimed ? dice.oneOf(FIRST_TAKEOVER) : ""];
  return supportedSteps(parseSchedule([...start, ...episodes.flat()].join(";")), store);
}

function scenarioOf(storm: Storm): Scenario {
  const { name, summary, mechanisms, groups, requires = "", lateShares, size, lacks } = storm;
  return {
    name,
    summary,
    mechanisms,
    groups: ["storms", ...groups],
    lacks,
    plans(store, { seed, runs = lateShares.length }) {
      const reason = (store.nodes.length === 1 ? "the store has one node" : undefined) ??
        whyNotTolerated(store, "node") ?? whyNoMechanism(store, mechanisms) ??
        whyUnsupported(parseSchedule(requires), store) ??
        (requires.includes("slow-sync") ? whyNoWatch(store) : undefined);
      const seeds = new Random(new Random(seed).next() + crc32(name));
      return reason ?? Array.from({ length: runs }, (_, nth) => {
        const seed = seeds.next() >>> 1;
        const steps = stepsOf(storm, new Dice(store, seed), lateShares[nth % lateShares.length]!);
        const seconds = size.timeouts * store.timeoutSeconds;
        return { seed, steps, seconds, workload: { maxValueSize: MAX_VALUE_SIZE, clients: 1 } };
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
    lateShares: [0.75],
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
    lateShares: [0.5],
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
    lateShares: [0],
    size: { episodes: 3, timeouts: 20 },
    lacks: needingOneOf(["cut-power"], aDelayedSync),
    episode: slowSyncsAndPowerCut,
  },
];

/** Is a store replicated, so that it must commit while a node is down? */
export function getsStorms(store: Store): boolean {
  return whyNotTolerated(store, "node") === undefined;
}

/** The scenarios with storms. */
export const STORMS: readonly Scenario[] = ALL.map(scenarioOf);
