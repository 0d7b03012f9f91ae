/**
 * Code shared by all commands: option parsing, help and exit codes.
 *
 * @module
 */
import { parseArgs } from "node:util";
import parseDuration from "parse-duration";
import { nearest } from "../../traces/mod.ts";
import { redoubt } from "./installation.ts";
import { type Io, type Style, wrap } from "./terminal.ts";

/** One command in the list of commands. */
export interface CliCommand {
  /** The name that is typed after `redoubt` or `deno task`. */
  readonly name: string;
  /** The heading under which the help lists the command. */
  readonly group: string;
  /** What the command does, in one sentence. */
  readonly summary: string;
  /** The synopsis of the command's arguments. */
  readonly usage: string;
  /** A working example: the command's name and arguments. */
  readonly example: string;
  /** Imports the command's module on demand, which keeps start-up fast. */
  readonly load: () => Promise<CommandModule>;
}

/** What the module of a command supplies. */
export interface CommandModule {
  readonly options: Options;
  /** The names that the command accepts as arguments, listed in its help. */
  readonly names?: NamedArguments;
  /**
   * Runs the command and returns the exit code. Throws a {@link UsageError} for invalid arguments.
   */
  readonly run: (args: string[], io: Io) => Promise<ExitCode | number>;
}

/** Names that a command takes. */
export interface NamedArguments {
  /** The heading of the list, such as `Scopes`. */
  readonly title: string;
  /** Each name with its description. */
  readonly rows: readonly (readonly [string, string])[];
  /** Where to find the names that `rows` leaves out. */
  readonly more?: string;
}

/** The help of one command. */
export async function commandHelp(command: CliCommand, style: Style): Promise<string> {
  const { options, names } = await command.load();
  const all: Options = { ...options, help: { type: "boolean", summary: "Shows this help" } };
  const rows = Object.entries(all).map(([name, { value, summary }]) =>
    [`--${name}${value === undefined ? "" : ` ${value}`}`, summary] as const
  );
  return [
    ...wrap(command.summary, 78),
    "",
    `${style.strong("Usage")}    ${redoubt(command.name)} ${command.usage}`.trimEnd(),
    "",
    ...alignedRows(rows),
    "",
    ...names === undefined ? [] : [style.strong(names.title), ...alignedRows(names.rows), ""],
    ...names?.more === undefined ? [] : [names.more, ""],
    `${style.strong("Example")}  ${redoubt(command.example)}`,
    "",
  ].join("\n");
}

/** The help of the tool: its commands and exit codes. */
export function overviewHelp(commands: readonly CliCommand[], style: Style): string {
  const longest = Math.max(...commands.map(({ name }) => name.length));
  return [
    ...[...Map.groupBy(commands, ({ group }) => group)].flatMap(([group, same]) => [
      style.strong(group),
      ...alignedRows(same.map(({ name, summary }) => [name.padEnd(longest), summary])),
      "",
    ]),
    style.strong("Exit codes"),
    ...alignedRows(EXIT_CODE_MEANINGS.map(([code, meaning]) => [`${code}`, meaning])),
    "",
    `${style.strong("Usage")}    ${redoubt("COMMAND")} [--help] ...`,
    `${style.strong("Example")}  ${redoubt(commands[0]!.example)}`,
    "",
  ].join("\n");
}

/** Formats rows as two aligned columns, and wraps the second column. */
function alignedRows(rows: readonly (readonly [string, string])[]): string[] {
  const width = Math.max(...rows.map(([left]) => left.length));
  return rows.flatMap(([left, right]) =>
    wrap(right, 74 - width).map((line, i) => `  ${(i === 0 ? left : "").padEnd(width)}  ${line}`)
  );
}

/** Exit codes, the same for every command. */
export const EXIT = { holds: 0, violated: 1, unknown: 2, unreadable: 3, fault: 70 } as const;

/** One of {@link EXIT}. */
export type ExitCode = typeof EXIT[keyof typeof EXIT];

const EXIT_CODE_MEANINGS: readonly (readonly [ExitCode, string])[] = [
  [EXIT.holds, "every invariant that applies holds"],
  [EXIT.violated, "an invariant is violated"],
  [
    EXIT.unknown,
    "unknown: the trace cannot decide an invariant, or triggers none; a search did not end, " +
    "or missed a mutant or a witness",
  ],
  [
    EXIT.unreadable,
    "the input cannot be read, the output cannot be written, a model cannot be " +
    "explored, or wrong usage",
  ],
  [EXIT.fault, "a bug in redoubt"],
];

// Argument parsing is strict: an unknown option is an error that suggests the nearest option.

/** One option of a command. */
export interface Option {
  /** A `boolean` takes no value. A `list` takes comma-separated names and may be repeated. */
  readonly type: "boolean" | "string" | "number" | "list";
  /** What the value is called in the help, such as `CODE,...`. */
  readonly value?: string;
  /** What the option does, in a few words. */
  readonly summary: string;
  /** True for a `string` that may be given more than once. */
  readonly multiple?: boolean;
  /** The minimum of a `number` option. Default: 1. */
  readonly from?: number;
  /** The maximum of a `number` option. Default: no limit. */
  readonly to?: number;
  /** True if a `number` option accepts fractions. */
  readonly fraction?: boolean;
  /** The only options that may be combined with this option. Default: all. */
  readonly besides?: readonly string[];
}

/** The options of a command by name. */
export type Options = Readonly<Record<string, Option>>;

/** The options of a command whose jobs can be split among machines. */
export const SHARD_OPTIONS = {
  shard: {
    type: "string",
    value: "I/N",
    summary: "Runs only part I of N, and also saves its report for merge",
  },
  results: {
    type: "string",
    value: "DIR",
    summary: "The directory for --shard reports (default: shards)",
  },
} as const satisfies Options;

/** The names of the sharding options, for use in `besides`. */
export const SHARDING: readonly string[] = Object.keys(SHARD_OPTIONS);

type OptionValue<O extends Option> = O["type"] extends "boolean" ? boolean
  : O["type"] extends "number" ? number
  : O["type"] extends "list" ? readonly string[]
  : O extends { readonly multiple: true } ? readonly string[]
  : string;

/** The value of each option that was given. */
export type OptionValues<O extends Options> = { readonly [K in keyof O]?: OptionValue<O[K]> };

/** What was given on the command line. */
export interface ParsedArguments<O extends Options> {
  readonly values: OptionValues<O>;
  /** The arguments that are not options. */
  readonly positionals: readonly string[];
}

/** An error in how a command was used. The message says what is wrong and how to fix it. */
export class UsageError extends Error {
  override readonly name = "UsageError";
}

/** Is this an operating system error, or a missing Deno permission? */
export function isSystemError(error: unknown): error is Error {
  if (!(error instanceof Error)) return false;
  // An `import()` that Deno may not read throws a TypeError, which only its message identifies.
  const isKnownMessage = /\(os error \d+\)|^Requires read access/.test(error.message);
  return "syscall" in error || error.name === "NotCapable" || isKnownMessage;
}

/** The message of anything that was thrown. */
export function thrownMessage(error: unknown): string {
  return error instanceof Error ? error.message : `${error}`;
}

/** Describes a file error, without the file name and the error number. */
export function reasonOf(error: unknown): string {
  const message = thrownMessage(error);
  if (!(error instanceof Error && error.name === "NotCapable")) {
    return (/^E[A-Z]+: ([^,]+)/.exec(message)?.[1] ?? message.split(/:| \(/)[0]!).toLowerCase();
  }
  return `Deno allows it only with ${/--allow-\w+(?= flag$)/.exec(message) ?? "--allow-all"}`;
}

/**
 * Parses `args`.
 *
 * @throws {UsageError} If an option is unknown, has an invalid value, or conflicts with another.
 */
export function readArguments<const O extends Options>(
  args: readonly string[],
  options: O,
): ParsedArguments<O> {
  const { values, positionals } = parseStrictly([...args], options);
  for (const [name, option] of Object.entries(options)) {
    const value = values[name];
    if (value === undefined) continue;
    if (option.besides) rejectOtherOptions(name, option.besides, values);
    if (option.type === "number") values[name] = numberFrom(name, option, value as string);
    if (option.type === "list") values[name] = (value as string[]).join(",").split(/[\s,]+/);
  }
  return { values: values as OptionValues<O>, positionals };
}

function parseStrictly(args: string[], described: Options) {
  const options = Object.fromEntries(
    Object.entries(described).map(([name, { type, multiple = type === "list" }]) =>
      [name, { type: type === "boolean" ? type : "string", multiple }] as const
    ),
  );
  const { tokens } = parseArgs({ args, options, strict: false, tokens: true });
  for (const token of tokens) {
    if (token.kind !== "option" || Object.hasOwn(options, token.name)) continue;
    const near = suggestion(token.name, Object.keys(options), "--");
    throw new UsageError(`there is no option ${token.rawName}${near}`);
  }
  const single = tokens.flatMap((token) =>
    token.kind === "option" && token.value !== undefined && !options[token.name]!.multiple
      ? token.rawName
      : []
  );
  const repeated = single.find((name, at) => single.indexOf(name) < at);
  if (repeated !== undefined) throw new UsageError(`${repeated} may be given only once`);
  try {
    const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
    return { values: { ...values } as Record<string, unknown>, positionals };
  } catch (error) {
    if (!(error instanceof TypeError)) throw error;
    const sentence = error.message.split(/\.\s|\n/)[0]!.replace(/\.$/, "");
    throw new UsageError(sentence.charAt(0).toLowerCase() + sentence.slice(1));
  }
}

function rejectOtherOptions(
  name: string,
  besides: readonly string[],
  values: Readonly<Record<string, unknown>>,
): void {
  for (const other of Object.keys(values)) {
    if (other === name || besides.includes(other)) continue;
    throw new UsageError(`--${name} and --${other} cannot be given together`);
  }
}

function numberFrom(
  name: string,
  { from = 1, to = 1e15, fraction = false }: Option,
  text: string,
): number {
  const value = (fraction ? /^\d+(\.\d+)?$/ : /^\d+$/).test(text) ? Number(text) : NaN;
  if (value >= from && value <= to) return value;
  const range = to === 1e15 ? `from ${from} up` : `from ${from} to ${to}`;
  const kind = fraction ? "a number" : "a whole number";
  throw new UsageError(`--${name} takes ${kind} ${range}, not ${text || "nothing"}`);
}

/** Returns `; did you mean X?` for the nearest of `words`, or an empty string if none is close. */
export function suggestion(word: string, words: readonly string[], lead = ""): string {
  const near = nearest(word, words);
  return near === undefined ? "" : `; did you mean ${lead}${near}?`;
}

/** Formats the valid names for an error message: `; the scopes are` and a wrapped list. */
export function nameList(what: string, names: readonly string[]): string {
  return `; the ${what}s are\n${
    wrap(names.join(", "), 76).map((line) => `    ${line}`).join("\n")
  }`;
}

/**
 * Builds the error for an unknown name. The message suggests the nearest name, or lists all names.
 */
export function unknownName(what: string, name: string, names: readonly string[]): UsageError {
  return new UsageError(
    `there is no ${what} ${name}${suggestion(name, names) || nameList(what, names)}`,
  );
}

/** Formats results for `--json`. */
export function resultsAsJson(results: unknown): string {
  return `${JSON.stringify(results, null, 2)}\n`;
}

const MAX_HOURS = 72;

/** The seconds of a duration, such as `90s` or `7d`. Undefined for any other text. */
export function secondsIn(text: string): number | undefined {
  // `parseDuration` skips what it does not understand, so the form is checked first.
  return /^\d+(\.\d+)?[smhd]$/.test(text) ? parseDuration(text, "s")! : undefined;
}

/**
 * Reads a duration, such as `90s`. Unit of the result: seconds.
 *
 * @throws {UsageError} If the value of an option is no duration.
 */
export function durationOption(option: string, duration: string): number {
  const seconds = secondsIn(duration) ?? 0;
  if (seconds > 0 && seconds <= MAX_HOURS * 3600) return seconds;
  throw new UsageError(
    `--${option} takes a duration of up to ${MAX_HOURS}h, such as 90s or 10m, not ${duration}`,
  );
}
