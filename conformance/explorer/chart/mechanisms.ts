/**
 * The charts of the mechanisms. Each is cut out of the machines that run, and has only the
 * transitions that are tagged with its mechanism.
 *
 * @module
 */
import { type Mechanism, protocolMachines } from "../../../model/mod.ts";
import { type Chart, chartOf, type ChartState } from "./chart.ts";
import { excerptOf } from "./excerpt.ts";
import { recordView } from "./views.ts";

interface Recipe {
  /** The mechanism in two sentences. */
  readonly summary: string;
  /** The machines that have transitions of the mechanism. */
  readonly machines: readonly Parameters<typeof chartOf>[0][];
  readonly views?: readonly ChartState[];
}

/** Builds the chart of each mechanism, by name. */
export function mechanismCharts(): Readonly<Record<Mechanism, Chart>> {
  const { archiver, clone, failover, layers, recovery, restore, segment, volume, writer } =
    protocolMachines();
  return {
    "quorum-write": chartFrom("quorum-write", {
      summary: "A writer sends each log record to six segments, and waits until four have it. " +
        "A segment rejects a writer of an older epoch, so a replaced writer gets no quorum.",
      machines: [writer, segment],
    }),
    "ordered-commit": chartFrom("ordered-commit", {
      summary: "A client is told that its commit is durable once the commit's record, and every " +
        "record before it, is on four of six segments. The chart follows the oldest waiting commit.",
      machines: [writer],
    }),
    failover: chartFrom("failover", {
      summary: "A writer that is silent, or cut off from its disks, is replaced by an instance " +
        "with a higher epoch. Its recovery " +
        "fences the segments against the old writer, reads their logs, and keeps what is durable.",
      machines: [failover, recovery],
    }),
    backtrack: chartFrom("backtrack", {
      summary: "A backtrack is a recovery that cuts the log at an earlier point, within a " +
        "window of the recent past. The undone records are hidden, so that the volume can go " +
        "forward again, and erased by a recovery once the window has passed them.",
      machines: [volume],
      views: [recordView.root],
    }),
    clone: chartFrom("clone", {
      summary: "A clone shares the storage of its source up to one point of the log, so making " +
        "it copies nothing. Each volume writes its own log, and copies shared pages only to apply that log.",
      machines: [clone, segment, layers],
    }),
    backup: chartFrom("backup", {
      summary:
        "The archiver copies the durable log to a bucket all the time, and a manifest makes " +
        "each batch restorable. A restore fills new segments from the bucket alone, and is exact or refused.",
      machines: [archiver, restore],
    }),
  };
}

function chartFrom(name: Mechanism, { summary, machines, views = [] }: Recipe): Chart {
  const excerpts = machines.map((machine) =>
    excerptOf(chartOf(machine).root, ({ meta }) => Object(meta).mechanism === name)
  );
  const root: ChartState = {
    id: `${name} chart`,
    key: name,
    kind: "parallel",
    description: summary,
    tags: [],
    entry: [],
    exit: [],
    transitions: [],
    states: [...excerpts, ...views],
  };
  return { name, root, isBrief: true };
}
