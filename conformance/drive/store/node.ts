/**
 * A node of one run: a machine of the testbed, the store's server on it, and its faults.
 *
 * @module
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, openSync, readFileSync } from "node:fs";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { sleep } from "../../runtime/processes.ts";
import type { StorageNode } from "../protocol/protocol.ts";
import { LoopDisk } from "../testbed/disk.ts";
import { type Command, type Eventually, type Node, Rejected } from "./define.ts";
import type { Machine } from "../testbed/testbed.ts";

/** How long `start` waits for a server that neither listens on its port nor exits. */
const START_MS = 2000;
const POLL_MS = 20;

/** How many lines of a node's log an error quotes, and how many characters of each. */
const LOG_LINES = 6;
const LOG_COLUMNS = 300;

/** A node's server has exited by itself. The message has its command and the end of its log. */
export class ServerExited extends Error {
  override readonly name = "ServerExited";
}

/** A node as the store sees it, with the methods that the testbed needs besides. */
export class TestbedNode implements Node {
  readonly name: string;
  readonly az: string;
  readonly host: string;
  readonly port: number;
  readonly dir: string;
  /** The latest request for a fault, until the node is restarted or healed. */
  fault: string | undefined;
  /** True from a removal from the members that may have taken effect, until the node is added. */
  isRemoved = false;
  /** Present while the server has exited by itself. */
  exit: ServerExited | undefined;
  readonly #machine: Machine;
  readonly #log: string;
  readonly #commandOf: (node: Node) => Eventually<Command | undefined>;
  #server: ChildProcess | undefined;
  /** True from {@link start} until {@link stop}, even if the server exits or loses power. */
  #shouldRun = false;
  #isRetired = false;

  /** @param logs The folder for the node's log. */
  constructor(
    { name, az }: StorageNode,
    machine: Machine,
    logs: string,
    commandOf: (node: Node) => Eventually<Command | undefined>,
  ) {
    this.name = name;
    this.az = az;
    this.host = machine.host;
    this.port = machine.port;
    this.dir = machine.disk.dir;
    this.#machine = machine;
    this.#log = `${logs}/${encodeURIComponent(name)}.log`;
    this.#commandOf = commandOf;
  }

  get machine(): Machine {
    return this.#machine;
  }

  get isRunning(): boolean {
    return this.#server !== undefined;
  }

  get isHealthy(): boolean {
    return this.isRunning && this.fault === undefined && !this.isRemoved;
  }

  get shouldRun(): boolean {
    return this.#shouldRun;
  }

  /** Adds a line of the testbed to the node's log. */
  note(line: string): void {
    appendFileSync(this.#log, `== testbed: ${line}\n`);
  }

  async start(given?: Command): Promise<void> {
    if (this.isRunning) return;
    const command = given ?? await this.#commandOf(this);
    if (command === undefined) return;
    this.#assertUsable(command);
    // A server that has exited may have left processes behind.
    if (this.exit !== undefined) await this.#kill();
    if (this.isRunning) return;
    this.#launch(command);
    const deadline = performance.now() + START_MS;
    while (this.isRunning && performance.now() < deadline) {
      if (await this.#isListening()) return;
      await sleep(POLL_MS);
    }
    if (this.exit !== undefined) throw this.exit;
  }

  #assertUsable(command: Command): void {
    if (this.#isRetired) throw new Rejected("the run has ended");
    const isCommand = Array.isArray(command) && command.length > 0;
    if (!isCommand) {
      throw new TypeError(`a command is an array of words, not ${JSON.stringify(command)}`);
    }
  }

  #launch(command: Command): void {
    this.note(`start ${command.join(" ")}`);
    const log = openSync(this.#log, "a");
    const server = this.#machine.processes.spawn(command.map(String), this.dir, [
      "ignore",
      log,
      log,
    ]);
    closeSync(log);
    this.#server = server;
    this.#shouldRun = true;
    server.on("exit", (code, signal) => {
      if (this.#server !== server) return;
      this.#server = undefined;
      const advice = code === 0 ? "; a server must stay in the foreground" : "";
      this.exit = new ServerExited(
        `${this.name} ended with ${signal ?? `exit code ${code}`}${advice}\n` +
          `  its command: ${command.join(" ")}\n  the end of its log:${this.#endOfLog()}`,
      );
    });
  }

  #endOfLog(): string {
    const sinceStart = readFileSync(this.#log, "utf8").split(/^== testbed: start .*\n/m).at(-1)!;
    const lines = sinceStart.trimEnd().split("\n").slice(-LOG_LINES);
    return lines.map((line) => `\n    ${line.slice(0, LOG_COLUMNS) || "(empty)"}`).join("");
  }

  #isListening(): Promise<boolean> {
    const socket = connect(this.port, this.host);
    return once(socket, "connect").then(() => true, () => false).finally(() => socket.destroy());
  }

  async stop(): Promise<void> {
    if (this.#isRetired) return;
    this.#shouldRun = false;
    await this.#kill();
  }

  async #kill(): Promise<void> {
    this.#server = undefined;
    this.exit = undefined;
    await this.#machine.processes.kill();
  }

  async run(command: Command): Promise<string> {
    this.#assertUsable(command);
    this.note(`run ${command.join(" ")}`);
    const child = this.#machine.processes.spawn(command.map(String), this.dir, [
      "ignore",
      "pipe",
      "pipe",
    ]);
    const [output, errors, [code]] = await Promise.all([
      text(child.stdout!),
      text(child.stderr!),
      once(child, "close"),
    ]);
    if (code === 0) return output;
    throw new Error(`${command.join(" ")} failed on ${this.name}: ${(errors || output).trim()}`);
  }

  /** Kills the processes first, so that they never see the dead disk, and then cuts its power. */
  async cutPower(): Promise<void> {
    await this.#kill();
    if (this.#machine.disk instanceof LoopDisk) await this.#machine.disk.cutPower();
  }

  /** Ends the run for this node: calls of the store that are still under way can no longer use it. */
  retire(): void {
    this.#isRetired = true;
    this.#server = undefined;
  }
}
