/**
 * A node of one run: a machine of the testbed, the store's server on it, and its faults.
 *
 * @module
 */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { closeSync } from "node:fs";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import { sleep } from "../../runtime/processes.ts";
import type { StorageNode } from "../protocol/protocol.ts";
import { type Command, type Eventually, type Node, Rejected } from "./define.ts";
import type { Machine } from "../testbed/machine.ts";
import { NodeFaults } from "./node_faults.ts";
import { NodeRecord } from "./node_record.ts";

/** How long `start` waits for a server that neither listens on its port nor exits. */
const START_MS = 2000;
const POLL_MS = 8;

/** A node's server has exited by itself. The message has its command and the end of its log. */
export class ServerExited extends Error {
  override readonly name = "ServerExited";
  /** A signal, or an exit code. */
  readonly how: string;

  constructor(how: string, message: string) {
    super(message);
    this.how = how;
  }
}

/** A node as the store sees it, with the methods that the testbed needs besides. */
export class TestbedNode implements Node {
  readonly name: string;
  readonly az: string;
  readonly host: string;
  readonly port: number;
  readonly dir: string;
  readonly logs: string;
  readonly faults = new NodeFaults();
  /** The log and the evidence of the run. */
  record: NodeRecord;
  /** True from a removal from the members that may have taken effect, until the node is added. */
  isRemoved = false;
  /** Present while the server has exited by itself. */
  exit: ServerExited | undefined;
  readonly #machine: Machine;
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
    this.logs = machine.folders.logs;
    this.record = new NodeRecord(name, machine, logs);
    this.#commandOf = commandOf;
  }

  get machine(): Machine {
    return this.#machine;
  }

  get isRunning(): boolean {
    return this.#server !== undefined;
  }

  get isHealthy(): boolean {
    return this.isRunning && this.faults.isClear && !this.isRemoved;
  }

  get shouldRun(): boolean {
    return this.#shouldRun;
  }

  /** Adds a line of the testbed to the node's log. */
  note(line: string): void {
    this.record.note(line);
  }

  async start(given?: Command): Promise<void> {
    if (this.isRunning) return;
    this.#assertHasPower();
    const command = given ?? await this.#commandOf(this);
    if (command === undefined) return;
    // A server that has exited may have left processes behind.
    if (this.exit !== undefined) await this.kill();
    if (this.isRunning) return;
    this.#assertUsable(command);
    this.#launch(command);
    const deadline = performance.now() + START_MS;
    while (this.isRunning && performance.now() < deadline) {
      if (await this.#isListening()) return;
      await sleep(POLL_MS);
    }
    this.#assertHasPower();
    if (this.exit !== undefined) throw this.exit;
  }

  #assertHasPower(): void {
    if (this.#isRetired) throw new Rejected("the run has ended");
    if (this.faults.isKilled) throw new Error(`${this.name} has been killed`);
  }

  #assertUsable(command: Command): void {
    this.#assertHasPower();
    const isCommand = Array.isArray(command) && command.length > 0;
    if (!isCommand) {
      throw new TypeError(`a command is an array of words, not ${JSON.stringify(command)}`);
    }
  }

  #launch(command: Command): void {
    this.note(`start ${command.join(" ")}`);
    const log = this.record.openLog();
    const server = this.#machine.spawn(command.map(String), ["ignore", log, log]);
    closeSync(log);
    this.#server = server;
    this.#shouldRun = true;
    server.on("exit", (code, signal) => {
      if (this.#server !== server) return;
      this.#server = undefined;
      const advice = code === 0 ? "; a server must stay in the foreground" : "";
      const how = signal ?? `exit code ${code}`;
      this.exit = new ServerExited(
        how,
        `${this.name} ended with ${how}${advice}\n` +
          `  its command: ${command.join(" ")}\n  the end of its log:${this.#endOfLog()}`,
      );
    });
  }

  #endOfLog(): string {
    const lines = this.record.lastLines();
    return lines.map((line) => `\n    ${line}`).join("") || "\n    (empty)";
  }

  #isListening(): Promise<boolean> {
    const socket = connect(this.port, this.host);
    return once(socket, "connect").then(() => true, () => false).finally(() => socket.destroy());
  }

  async stop(): Promise<void> {
    if (this.#isRetired) return;
    this.#shouldRun = false;
    await this.kill();
  }

  /** Kills all processes. Unlike after {@link stop}, a spare node starts its server again. */
  async kill(): Promise<void> {
    this.#server = undefined;
    this.exit = undefined;
    await this.#machine.processes.kill();
    this.record.endWatch();
  }

  async run(command: Command): Promise<string> {
    this.#assertUsable(command);
    this.note(`run ${command.join(" ")}`);
    const child = this.#machine.spawn(command.map(String), ["ignore", "pipe", "pipe"]);
    const [output, errors, [code]] = await Promise.all([
      text(child.stdout!),
      text(child.stderr!),
      once(child, "close"),
    ]);
    if (code === 0) return output;
    throw new Error(`${command.join(" ")} failed on ${this.name}: ${(errors || output).trim()}`);
  }

  /** Ends the run for this node: calls of the store that are still under way can no longer use it. */
  retire(): void {
    this.#isRetired = true;
    this.#server = undefined;
  }
}
