/**
 * States per second of the model checker, on systems whose counts TLC and PRISM publish. A count
 * that differs is an error.
 *
 *     deno run bench/checker_bench.ts
 *
 * @module
 */
import { lamportMutex } from "../checker/examples/lamport_mutex.ts";
import { pnueliZuck } from "../checker/examples/mutual_exclusion.ts";
import { ewd998 } from "../checker/examples/termination_detection.ts";
import { twoPhaseCommit } from "../checker/examples/two_phase_commit.ts";
import { type Exploration, explore, type System } from "../checker/mod.ts";
import { formatCount } from "../conformance/cli/terminal.ts";

/** A system with published counts, and how to derive those counts from an exploration. */
interface Oracle {
  readonly system: System;
  readonly source: string;
  readonly published: readonly number[];
  readonly counted: (found: Exploration) => readonly number[];
}

/** Converts our counts to TLC's, which include the initial state in transitions and in depth. */
const asTlc = ({ states, transitions, depth }: Exploration) => [states, transitions + 1, depth + 1];

/**
 * Converts counts for a system with many initial states, which our checker reaches by one extra
 * move.
 */
const asTlcFromMany = (
  { states, transitions, depth }: Exploration,
) => [states - 1, transitions, depth];

const { symmetry: _, ...coinTossers } = pnueliZuck(5);

const ORACLES: readonly Oracle[] = [
  {
    system: ewd998(3),
    source: "TLC: TLA+ Examples, ewd998/EWD998PCal.cfg",
    published: [321_370, 2_808_396, 47],
    counted: asTlcFromMany,
  },
  {
    system: lamportMutex(3, 6),
    source: "TLC: TLA+ Examples, lamport_mutex/MCLamportMutex.cfg",
    published: [724_274, 2_729_079, 61],
    counted: asTlc,
  },
  {
    system: twoPhaseCommit(8),
    source: "TLC on TwoPhase.tla of the TLA+ Examples, 8 RMs",
    published: [1_745_408, 18_507_778, 26],
    counted: asTlc,
  },
  {
    system: coinTossers,
    source: "PRISM: case study mutual, 5 processes",
    published: [308_800],
    counted: ({ states }) => [states],
  },
];

/** Prints how many states there are and how fast they were counted. */
function measure(name: string, count: () => number): void {
  const start = performance.now();
  const states = count();
  const seconds = (performance.now() - start) / 1000;
  const rate = states / seconds;
  console.log(
    `${name.padEnd(46)} ${formatCount(states).padStart(9)} states ${
      seconds.toFixed(2).padStart(6)
    } s ` +
      `${formatCount(Math.round(rate)).padStart(9)} states/s`,
  );
}

console.log(`Deno ${Deno.version.deno}, V8 ${Deno.version.v8}, ${Deno.build.target}, one thread`);
for (const { system, source, published, counted } of ORACLES) {
  measure(system.name, () => {
    const found = explore(system);
    const counts = counted(found).join(", ");
    if (counts === published.join(", ")) return found.states;
    throw new Error(`${system.name}: ${counts}, but ${source} says ${published.join(", ")}`);
  });
}
