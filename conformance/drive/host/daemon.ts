/**
 * The server of one role on one node: its process, and how it has ended.
 *
 * @module
 */
import type { ChildProcess } from "node:child_process";
import { closeSync, fstatSync } from "node:fs";
import type { Machine } from "../testbed/machine.ts";
import type { Command } from "../api/define_store.ts";
import type { NodeRecord } from "./node_record.ts";

/** A server has exited by itself. The message has its command and the end of its log. */
export class ServerExited extends Error {
  override readonly name = "ServerExited";

  /**
   * @param how A signal or an exit code, with the server's role if the node has several.
   * @param log The last lines of the server's log.
   * @param reason The line of the log that says why the server has exited, if one does.
   */
  constructor(
    node: string,
    readonly how: string,
    command: Command,
    readonly log: readonly string[],
    readonly reason: string | undefined,
  ) {
    const advice = how.startsWith("exit code 0") ? "; a server must stay in the foreground" : "";
    super(
      `${node} ended with ${how}${advice}\n  its command: ${command.join(" ")}\n` +
        `  the end of its log:\n    ${[...new Set(log)].join("\n    ") || "(empty)"}`,
    );
  }
}

/** The node on which a server runs. */
interface Site {
  readonly name: string;
  readonly roles: readonly string[];
  readonly machine: Machine;
  readonly record: NodeRecord;
}

/** A server that is watched from each launch until it exits or is disowned. */
export class Daemon {
  /** Present while the server has exited by itself. */
  exit: ServerExited | undefined;
  readonly #site: Site;
  #process: ChildProcess | undefined;

  constructor(readonly role: string, site: Site) {
    this.#site = site;
  }

  get isRunning(): boolean {
    return this.#process !== undefined;
  }

  /** Starts the server. A node's first role prints to the node's log, and each other role to its own. */
  launch(command: Command): void {
    const { name, roles, machine, record } = this.#site;
    const ownLog = this.role === roles[0] ? undefined : this.role;
    record.note(`start ${command.join(" ")}`);
    const log = record.openLog(ownLog);
    const { size } = fstatSync(log);
    const child = machine.spawn(command.map(String), log);
    closeSync(log);
    this.#process = child;
    child.on("exit", (code, signal) => {
      if (this.#process !== child) return;
      this.#process = undefined;
      const whose = roles.length > 1 ? ` of its ${this.role}` : "";
      const how = `${signal ?? `exit code ${code}`}${whose}`;
      const reason = record.reasonOfExit(ownLog, size);
      this.exit = new ServerExited(name, how, command, this.#site.record.lastLines(ownLog), reason);
    });
  }

  signal(name: NodeJS.Signals): void {
    this.#process?.kill(name);
  }

  /** Stops watching the server, because it is about to be killed. */
  disown(): void {
    this.#process = undefined;
    this.exit = undefined;
  }
}
