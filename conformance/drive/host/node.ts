/**
 * A node of one run: a machine of the testbed, the store's servers on it, and its faults.
 *
 * @module
 */
import { once } from "node:events";
import { connect } from "node:net";
import { text } from "node:stream/consumers";
import pWaitFor from "p-wait-for";
import type { Machine } from "../testbed/machine.ts";
import { backOff } from "../testbed/system.ts";
import { Batch } from "./batch.ts";
import { Daemon, type ServerExited } from "./daemon.ts";
import type { Bucket, Command, Eventually, Node } from "../api/define_store.ts";
import { FIRST_CONNECTION, SECOND_CONNECTION } from "../embedded/calls.ts";
import { NodeFaults } from "./node_faults.ts";
import type { NodeRecord } from "./node_record.ts";
import { isInCallFromBefore } from "./admin_calls.ts";
import type { Placement } from "./roles.ts";
import { withTimeout } from "./timeout.ts";

/** How long `start` waits for a server that neither listens on its port nor exits. */
const START_MS = 2000;
const POLL_MS = 20;

/** The errors of a client that has not reached its server. */
const UNREACHED = /connect|ECONN|ENOTFOUND|unreachable|fetch failed|no answer|timed? ?out/i;

/** Returns the command of a role's server on a node, if one is to run. */
type CommandOf = (role: string, node: Node) => Eventually<Command | undefined>;

/** A node as the store sees it, with the further methods that the testbed needs. */
export class TestbedNode implements Node, Placement {
  readonly name: string;
  readonly az: string;
  readonly roles: readonly string[];
  readonly holdsData: boolean;
  readonly isArbiter: boolean;
  readonly host: string;
  readonly port: number;
  readonly logs: string;
  readonly faults = new NodeFaults();
  readonly batch: Batch;
  version = "";
  /** For a library: the version in the second process, which holds the connection `c2`. */
  secondVersion = "";
  /** True from a removal from the members that may have taken effect, until the node is added. */
  isRemoved = false;
  /** True from {@link start} until {@link stop}, even if a server exits or loses power. */
  shouldRun = false;
  readonly #daemons: readonly Daemon[];
  readonly #commandOf: CommandOf;
  #killing: Promise<void> | undefined;
  #isRetired = false;

  /** @param logs The folder for the logs of the node's servers. */
  constructor(placement: Placement, readonly machine: Machine, logs: string, commandOf: CommandOf) {
    this.name = placement.name;
    this.az = placement.az;
    this.roles = placement.roles;
    this.holdsData = placement.holdsData;
    this.isArbiter = placement.isArbiter;
    this.host = machine.host;
    this.port = machine.port;
    this.#commandOf = commandOf;
    this.logs = machine.folders.logs;
    this.batch = new Batch(this.name, machine, logs);
    this.#daemons = this.roles.map((role) => new Daemon(role, this));
  }

  /** The log and the evidence of the run. */
  get record(): NodeRecord {
    return this.batch.record;
  }

  get dir(): string {
    return this.record.dir;
  }

  /** Present while one of the node's servers has exited by itself. */
  get exit(): ServerExited | undefined {
    return this.#daemons.find(({ exit }) => exit)?.exit;
  }

  get isRunning(): boolean {
    return this.exit === undefined && this.#daemons.some(({ isRunning }) => isRunning);
  }

  get isHealthy(): boolean {
    return this.isRunning && this.faults.isClear && !this.isRemoved;
  }

  get isWiped(): boolean {
    return this.faults.isWiped;
  }

  /** Sets the version for the next start: of one connection of a library, or else of the whole node. */
  setVersion(version: string, connection?: string): void {
    if (connection !== SECOND_CONNECTION) this.version = version;
    if (connection !== FIRST_CONNECTION) this.secondVersion = version;
  }

  async start(given?: Command): Promise<void> {
    this.#assertUsable();
    // A server that has exited may have left processes behind. The node's other servers restart with it.
    if (this.exit !== undefined) await this.kill();
    let hasLaunched = false;
    for (const [i, daemon] of this.#daemons.entries()) {
      if (daemon.isRunning) continue;
      const command = i === 0 && given ? given : await this.#commandOf(daemon.role, this);
      if (command === undefined) continue;
      assertIsCommand(command);
      await this.#killing;
      this.#assertUsable();
      if (!daemon.isRunning) daemon.launch(command);
      this.shouldRun = true;
      hasLaunched = true;
    }
    if (hasLaunched) await this.#untilListening();
  }

  async #untilListening(): Promise<void> {
    const began = performance.now();
    while (this.isRunning && performance.now() < began + START_MS) {
      await backOff(began, POLL_MS);
      if (await this.#isListening() && this.isRunning) return;
    }
    if (this.exit !== undefined) throw this.exit;
    this.#assertUsable();
  }

  /** Says whether the node's server listens, and where, if that may explain a client's error. */
  async describePort(error: string): Promise<string> {
    const place = `${this.host}:${this.port}, the node's \`host\` and \`port\``;
    if (!await this.#isListening()) return `${this.name} does not listen on ${place}`;
    return UNREACHED.test(error)
      ? `${this.name} listens on ${place}; the client must connect there`
      : `${this.name} listens, so the request may be wrong, or the store needs a higher recoverySeconds`;
  }

  /** Quotes what the server of one of the node's roles has printed last. */
  describeLog(role: string): string {
    const lines = this.record.lastLines(role === this.roles[0] ? undefined : role);
    const text = lines.join("\n    ") || "(empty)";
    return `the end of the log of the ${role} on ${this.name}:\n    ${text}`;
  }

  #isListening(): Promise<boolean> {
    const socket = connect(this.port, this.host);
    return once(socket, "connect").then(() => true, () => false).finally(() => socket.destroy());
  }

  #assertUsable(): void {
    if (this.#isRetired) throw new Error("the run has ended");
    if (this.faults.isKilled) throw new Error(`${this.name} is down`);
    this.#assertNotKilledDuringCall();
  }

  #assertNotKilledDuringCall(): void {
    if (!isInCallFromBefore(this.faults.killedAt)) return;
    throw new Error(`${this.name} was killed meanwhile`);
  }

  async stop(): Promise<void> {
    if (this.#isRetired) return;
    this.#assertNotKilledDuringCall();
    this.shouldRun = false;
    await this.kill();
  }

  signal(name: `SIG${string}`): void {
    for (const daemon of this.#daemons) daemon.signal(name as NodeJS.Signals);
  }

  /**
   * Asks the store to close, and waits until its servers have exited.
   *
   * @throws {Error} If that fails, or takes more than `ms` milliseconds.
   */
  async close(ms: number, ask: () => unknown): Promise<void> {
    if (!this.isRunning) return;
    await withTimeout(ms, async (signal) => {
      await ask();
      const haveExited = () => !this.#daemons.some(({ isRunning }) => isRunning);
      await pWaitFor(haveExited, { interval: POLL_MS, signal });
    });
  }

  /** Kills all processes. Unlike after {@link stop}, a spare node starts its server again. */
  async kill(): Promise<void> {
    for (const daemon of this.#daemons) daemon.disown();
    this.#killing = this.machine.processes.kill();
    await this.#killing;
    this.batch.noteKill();
  }

  async bucket(connection = FIRST_CONNECTION): Promise<Bucket> {
    const { bucket } = this.record;
    if (bucket === undefined) throw new Error("the store has no `bucket`, or no run has begun");
    return await bucket.for(connection);
  }

  async run(command: Command): Promise<string> {
    assertIsCommand(command);
    this.#assertUsable();
    this.record.note(`run ${command.join(" ")}`);
    const child = this.machine.spawn(command.map(String), "pipe");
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
    for (const daemon of this.#daemons) daemon.disown();
  }
}

function assertIsCommand(command: Command): void {
  if (Array.isArray(command) && command.length > 0) return;
  throw new TypeError(`a command is an array of words, not ${JSON.stringify(command)}`);
}
