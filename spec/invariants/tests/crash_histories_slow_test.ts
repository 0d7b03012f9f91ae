import fc from "fast-check";
import { assert, assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { print } from "../../../traces/mod.ts";
import { SIX_COPIES, THREE_COPIES, TWO_GROUPS } from "../../testing/example_lines.ts";
import type { MonitorOptions } from "../../monitor/mod.ts";
import {
  CrashHistory,
  LAL,
  type ProtocolBug,
  type QuorumShape,
} from "../../testing/crash_histories.ts";
import { examples } from "../../testing/runs.ts";
import { monitorAfter, traceOf } from "../../testing/verdicts.ts";

/** Random histories with crashes, recoveries, and writers unaware that they were replaced. */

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

/**
 * Each row has a bug's number in the catalogue of mutations, the bug, the invariant that it must
 * violate first, and the quorum shape to simulate.
 */
const CAUGHT: readonly (readonly [number: string, ProtocolBug, code: string, QuorumShape])[] = [
  ["19", "cut at VCL", "R2", THREE],
  ["20", "cut one CPL too low", "D1a", THREE],
  ["21", "too few responders", "R7a", THREE],
  ["22", "one group is not heard", "R7a", TWO],
  ["23", "copies do not check epochs", "R3", SIX],
  ["25", "read before the fence", "D1a", THREE],
  ["26", "epoch on too few copies", "R4", SIX],
  ["27", "the same epoch twice", "R4", SIX],
  ["28", "range in memory only", "R9", THREE],
  ["28", "ranges without versions", "R7b", SIX],
  ["29", "gossip takes annulled records", "R1", THREE],
  ["30", "epoch learned without the range", "R1", SIX],
  ["31", "range ends with what was seen", "R5", THREE],
  ["32", "range given again", "L1", THREE],
  ["33", "link into the range", "L7a", THREE],
  ["34", "no write-back", "D2", THREE],
];

describe("a history of crashes and recoveries", () => {
  const named = { "three copies": THREE, "six copies": SIX, "two groups": TWO };
  for (const [name, shape] of Object.entries(named)) {
    it(`on ${name} breaks no invariant (property)`, () => {
      const counts = { recovery: 0, "commit-acked": 0, open: 0 };
      fc.assert(
        fc.property(steps, (choices) => {
          const trace = traceOfHistory(shape, choices);
          for (const [kind] of trace.matchAll(/^\S+/gm)) {
            if (kind in counts) counts[kind as "open"]++;
          }
          assertEquals(broken(trace), [], trace);
        }),
        { seed: 20187, numRuns: examples(200) },
      );
      const { recovery, open, "commit-acked": acked } = counts;
      const met = recovery > examples(300) && open > recovery && acked > examples(50);
      assert(met, JSON.stringify(counts));
    });
  }

  it("breaks none either where kinds are left out, or most records are pruned (property)", () => {
    const unseen = [["store"], ["store", "gossip"], ["ack"], ["write"], ["volume-epoch"], ["vdl"], [
      "truncate",
    ]];
    fc.assert(
      fc.property(steps, fc.constantFrom([], ...unseen), shapes, (choices, unseen, shape) => {
        const trace = traceOfHistory(shape, choices, { unseen });
        assertEquals(broken(trace), [], unseen.join());
        assertEquals(broken(trace, { retain: 1 }), [], unseen.join());
      }),
      { seed: 20188, numRuns: examples(300) },
    );
  });

  for (const [number, bug, code, shape] of CAUGHT) {
    it(`with bug ${number}, ${bug}, breaks ${code} first`, () => {
      const histories = fc.sample(steps, { seed: 12, numRuns: 400 });
      assert(
        histories.some((choices) => broken(traceOfHistory(shape, choices, { bug })).includes(code)),
      );
    });
  }
});
