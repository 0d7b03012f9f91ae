/**
 * `deno task record:etcd`: a trace from a live etcd cluster, as a file.
 *
 * @module
 */
import { type Options, readArguments, UsageError } from "../command.ts";
import { record } from "../etcd/recording.ts";
import type { Io } from "../terminal.ts";
import { recordToFile } from "./recording.ts";

export const options = {
  out: {
    type: "string",
    value: "FILE",
    summary: "Where the trace goes; compressed if it ends in .gz",
  },
  members: { type: "string", value: "3|5", summary: "The size of the cluster; default 3" },
  writes: {
    type: "number",
    value: "N",
    // After 100,000 entries etcd would send a new member a snapshot, which no WAL shows.
    ...{ from: 5, to: 5000 },
    summary: "Writes to wait for before and after each fault; default 50",
  },
  "force-new-cluster": {
    type: "boolean",
    summary: "In place of the faults, makes a member that lags a cluster of its own",
  },
  seed: {
    type: "number",
    value: "N",
    ...{ from: 0, to: 1_000_000_000 },
    summary: "Seed for the choice of members; default 1",
  },
  etcd: { type: "string", value: "PROGRAM", summary: "The etcd to run; default: the one on PATH" },
  json: { type: "boolean", summary: "Prints the summary as one JSON object" },
} as const satisfies Options;

/**
 * Records a trace into a file and gives the exit code. Throws a {@link UsageError} if it was used
 * wrongly or there is no etcd.
 */
export async function run(args: string[], io: Io): Promise<number> {
  const { values, positionals } = readArguments(args, options);
  if (positionals.length > 0) {
    throw new UsageError(
      `${positionals[0]} is not an option; did you mean --out ${positionals[0]}?`,
    );
  }
  const { out = "recordings/etcd.trace", json, members = "3" } = values;
  if (members !== "3" && members !== "5") {
    throw new UsageError(`--members takes 3 or 5, not ${members}`);
  }
  const forceNewCluster = values["force-new-cluster"] === true;
  return await recordToFile(
    { out, json },
    io,
    (controls) => record({ ...values, members: Number(members), forceNewCluster, ...controls }),
  );
}
