/**
 * The six storage nodes, log receivers and standbys alike, and the faults that they are given.
 *
 * @module
 */
import { mkdirSync } from "node:fs";
import { extname } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import type { AzId, Lsn, SegmentId } from "../../model/basics.ts";
import { hexOf } from "../../traces/mod.ts";
import { ChildProcess, isStopped, RecordingError } from "../recording/processes.ts";
import { socketFile } from "./connections.ts";
import type { RecordingContext } from "./journal.ts";
import type { NodeOptions } from "./node.ts";
import { NODE_NAMES, NODES } from "./setup.ts";
import { type Primary, Standby } from "./standby.ts";
import { firstDifference } from "./wal.ts";

/** The nodes of one AZ. */
export function nodesIn(az: AzId): SegmentId[] {
  return NODES.filter((member) => member.az === az).map(({ segment }) => segment);
}

/** As `Promise.all`, but fails only when all have ended: none may start a process after the cleanup. */
export async function allEnded(tasks: readonly unknown[]): Promise<void> {
  await Promise.allSettled(tasks);
  await Promise.all(tasks);
}

// Where a fault stands in the journal: `freeze` and `crash` after they took effect, `thaw` and `az-up`
// before. So no line of a node stands between its `freeze` and its `thaw`.

/** The six nodes, as the recorder handles them: start, slow down, freeze, kill. */
export class StorageNodes implements AsyncDisposable {
  readonly #recording: RecordingContext;
  readonly #nodes: readonly (Standby | LogReceiver)[];

  /** Starts none yet. */
  constructor(recording: RecordingContext, primary: Primary) {
    this.#recording = recording;
    this.#nodes = NODE_NAMES.map((name) =>
      new (recording.setup.standbys.includes(name) ? Standby : LogReceiver)(
        name,
        recording,
        primary,
      )
    );
  }

  /** Those that are PostgreSQL servers. */
  get standbys(): Standby[] {
    return this.#nodes.filter((node) => node instanceof Standby);
  }

  /** Starts all of them. */
  async start(): Promise<void> {
    await allEnded(this.#nodes.map((node) => node.start(false)));
  }

  /** Makes a node slow: `ms` more for each batch. 0 makes it fast again. */
  async slow(name: SegmentId, ms: number): Promise<void> {
    await this.#node(name).slow(ms);
    this.#recording.note({ kind: "x-slow", x: { "x-node": name, "x-delay-ms": `${ms}` } });
  }

  /** Freezes nodes: they keep their connections and their memory, and do nothing. */
  async freeze(names: readonly SegmentId[]): Promise<void> {
    for (const name of names) {
      await this.#node(name).freeze();
      this.#recording.note({ kind: "freeze", node: name });
    }
  }

  /** Freezes every node of an AZ. */
  async freezeAz(az: AzId): Promise<void> {
    await this.freeze(nodesIn(az));
    this.#recording.note({ kind: "az-down", az });
  }

  /** Lets frozen nodes go on. */
  thaw(names: readonly SegmentId[]): void {
    for (const name of names) {
      this.#recording.note({ kind: "thaw", node: name });
      this.#node(name).thaw();
    }
  }

  /** Lets every node of an AZ go on. */
  thawAz(az: AzId): void {
    this.#recording.note({ kind: "az-up", az });
    this.thaw(nodesIn(az));
  }

  /** Kills a node: what it had in memory is lost. */
  async kill(name: SegmentId): Promise<void> {
    await this.#node(name).kill();
    this.#recording.note({ kind: "crash", node: name });
  }

  /** Starts a killed node on what its disk holds; it notes itself that it is back. */
  async restart(name: SegmentId): Promise<void> {
    await this.#node(name).start(true);
  }

  /** Throws a {@link RecordingError} if the files of a log receiver lack WAL below `end`. */
  compareReceivers(end: Lsn): void {
    for (const node of this.#nodes) if (node instanceof LogReceiver) node.compare(end);
  }

  /** Ends all of them, frozen or not. */
  async [Symbol.asyncDispose](): Promise<void> {
    await allEnded(this.#nodes.map((node) => node[Symbol.asyncDispose]()));
  }

  #node(name: SegmentId): Standby | LogReceiver {
    return this.#nodes.find((node) => node.name === name)!;
  }
}

/** A process that runs `node.ts`. */
class LogReceiver implements AsyncDisposable {
  readonly name: SegmentId;
  readonly #recording: RecordingContext;
  readonly #primary: Primary;
  readonly #folder: string;
  #process: ChildProcess | undefined;

  constructor(name: SegmentId, recording: RecordingContext, primary: Primary) {
    this.name = name;
    this.#recording = recording;
    this.#primary = primary;
    this.#folder = `${recording.folder}/${name}`;
    mkdirSync(this.#folder);
  }

  start(restarted: boolean): void {
    const { name } = this;
    const { journal, base, layout, timeouts } = this.#recording;
    const options: NodeOptions = {
      name,
      socket: this.#primary.socket,
      folder: this.#folder,
      journal,
      base: hexOf(base),
      layout: { page: Number(layout.page), segment: Number(layout.segment) },
      restarted,
    };
    const program = new URL(`node${extname(import.meta.url)}`, import.meta.url);
    const args = [
      ...process.versions.deno ? [...permissions(options), program.href] : [fileURLToPath(program)],
      JSON.stringify(options),
    ];
    this.#process = new ChildProcess(process.execPath, { args, name: `node ${name}`, timeouts });
  }

  async slow(ms: number): Promise<void> {
    await this.#process!.tell(`delay ${ms}`);
  }

  async freeze(): Promise<void> {
    const child = this.#process!;
    child.signal("SIGSTOP");
    await this.#recording.timeouts.until(`node ${this.name} to stop`, () => isStopped(child.pid));
  }

  thaw(): void {
    this.#process!.signal("SIGCONT");
  }

  async kill(): Promise<void> {
    await this.#process?.end();
  }

  compare(end: Lsn): void {
    const { wal, timeline } = this.#primary;
    const range = { from: timeline.start, to: end, timeline };
    const differs = firstDifference([this.#folder, wal], range, this.#recording.layout);
    if (differs !== undefined) {
      throw new RecordingError(`node ${this.name} lacks the WAL at ${hexOf(differs)}`);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
  }
}

/** Under Deno a node may touch its socket, its folder and the journal, and nothing else. */
function permissions({ socket, folder, journal }: NodeOptions): string[] {
  const file = socketFile(socket);
  const paths = [file, folder, journal].join();
  return [
    ...["run", "--quiet", "--no-prompt", "--allow-env"], // the npm client reads PG* variables
    `--allow-read=${paths}`,
    `--allow-write=${paths}`,
    `--allow-net=unix:${file}`,
  ];
}
