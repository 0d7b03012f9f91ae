/**
 * What the benchmarks of planted bugs share: a case, and a run of `drive` on it.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { text as textOf } from "node:stream/consumers";
import type { DriveReport } from "../conformance/drive/suite/report/report.ts";
import { HERE } from "./processes.ts";

/** A store with a bug. As text, it is `STORE[,NAME=VALUE]...`. */
export interface Case {
  readonly store: string;
  /** The value of the variable `BUG`. */
  readonly bug: string;
  /** The start of the name of the only rule that counts. */
  readonly rule?: string;
  /** The export of the store's file that lacks the bug. */
  readonly correct?: string;
}

/** Parses a case. */
export function caseIn(text: string): Case {
  const [store = "", ...settings] = text.split(",");
  return { store, bug: "", ...Object.fromEntries(settings.map((one) => one.split("="))) };
}

/** How a run of `drive` is watched. */
export interface Watch {
  /** Called when a scenario fails. */
  readonly onFailure?: (scenario: string, rule: string) => void;
  /** Interrupts the suite. */
  readonly signal?: AbortSignal;
}

/** Runs `drive`, and returns its report, if it prints one. */
export async function runDrive(
  args: readonly string[],
  bug: string,
  { onFailure, signal }: Watch = {},
): Promise<DriveReport | undefined> {
  const task = ["task", "-q", "--config", `${HERE}/deno.json`, "drive"];
  const drive = spawn(Deno.execPath(), [...task, ...args, "--json"], {
    env: { ...Deno.env.toObject(), BUG: bug, NO_COLOR: "1" },
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  signal?.addEventListener("abort", () => Deno.kill(-drive.pid!, "SIGINT"));
  const ended = new Promise((resolve) => drive.once("close", resolve));
  const output = textOf(drive.stdout);
  for await (const line of createInterface(drive.stderr)) {
    if (line.startsWith("error")) console.log(line);
    const [, scenario, rule] = /^ +FAILED +(\S+) +([\w-]+)/.exec(line) ?? [];
    if (scenario && rule) onFailure?.(scenario, rule);
  }
  await ended;
  const json = await output;
  return json === "" ? undefined : JSON.parse(json);
}
