/**
 * `chart`: draws a machine of the model as Mermaid text, as an SVG image, or as JSON.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import {
  archive,
  backtrack,
  branch,
  cache,
  client,
  clock,
  cluster,
  copy,
  database,
  engine,
  faults,
  geometry,
  history,
  instance,
  lifecycle,
  membership,
  node,
  pages,
  reader,
  recovery,
  replica,
  segment,
  store,
  volume,
  writer,
} from "../../model/mod.ts";
import { type Chart, chartOf, chartToJson } from "../chart/chart.ts";
import { toMermaid } from "../chart/mermaid.ts";
import { toSvg } from "../chart/svg.ts";
import {
  EXIT,
  type NamedArguments,
  nameList,
  type Options,
  readArguments,
  unknownName,
  UsageError,
} from "../command.ts";
import { isStandardOutput, reportWritten, writeOutput } from "../files.ts";
import type { Io } from "../terminal.ts";

const FORMATS = ["mermaid", "svg", "json"] as const;
type Format = typeof FORMATS[number];

export const options = {
  format: {
    type: "string",
    value: FORMATS.join("|"),
    summary: "How to draw it; mermaid, unless --out ends in .svg or .json",
  },
  out: {
    type: "string",
    value: "FILE",
    summary: "Writes to this file; .mmd, .svg and .json select the format",
  },
} as const satisfies Options;

/** Every machine of the model. A chart is the same whatever the volume, the workload or the budget. */
export const modelMachines: Readonly<Record<string, AnyStateMachine>> = {
  volume,
  segment,
  writer: writer({ groups: {}, workload: [], lal: 0n }),
  reader,
  recovery: recovery({ groups: {}, lal: 0n }),
  cluster: cluster({ instances: {}, writer: "" }),
  replica,
  membership: membership({ members: [], placement: {} }),
  faults: faults({ azs: 1, copies: 1 }),
  branch,
  pages: pages(15),
  geometry: geometry({ groups: 1, limit: 6400 }),
  engine: engine(1),
  database,
  node,
  archive: archive({ retention: 1 }),
  clock: clock(1),
  history: history(1),
  backtrack: backtrack({ backtracks: 1, breaks: 1 }),
  copy,
  client: client([]),
  cache,
  lifecycle: lifecycle({ bonds: [], protection: false }),
  instance,
  store,
};

/** What the help lists. */
export const names: NamedArguments = {
  title: "Machines",
  rows: Object.values(modelMachines)
    .map(({ id, states }) => [id, Object.keys(states).join(", ") || "one state"]),
};

/**
 * Draws one machine and gives the exit code. Throws a {@link UsageError} for an unknown machine or
 * format, and for a file that cannot be written.
 */
export async function run(
  args: string[],
  io: Io,
  machines: Readonly<Record<string, AnyStateMachine>> = modelMachines,
): Promise<number> {
  const { values: { format, out }, positionals } = readArguments(args, options);
  const machine = machineNamed(positionals, machines);
  const text = await chartText(
    chartOf(machine),
    requestedFormat(format, isStandardOutput(out) ? undefined : out),
  );
  if (out === undefined) io.out(text);
  else {
    await writeOutput(out, "state chart", text, io);
    reportWritten([out], io);
  }
  return EXIT.holds;
}

function machineNamed(
  names: readonly string[],
  machines: Readonly<Record<string, AnyStateMachine>>,
): AnyStateMachine {
  const [name, ...others] = names;
  const known = Object.keys(machines);
  if (name === undefined) {
    throw new UsageError(`no machine is named${nameList("machine", known)}`);
  }
  if (others.length > 0) throw new UsageError(`one machine at a time, not ${names.join(" and ")}`);
  if (Object.hasOwn(machines, name)) return machines[name]!;
  throw unknownName("machine", name, known);
}

const FORMAT_BY_ENDING: Readonly<Record<string, Format>> = {
  ".svg": "svg",
  ".mmd": "mermaid",
  ".mermaid": "mermaid",
  ".json": "json",
};

/** What `--format` says, or the end of the file's name. */
function requestedFormat(format: string | undefined, out: string | undefined): Format {
  const known = FORMATS.find((one) => one === format);
  if (known) return known;
  if (format !== undefined) {
    throw new UsageError(`there is no format ${format}; the formats are ${FORMATS.join(", ")}`);
  }
  if (out === undefined) return "mermaid";
  const ending = FORMAT_BY_ENDING[/\.[^./\\]*$/.exec(out)?.[0].toLowerCase() ?? ""];
  if (ending) return ending;
  const endings = Object.keys(FORMAT_BY_ENDING).join(", ");
  throw new UsageError(
    `${out} does not tell its format: end it in one of ${endings}, or say --format`,
  );
}

async function chartText(chart: Chart, format: Format): Promise<string> {
  if (format === "svg") return await toSvg(chart);
  return format === "json" ? `${chartToJson(chart)}\n` : toMermaid(chart);
}
