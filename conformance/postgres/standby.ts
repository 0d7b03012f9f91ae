/**
 * A storage node that is a PostgreSQL server in recovery. What it reports is looked up in its WAL
 * files and noted, and only then reaches the primary.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { chmodSync } from "node:fs";
import { readFile, rm } from "node:fs/promises";
import { connect, createServer, type Server as Listener, type Socket } from "node:net";
import type { Lsn, SegmentId } from "../../model/basics.ts";
import { hexOf, lsnOf } from "../../traces/mod.ts";
import { RecordingError, sleep } from "../recording/processes.ts";
import { socketFile } from "./connections.ts";
import type { RecordingContext } from "./journal.ts";
import { copyCluster, makeServerFolder, type Server, startServer } from "./server.ts";
import { firstDifference, readStatus, type StandbyStatus, type Timeline } from "./wal.ts";

/** Names the socket of the relay, beside that of the standby itself. */
const RELAY_PORT = 5433;

/** A server that takes writes. */
export interface Primary extends Server {
  /** What the trace calls it. */
  readonly name: string;
  /** The timeline that it writes. */
  readonly timeline: Timeline;
}

/** A standby, as the recorder handles it. */
export class Standby implements AsyncDisposable {
  /** Its name, such as `a1`. */
  readonly name: SegmentId;
  readonly #recording: RecordingContext;
  readonly #folder: string;
  readonly #relay: Relay;
  #primary: Primary;
  #server: Server | undefined;
  /** Its files were seen to hold the WAL of the primary up to here. */
  #held: Lsn;
  /** What was noted last, since a standby repeats itself. */
  #noted = "";

  /** Makes its folder, and starts nothing yet. */
  constructor(name: SegmentId, recording: RecordingContext, primary: Primary) {
    this.name = name;
    this.#recording = recording;
    this.#primary = primary;
    this.#held = recording.base;
    this.#folder = makeServerFolder(recording, name);
    this.#relay = new Relay(socketFile(this.#folder, RELAY_PORT), (status) => {
      try {
        this.#observe(status);
      } catch (error) {
        recording.timeouts.fail(error as Error);
      }
    });
  }

  /** Starts it on its base backup, or on what a crash has left. */
  async start(restarted: boolean): Promise<void> {
    const { name } = this;
    this.#server = await startServer(this.#recording, name, {
      primary_conninfo:
        `host='${this.#folder}' port=${RELAY_PORT} user=postgres application_name=${name}`,
    });
    if (restarted) this.#recording.note({ kind: "restart", node: name }, name);
    this.#relay.leadTo(socketFile(this.#primary.socket));
  }

  /** Delays each batch of WAL on its way. Unit: milliseconds. */
  slow(ms: number): void {
    this.#relay.delay = ms;
  }

  /** Holds its connection: it stays connected, gets nothing and reports nothing. */
  freeze(): void {
    this.#relay.hold();
  }

  /** Lets its connection go on. */
  thaw(): void {
    this.#relay.release();
  }

  /** Ends it without a checkpoint. */
  async kill(): Promise<void> {
    this.disconnect();
    await this.#server?.[Symbol.asyncDispose]();
    // What it holds is looked at again when it is back.
    this.#held = this.#recording.base;
  }

  /** Cuts it off from its primary: WAL that was on its way is lost. */
  disconnect(): void {
    this.#relay.disconnect();
  }

  /** Asks a disconnected standby where its WAL ends, and notes that. */
  async endOfLog(): Promise<Lsn> {
    const { admin } = this.#server!;
    await this.#recording.timeouts.until(`standby ${this.name} to stop streaming`, async () => {
      const { rows } = await admin.query("SELECT 1 FROM pg_stat_wal_receiver");
      return rows.length === 0;
    });
    const { rows: [row] } = await admin.query(
      `SELECT greatest(pg_last_wal_receive_lsn(), applied) AS flushed, applied
       FROM pg_last_wal_replay_lsn() applied`,
    );
    const flushed = lsnOf(row!.flushed!)!;
    this.#observe({ written: flushed, flushed, applied: lsnOf(row!.applied!)! });
    return flushed;
  }

  /** Makes it the primary of timeline 2, whose start is read from the history file that it writes. */
  async promote(): Promise<Primary> {
    const server = this.#server!;
    const { rows: [row] } = await server.admin.query("SELECT pg_promote() AS promoted");
    if (row!.promoted !== "t") throw new RecordingError(`standby ${this.name} was not promoted`);
    const [, start] = (await readFile(`${server.wal}/00000002.history`, "utf8")).split("\t");
    return { ...server, name: this.name, timeline: { id: 2, start: lsnOf(start!)! } };
  }

  /** Lets it stream from a standby that was promoted. */
  follow(primary: Primary): void {
    this.#primary = primary;
    // It may have had a part of a record beyond the fork.
    if (this.#held > primary.timeline.start) this.#held = primary.timeline.start;
    this.#relay.leadTo(socketFile(primary.socket));
  }

  /** Deletes all that it has, and starts it on a base backup of this primary. */
  async rebuild(primary: Primary): Promise<void> {
    const { name } = this;
    const { note } = this.#recording;
    await this.kill();
    note({ kind: "crash", node: name });
    await rm(`${this.#folder}/data`, { recursive: true });
    note({ kind: "disk-loss", node: name });
    this.#held = await copyCluster(this.#recording, primary, name);
    this.#primary = primary;
    await this.start(true);
  }

  /** Ends it and its relay. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#relay.close();
    await this.kill();
  }

  #observe({ written, flushed, applied }: StandbyStatus): void {
    const { setup: { commit }, layout, note } = this.#recording;
    const lsn = commit === "remote_write" && written > flushed ? written : flushed;
    // A new connection starts at the last whole record, which takes nothing away.
    if (lsn < this.#held) return;
    const { wal, timeline } = this.#primary;
    const range = { from: this.#held, to: lsn, timeline };
    const differs = firstDifference([this.#server!.wal, wal], range, layout);
    if (differs !== undefined) {
      throw new RecordingError(
        `standby ${this.name} reports ${hexOf(lsn)}, but lacks the WAL at ${hexOf(differs)}`,
      );
    }
    this.#held = lsn;
    const more = {
      ...commit === "remote_write" && { x: { "x-flushed": hexOf(flushed) } },
      ...commit === "remote_apply" && { x: { "x-applied": hexOf(applied) } },
    };
    const noted = `${lsn} ${JSON.stringify(more)}`;
    if (noted !== this.#noted) note({ kind: "scl", seg: this.name, lsn, ...more }, this.name);
    this.#noted = noted;
  }
}

// The connection of a standby to its primary, led through the recorder: there each report of the
// standby is seen before the primary can act on it, and the stream can be delayed or held.

/** Passes bytes between two unix sockets, unchanged. */
class Relay {
  /** How long the primary's bytes are delayed. Unit: milliseconds a batch. */
  delay = 0;
  readonly #listener: Listener;
  readonly #observe: (status: StandbyStatus) => void;
  #target = Promise.withResolvers<string | undefined>();
  #connections = new AbortController();
  #held: PromiseWithResolvers<void> | undefined;

  /** Listens at `path`, and leads nowhere yet. `observe` must not throw. */
  constructor(path: string, observe: (status: StandbyStatus) => void) {
    this.#listener = createServer((standby) => void this.#serve(standby)).listen(path);
    chmodSync(path, 0o777); // PostgreSQL may be another user; the folder keeps all others out
    this.#observe = observe;
  }

  /**
   * Leads connections to the socket at `target`. Until then they wait: a standby that was refused
   * may take 15 seconds to try again.
   */
  leadTo(target: string): void {
    this.#target.resolve(target);
  }

  /** Drops the connections with all that is held, and leads nowhere again. */
  disconnect(): void {
    this.#target.resolve(undefined);
    this.#target = Promise.withResolvers();
    this.#connections.abort();
    this.#connections = new AbortController();
  }

  /** Lets nothing through, in either direction. */
  hold(): void {
    this.#held ??= Promise.withResolvers();
  }

  /** Lets through what was held, and all that follows. */
  release(): void {
    this.#held?.resolve();
    this.#held = undefined;
  }

  /** Drops the connections and stops listening. */
  close(): void {
    this.disconnect();
    this.release();
    this.#listener.close();
  }

  /** Errors only end it: a standby whose connection breaks makes a new one by itself. */
  async #serve(standby: Socket): Promise<void> {
    standby.on("error", () => {});
    const { signal } = this.#connections;
    const path = await this.#target.promise;
    if (path !== undefined && !signal.aborted) {
      const primary = connect(path).on("error", () => {});
      const statusesIn = statusReader();
      await Promise.race([
        new Promise((resolve) => signal.addEventListener("abort", resolve)),
        this.#pass(standby, primary, signal, (bytes) => statusesIn(bytes).forEach(this.#observe)),
        this.#pass(primary, standby, signal, () => this.delay > 0 ? sleep(this.delay) : undefined),
      ]).catch(() => {});
      primary.destroy();
    }
    standby.destroy();
  }

  async #pass(
    from: Socket,
    to: Socket,
    dropped: AbortSignal,
    before: (bytes: Uint8Array) => void | Promise<void>,
  ): Promise<void> {
    for await (const bytes of from) {
      while (this.#held !== undefined) await this.#held.promise;
      if (dropped.aborted) return;
      await before(bytes);
      await new Promise((written) => to.write(bytes, written));
    }
  }
}

const COPY_DATA = 0x64;
const LENGTH_BYTES = 4;

/** A function that takes what a standby sends, cut anywhere, and gives the reports that it completes. */
export function statusReader(): (bytes: Uint8Array) => StandbyStatus[] {
  let unread = Buffer.alloc(0);
  let typeBytes = 0; // the startup message alone has no type before its length
  return (bytes) => {
    const statuses: StandbyStatus[] = [];
    unread = Buffer.concat([unread, bytes]);
    while (unread.length >= typeBytes + LENGTH_BYTES) {
      const end = typeBytes + unread.readUInt32BE(typeBytes);
      if (unread.length < end) break;
      const status = unread[0] === COPY_DATA && readStatus(unread.subarray(1 + LENGTH_BYTES, end));
      if (status) statuses.push(status);
      unread = unread.subarray(end);
      typeBytes = 1;
    }
    return statuses;
  };
}
