/**
 * `deno task record:postgres`: a trace from a live PostgreSQL, as a file.
 *
 * @module
 */
import { type Options, readArguments, UsageError } from "../command.ts";
import { record } from "../postgres/recording.ts";
import type { Io } from "../terminal.ts";
import { recordToFile } from "./recording.ts";

export const options = {
  out: {
    type: "string",
    value: "FILE",
    summary: "Where the trace goes; compressed if it ends in .gz",
  },
  quorum: {
    type: "string",
    value: "RULE",
    summary: 'The nodes that a commit waits for: "ANY n" or "FIRST n"; default "ANY 4"',
  },
  commit: {
    type: "string",
    value: "MODE",
    summary: "synchronous_commit: on (default), remote_apply, remote_write, local or off",
  },
  standbys: {
    type: "number",
    value: "N",
    ...{ from: 0, to: 6 },
    summary:
      "How many of the six nodes are real standbys, not log receivers; default 0, and 6 for remote_apply and --promote",
  },
  promote: {
    type: "string",
    value: "WHICH",
    summary: "Crashes the primary and promotes a standby: furthest or lagging",
  },
  transactions: {
    type: "number",
    value: "N",
    ...{ from: 10, to: 1_000_000 },
    summary: "Commits to wait for over all phases; default 1500",
  },
  stall: {
    type: "number",
    value: "SECONDS",
    ...{ from: 0, to: 600, fraction: true },
    summary: "How long commits stall while AZ+1 is frozen; default 2.5",
  },
  clients: {
    type: "number",
    value: "N",
    ...{ from: 2, to: 40 },
    summary: "Concurrent clients; default 8",
  },
  seed: {
    type: "number",
    value: "N",
    ...{ from: 0, to: 1_000_000_000 },
    summary: "Seed of the workload; default 1",
  },
  bindir: { type: "string", value: "DIR", summary: "Where PostgreSQL's programs are" },
  json: { type: "boolean", summary: "Prints the summary as one JSON object" },
} as const satisfies Options;

/**
 * Records a trace into a file and gives the exit code. Throws a {@link UsageError} if it was used
 * wrongly or there is no PostgreSQL.
 */
export async function run(args: string[], io: Io): Promise<number> {
  const { values, positionals } = readArguments(args, options);
  if (positionals.length > 0) {
    throw new UsageError(
      `${positionals[0]} is not an option; did you mean --out ${positionals[0]}?`,
    );
  }
  const { out = "recordings/postgresql.trace", json, ...settings } = values;
  return await recordToFile(
    { out, json, lsn: "hex" },
    io,
    (controls) => record({ ...settings, ...controls }),
  );
}
