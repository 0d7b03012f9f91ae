/**
 * What one run leaves of one node: its log, and the evidence that the store has used its disk.
 *
 * @module
 */
import { appendFileSync, fchownSync, openSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { RunBucket } from "../testbed/s3/storage.ts";
import type { NodeReport } from "../api/adapter.ts";
import { partOf, printedLines, reasonOfExitIn, TESTBED_NOTE } from "../protocol/node_logs.ts";
import { filesOf } from "../testbed/files.ts";
import type { Machine } from "../testbed/machine.ts";
import { unlessThrows } from "../testbed/system.ts";
import { WriteWatch } from "../testbed/write_watch.ts";

/** How many lines of a node's log a report quotes, and how many characters of each. */
const LOG_LINES = 6;
const LOG_COLUMNS = 300;
/** How much of the end of a log is searched for those lines. Unit: bytes. */
const LOG_TAIL = 2 ** 15;

/** How much of a log is searched for the reason of an exit. Unit: bytes. */
const LOG_SEARCHED = 2 ** 20;

/** The record of a node. */
export class NodeRecord {
  /** The folder of the run's data. */
  readonly dir: string;
  /** The bucket of the run, if the store has one. */
  bucket: RunBucket | undefined;
  readonly #name: string;
  readonly #machine: Machine;
  /** The path of the log, without its extension. */
  readonly #stem: string;
  readonly #onDisk: WriteWatch;
  readonly #elsewhere: WriteWatch;

  /** @param logs The run's folder for logs. */
  constructor(name: string, machine: Machine, logs: string, dir = machine.disk.dir) {
    this.dir = dir;
    this.#name = name;
    this.#machine = machine;
    this.#stem = `${logs}/${encodeURIComponent(name)}`;
    this.#onDisk = new WriteWatch(dir, () => filesOf(dir));
    this.#elsewhere = new WriteWatch(machine.folders.temporary, () => machine.temporaryFiles());
  }

  /** Adds a line of the testbed to the log. */
  note(line: string): void {
    appendFileSync(this.#logOf(), `${TESTBED_NOTE}${line.replaceAll("\n", " ")}\n`);
  }

  /** Opens the node's log, or that of a role, for the output of a program. The caller closes it. */
  openLog(role?: string): number {
    const log = openSync(this.#logOf(role), "a");
    const { user } = this.#machine;
    // A program can open `/dev/stdout` only if it may open the file behind it.
    if (user !== undefined) unlessThrows(() => fchownSync(log, user, user));
    return log;
  }

  /** The last lines that the node's programs have printed to its log, or to that of a role. */
  lastLines(role?: string): string[] {
    const printed = printedLines(unlessThrows(() => partOf(this.#logOf(role), LOG_TAIL)) ?? "");
    return printed.slice(-LOG_LINES).map((line) => line.slice(0, LOG_COLUMNS));
  }

  /** The line that says why a server has exited, among those after an offset of its log. */
  reasonOfExit(role: string | undefined, since: number): string | undefined {
    const log = this.#logOf(role);
    const start = () => Math.max(since, statSync(log).size - LOG_SEARCHED);
    const text = unlessThrows(() => partOf(log, LOG_SEARCHED, start())) ?? "";
    return reasonOfExitIn(printedLines(text))?.slice(0, LOG_COLUMNS);
  }

  #logOf(role?: string): string {
    return `${this.#stem}${role === undefined ? "" : `.${encodeURIComponent(role)}`}.log`;
  }

  /** Counts changes of files from now on. Returns false if they were already being counted. */
  beginWatch(): boolean {
    const hasBegun = this.#onDisk.begin();
    if (hasBegun) this.#elsewhere.begin();
    return hasBegun;
  }

  /** Forgets the changes since {@link beginWatch}. */
  cancelWatch(): void {
    this.#onDisk.end();
    this.#elsewhere.end();
  }

  /** Stops counting, and keeps the changes since {@link beginWatch}. */
  endWatch(): void {
    this.#onDisk.update();
    this.#elsewhere.update();
    this.cancelWatch();
  }

  /** The changes to the node's files, and its output. */
  report(): NodeReport {
    this.#onDisk.update();
    this.#elsewhere.update();
    return {
      name: this.#name,
      hasWritten: this.#onDisk.changed.size > 0,
      writtenElsewhere: [...this.#elsewhere.changed],
      log: this.lastLines(),
      cuts: this.#machine.cuts,
      ...this.#machine.interceptor && { slowSyncs: this.#machine.interceptor.slowSyncs },
    };
  }

  /** Copies the node's disk into a folder, and its folder for logs beside its log. */
  keep(folder: string): void {
    this.#machine.keepData(this.dir, `${folder}/${encodeURIComponent(this.#name)}`);
    this.#machine.keepLogs(this.#stem);
    if (this.bucket !== undefined) {
      writeFileSync(`${dirname(this.#stem)}/bucket.log`, this.bucket.log);
    }
  }
}
