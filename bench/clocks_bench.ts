/**
 * Time and peak memory of `check` on a trace that is merged from seven skewed wall clocks: a writer
 * and six segments. With FOLDER, the revision that is checked out there is measured too.
 *
 *     deno run -A bench/clocks_bench.ts [FOLDER]
 *
 * @module
 */
import { Random } from "../checker/simulate.ts";
import { formatCount } from "../conformance/cli/terminal.ts";
import { formatUsages, HERE, measureCheck } from "./revisions.ts";

const COMMITS = 20_000;
const SEGMENTS = ["a1", "a2", "b1", "b2", "c1", "c2"];
/** In microseconds. Commits are closer together than the clock error, so their lines interleave. */
const CLOCK_ERROR = 2000;
const COMMIT_INTERVAL = 1000;
const MAX_DELAY = 400;

/** A correct run of 14 events a commit, sorted by the times that the nodes' own clocks gave. */
function mergedLines(): string[] {
  const random = new Random(1);
  const below = (limit: number) => Math.floor(random.fraction() * limit);
  const skews = new Map(["w", ...SEGMENTS].map((node) => [node, below(CLOCK_ERROR)]));
  const lines: { t: number; text: string }[] = [];
  const record = (node: string, trueTime: number, event: string) => {
    const t = trueTime + skews.get(node)!;
    lines.push({ t, text: `${event} by=${node} t=${t}` });
  };
  for (let lsn = 1; lsn <= COMMITS; lsn++) {
    const written = lsn * COMMIT_INTERVAL;
    record("w", written, `write lsn=${lsn} pg=p0 prev=${lsn - 1} txn=t${lsn} cpl commit`);
    const acks = SEGMENTS.map((seg) => {
      const stored = written + 1 + below(MAX_DELAY);
      const acked = stored + 1 + below(MAX_DELAY);
      record(seg, stored, `store seg=${seg} lsn=${lsn}`);
      record("w", acked, `ack seg=${seg} lsn=${lsn} scl=${lsn}`);
      return acked;
    });
    const fourthAck = acks.sort((a, b) => a - b)[3]!;
    record("w", fourthAck + 1, `commit-acked txn=t${lsn} scn=${lsn}`);
  }
  return lines.sort((a, b) => a.t - b.t).map(({ text }) => text);
}

const events = mergedLines();
const usages = await measureCheck([HERE, ...Deno.args], `clock=wall error=${CLOCK_ERROR}`, [
  "declares kinds=write,store,ack,commit-acked",
  "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c2@C write=4/all read=3/all",
  ...events,
]);
console.log(`${formatCount(events.length)} events from seven clocks: ${formatUsages(usages)}`);
