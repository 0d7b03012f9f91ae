/**
 * `chart`: draws a mechanism or a machine of the model.
 *
 * @module
 */
import { extname } from "node:path";
import type { AnyStateMachine } from "xstate";
import { faults, protocolMachines, reader } from "../../../model/mod.ts";
import { clock, engine, geometry, instance, lifecycle, store } from "../../../model/service/mod.ts";
import { scopes } from "../../../spec/verification.ts";
import { mechanismCharts } from "./mechanisms.ts";
import { type Chart, chartOf, toJson, toMermaid, toSvg } from "./mod.ts";
import {
  type CommandModule,
  EXIT,
  type NamedArguments,
  nameList,
  type Options,
  readArguments,
  unknownName,
  UsageError,
} from "../../cli/command.ts";
import type { Io } from "../../cli/terminal.ts";
import { isStandardOutput, reportWritten, writeOutput } from "../../cli/files.ts";
import { designAmong, isDesignFile } from "../../check/design_file.ts";
import { chartOfDesign } from "./design.ts";

/** The function that draws a chart, for each extension of the output file. */
const WRITERS: Readonly<Record<string, (chart: Chart) => string | Promise<string>>> = {
  ".mmd": toMermaid,
  ".svg": toSvg,
  ".json": toJson,
};
const EXTENSIONS = Object.keys(WRITERS).join(", ");

const options = {
  out: {
    type: "string",
    value: "FILE",
    summary:
      `Writes to this file, in the format of its extension: ${EXTENSIONS}. JSON loads in XState's createMachine, but does not run: guards and actions are only names. Default: Mermaid on standard output`,
  },
  machine: {
    type: "boolean",
    summary: "Draws the whole machine, if a mechanism has the same name",
  },
} as const satisfies Options;

/** Every machine of the model. The charts do not depend on the volume, workload or fault budget. */
export const modelMachines: Readonly<Record<string, AnyStateMachine>> = {
  ...protocolMachines(),
  reader,
  faults: faults({ azs: 1, copies: 1 }),
  geometry: geometry({ groups: 1, limit: 6400 }),
  engine: engine(1),
  clock: clock(1),
  lifecycle: lifecycle({ relations: [], protection: false }),
  instance,
  store,
  ...Object.fromEntries(
    Object.values(scopes).filter(({ kind }) => kind.startsWith("neighbour"))
      .flatMap((scope) => Object.values(scope.machines()).map((machine) => [machine.id, machine])),
  ),
};

const mechanisms: Readonly<Record<string, Chart>> = mechanismCharts();

/** The mechanisms and the machines that the help lists. */
const names: NamedArguments = {
  title: "Mechanisms",
  rows: Object.values(mechanisms).map(({ name, root }) => [name, root.description!]),
  more: `Any machine can be drawn whole${nameList("machine", Object.keys(modelMachines))}`,
};

/** The machines of the file of nodes among some arguments, by role; undefined without such a file. */
export type MachinesOfNodes = (
  args: readonly string[],
) => Promise<Readonly<Record<string, AnyStateMachine>> | undefined>;

/** The command `chart`. */
export function chartCommand(machinesOfNodes: MachinesOfNodes): CommandModule {
  return { options, names, run: (args, io) => run(args, machinesOfNodes, io) };
}

function chartOfMachine(machine: AnyStateMachine): Chart {
  try {
    return chartOf(machine);
  } catch (cause) {
    throw new UsageError((cause as Error).message, { cause });
  }
}

/**
 * Draws one chart and returns the exit code. Throws a {@link UsageError} for an unknown name or
 * format, and for a file that cannot be written.
 */
async function run(args: string[], machinesOfNodes: MachinesOfNodes, io: Io): Promise<number> {
  const { values: { out = "-", machine }, positionals } = readArguments(args, options);
  const draw = isStandardOutput(out) ? toMermaid : WRITERS[extname(out).toLowerCase()];
  if (!draw) throw new UsageError(`${out} has no known extension: use one of ${EXTENSIONS}`);
  const ofNodes = await machinesOfNodes(positionals);
  const { design, others: [name, other] } = ofNodes
    ? { design: undefined, others: positionals.filter((one) => !isDesignFile(one)) }
    : await designAmong(positionals);
  const machines = ofNodes ?? modelMachines;
  const offered = machine || ofNodes ? {} : mechanisms;
  const known = Object.keys({ ...offered, ...machines });
  const noun = ofNodes ? "role" : machine ? "machine" : "chart";
  if (name === undefined) throw new UsageError(`no ${noun} is named${nameList(noun, known)}`);
  if (other !== undefined) throw new UsageError(`one ${noun} at a time, not ${name} and ${other}`);
  if (!known.includes(name)) throw unknownName(noun, name, known);
  const chart = offered[name] ?? chartOfMachine(machines[name]!);
  await writeOutput(
    out,
    "state chart",
    await draw(design ? chartOfDesign(chart, design) : chart),
    io,
  );
  reportWritten([out], io);
  return EXIT.holds;
}
