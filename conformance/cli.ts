/**
 * The command-line entry point. Dispatches to a command, and turns any error into one message and
 * an exit code.
 *
 * @module
 */
import process from "node:process";
import {
  type Command,
  commandHelp,
  EXIT,
  isSystemError,
  overviewHelp,
  reasonOf,
  suggestion,
  UsageError,
} from "./cli/command.ts";
import { redoubt, shipped, VERSION } from "./cli/installation.ts";
import {
  type Io,
  OutputError,
  printable,
  printableLines,
  realIo,
  styleFor,
} from "./cli/terminal.ts";

/** Every command, in the order of the help. */
export const commands: readonly Command[] = [
  {
    name: "drive",
    summary: "Runs a store through workloads and faults, and checks what its clients read.",
    usage: "NAME [options] | [options] -- PROGRAM...",
    example: "drive model --seconds 5",
    load: () => import("./commands/drive.ts"),
  },
  {
    name: "check",
    summary: "Checks recorded traces and client histories, and explains each violation.",
    usage: "FILE|DIR|-... [options]",
    example: `check ${shipped("traces/conforming")}`,
    load: () => import("./commands/check.ts"),
  },
  {
    name: "verify",
    summary: "Explores the model, scope by scope, and checks every invariant on every step.",
    usage: "[SCOPE...] [options]",
    example: "verify tiny",
    load: () => import("./commands/verify.ts"),
  },
  {
    name: "simulate",
    summary: "Runs the model at full size with random faults, and checks every invariant.",
    usage: "[full|--swarm] [options]",
    example: "simulate full --seconds 5",
    load: () => import("./commands/simulate.ts"),
  },
  {
    name: "prove",
    summary:
      "Proves with a solver, for any size, that the rules of the protocol lose no acknowledged commit.",
    usage: "[options]",
    example: "prove --without quorums-meet",
    load: () => import("./commands/prove.ts"),
  },
  {
    name: "mutants",
    summary: "Injects bugs into the model, one at a time, and shows which invariant catches each.",
    usage: "[NAME...] [options]",
    example: "mutants",
    load: () => import("./commands/mutants.ts"),
  },
  {
    name: "merge",
    summary:
      "Combines the --shard results of check, drive, verify, simulate or mutants into one report, or lists which " +
      "shards are missing.",
    usage: "[DIR|FILE...] [options]",
    example: "merge shards",
    load: () => import("./commands/merge.ts"),
  },
  {
    name: "claims",
    summary:
      "Tests published claims about this storage design, and computes each verdict from evidence.",
    usage: "[ID...|WORD...] [options]",
    example: "claims 1-7",
    load: () => import("./commands/claims.ts"),
  },
  {
    name: "compare",
    summary:
      "Runs one workload on models of Aurora, classic PostgreSQL and MySQL, DSQL and designs with several writers, and compares the costs.",
    usage: "[options]",
    example: "compare",
    load: () => import("./commands/compare.ts"),
  },
  {
    name: "chart",
    summary: "Draws a state chart of a machine of the model.",
    usage: "MACHINE [options]",
    example: "chart segment --format svg --out segment.svg",
    load: () => import("./commands/chart.ts"),
  },
  {
    name: "explore",
    summary:
      "Opens a page on which to step through the model, a trace, a client history, the folder of a run of drive, or the counterexample of a claim.",
    usage: "[SCOPE|FILE|RUN|CLAIM|claims|compare] [options]",
    example: "explore --out redoubt.html",
    load: () => import("./commands/explore.ts"),
  },
  {
    name: "import",
    summary:
      "Turns logs of any system (JSON, CSV, Parquet, text) into a trace, through a mapping in " +
      "SQL.",
    usage: "MAPPING.sql LOG|DIR... [options]",
    example: `import --columns ${shipped("docs/examples/zookeeper/client.csv")}`,
    load: () => import("./commands/import.ts"),
  },
  {
    name: "demo",
    summary:
      "Explores a scope, checks the shipped traces, shows one violation, and drives the model.",
    usage: "",
    example: "demo",
    load: () => import("./commands/demo.ts"),
  },
];

/** Runs one command line and returns its exit code. Never throws. */
export async function run(args: readonly string[], io: Io): Promise<number> {
  const debug = ownArguments(args).includes("--debug");
  try {
    return await runCommand(debug ? args.toSpliced(args.indexOf("--debug"), 1) : args, io);
  } catch (error) {
    if (error instanceof UsageError) return reportUsageError(error, args[0], io);
    if (error instanceof OutputError) {
      io.err(`error: cannot write to standard output: ${reasonOf(error)}\n`);
      return EXIT.unreadable;
    }
    if (isSystemError(error) || isDuckDbIoError(error)) {
      io.err(`error: ${printable(error.message)}\n`);
      return EXIT.unreadable;
    }
    // Match these errors by name, because importing their modules would slow down every command.
    if (error instanceof Error && error.name === "ModelError") return reportModelError(error, io);
    if (error instanceof Error && ["AdapterError", "ProcessError"].includes(error.name)) {
      io.err(`error: ${printableLines(error.message)}\n`);
      return EXIT.unreadable;
    }
    return reportBug(error, debug, io);
  }
}

/** Returns the arguments before `--`. Later arguments are never options of Redoubt. */
function ownArguments(args: readonly string[]): readonly string[] {
  return args.slice(0, [...args, "--"].indexOf("--"));
}

/** DuckDB throws plain errors when the disk under its temporary folder is full. */
function isDuckDbIoError(error: unknown): error is Error {
  return error instanceof Error && /^IO Error: |Could not write file "/.test(error.message);
}

async function runCommand([name, ...args]: readonly string[], io: Io): Promise<number> {
  if (name === "--version") {
    io.out(`${VERSION}\n`);
    return EXIT.holds;
  }
  if (name === undefined || name === "--help" || name === "help") {
    io.out(overviewHelp(commands, styleFor(io.color)));
    return name === undefined ? EXIT.unreadable : EXIT.holds;
  }
  const command = commands.find((command) => command.name === name);
  if (command === undefined) {
    const near = suggestion(name, commands.map((command) => command.name));
    throw new UsageError(`there is no command ${name}${near}`);
  }
  if (ownArguments(args).includes("--help")) {
    io.out(await commandHelp(command, styleFor(io.color)));
    return EXIT.holds;
  }
  return await (await command.load()).run(args, io);
}

function reportUsageError(error: UsageError, name: string | undefined, io: Io): number {
  const known = commands.some((command) => command.name === name);
  const help = redoubt(known ? `${name} --help` : "--help");
  io.err(`error: ${printableLines(error.message)}\n  help: ${help}\n`);
  return EXIT.unreadable;
}

/** Reports an error in the model as bad input, and not as a bug in Redoubt. */
function reportModelError({ message }: Error, io: Io): number {
  io.err(`error: this model cannot be explored: ${message}\n`);
  return EXIT.unreadable;
}

function reportBug(error: unknown, debug: boolean, io: Io): number {
  const what = error instanceof Error ? `${error.name}: ${error.message}` : `${error}`;
  io.err(
    `error: this is a bug in redoubt: ${printable(what.split("\n")[0]!)}\n` +
      "  Please report it with this line, the command and the file.\n" +
      (debug ? "" : "  --debug shows where it happened.\n"),
  );
  if (debug && error instanceof Error) io.err(`${error.stack}\n`);
  return EXIT.fault;
}

if (import.meta.main) process.exit(await run(process.argv.slice(2), realIo()));
