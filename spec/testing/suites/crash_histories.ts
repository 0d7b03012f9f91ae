/**
 * Tests of the monitor against random histories with crashes, recoveries, and writers unaware that
 * they were replaced.
 *
 * @module
 */
import fc from "fast-check";
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { print } from "../../../traces/mod.ts";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../example_lines.ts";
import { nameOf } from "../case_table.ts";
import type { MonitorOptions } from "../../monitor/mod.ts";
import { CrashHistory, LAL, type ProtocolBug, type QuorumShape } from "../crash_histories.ts";
import { monitorAfter, traceOf } from "../verdicts.ts";

const KINDS = [
  ...["write", "store", "ack", "gossip", "pgcl", "vcl", "vdl", "commit-requested", "commit-acked"],
  ...["crash", "volume-epoch", "truncate", "recovery", "fence", "open"],
];

const THREE: QuorumShape = { groups: { p0: ["a1", "b1", "c1"] }, write: 2, read: 2 };
const SIX: QuorumShape = {
  groups: { p0: ["a1", "a2", "b1", "b2", "c1", "c2"] },
  write: 4,
  read: 3,
};
const TWO: QuorumShape = {
  groups: { p1: ["a1", "b1", "c1"], p2: ["a2", "b2", "c2"] },
  write: 2,
  read: 2,
};
const HEADERS = new Map([[THREE, THREE_COPIES], [SIX, SIX_COPIES], [TWO, TWO_GROUPS]]);

/** The trace of the history that these choices produce, without the `unseen` kinds. */
function traceOfHistory(
  shape: QuorumShape,
  choices: readonly number[],
  { bug, unseen = [] }: {
    readonly bug?: ProtocolBug;
    readonly unseen?: readonly string[];
  } = {},
): string {
  const history = new CrashHistory(shape, bug);
  for (const choice of choices) history.step(choice);
  const kinds = KINDS.filter((kind) => !unseen.includes(kind));
  const header = ["initial lsn=0", HEADERS.get(shape)!, `lal records=${LAL}`];
  const seen = history.events.filter(({ kind }) => kinds.includes(kind));
  return traceOf(`${kinds}; profile=aurora`, ...header, ...seen.map((event) => print(event)));
}

/** The invariants that are violated on the first line that has any violation. */
function broken(trace: string, options: MonitorOptions = {}): string[] {
  const { violations } = monitorAfter(trace, undefined, options);
  return violations.filter(({ line }) => line === violations[0]!.line)
    .map(({ invariant }) => invariant.code);
}

const steps = fc.array(fc.nat({ max: 1 << 20 }), { minLength: 200, maxLength: 200 });

const shapes = fc.constantFrom(THREE, TWO);

/** Each row has a bug, the invariant that it must violate first, and the shape to simulate. */
const CAUGHT: readonly (readonly [ProtocolBug, code: string, QuorumShape])[] = [
  ["cut at VCL", "R2", THREE],
  ["cut one CPL too low", "D1a", THREE],
  ["too few responders", "R7a", THREE],
  ["one group is not heard", "R7a", TWO],
  ["copies do not check epochs", "R3", SIX],
  ["read before the fence", "D1b", THREE],
  ["epoch on too few copies", "R4", SIX],
  ["the same epoch twice", "R4", SIX],
  ["range in memory only", "R9", THREE],
  ["ranges without versions", "R7b", SIX],
  ["gossip takes annulled records", "R1", THREE],
  ["epoch learned without the range", "R1", SIX],
  ["range ends with what was seen", "R5", THREE],
  ["range given again", "L1", THREE],
  ["link into the range", "L7a", THREE],
  ["no write-back", "D2", THREE],
];

/** Defines the tests for `runs` correct histories of each quorum shape, and the first `bugs` bugs. */
export function testCrashHistories(
  { runs, bugs = Infinity }: { runs: number; bugs?: number },
): void {
  describe("the trace checker accepts correct random crash histories, and catches planted recovery bugs", () => {
    const named = { "three segments": THREE, "six segments": SIX, "two groups": TWO };
    for (const [name, shape] of Object.entries(named)) {
      it(`the trace checker reports no violation in correct crash histories on ${name}`, () => {
        const counts = { recovery: 0, "commit-acked": 0, open: 0 };
        fc.assert(
          fc.property(steps, (choices) => {
            const trace = traceOfHistory(shape, choices);
            for (const [kind] of trace.matchAll(/^\S+/gm)) {
              if (kind in counts) counts[kind as "open"]++;
            }
            assertEquals(broken(trace), [], trace);
          }),
          { seed: 20187, numRuns: runs },
        );
        const { recovery, open, "commit-acked": acked } = counts;
        const met = recovery > 1.5 * runs && open > recovery && acked > runs / 4;
        assert(met, JSON.stringify(counts));
      });
    }

    it("correct crash histories violate no invariant, even if events go unrecorded or old records are dropped", () => {
      const unseen = [
        ["store"],
        ["store", "gossip"],
        ["ack"],
        ["write"],
        ["volume-epoch"],
        ["vdl"],
        [
          "truncate",
        ],
      ];
      fc.assert(
        fc.property(steps, fc.constantFrom([], ...unseen), shapes, (choices, unseen, shape) => {
          const trace = traceOfHistory(shape, choices, { unseen });
          assertEquals(broken(trace), [], unseen.join());
          assertEquals(broken(trace, { retain: 1 }), [], unseen.join());
        }),
        { seed: 20188, numRuns: Math.ceil(1.5 * runs) },
      );
    });

    for (const [bug, code, shape] of CAUGHT.slice(0, bugs)) {
      it(`${nameOf(code)} is the first to catch the planted crash recovery bug "${bug}"`, () => {
        const histories = fc.sample(steps, { seed: 12, numRuns: 400 });
        assert(
          histories.some((choices) =>
            broken(traceOfHistory(shape, choices, { bug })).includes(code)
          ),
        );
      });
    }
  });
}
