/**
 * Opens crash states on an adapter, and checks the history of each. A folder is opened once, and its
 * recovery is checked against the history of every point at which that folder can arise.
 *
 * @module
 */
import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { HistoryEvent } from "../../../spec/history/mod.ts";
import { HistoryCheck } from "../../check/check_history.ts";
import { type FileReport, violatedIn } from "../../check/report/report.ts";
import type { NodeReport, Requests } from "../api/adapter.ts";
import { HISTORY_FILE } from "../run/run.ts";
import { withSlowStart } from "../run/slow_start.ts";
import type { AdapterConnection } from "../protocol/connection.ts";
import { SerialQueue } from "../protocol/serial_queue.ts";
import { type Positions, positionsIn } from "../testbed/strace.ts";
import { hashOfTree, type Tree } from "./disk.ts";
import { readDisk, StagingFolder } from "./real_folders.ts";
import { type CrashState, readCalls, Recording } from "./recording.ts";
import { type Loader, Recovery, type RecoveryContext } from "./recovery.ts";
import { endingInCrash, expectedAfter, type ExpectedState } from "./expected_state.ts";

/** A batch ends after this time, because a slow store is often large, and all its folders stay open. */
const BATCH_MS = 10_000;

/** The most recoveries that overlap. If the store's process ends, all of them must be repeated. */
const MAX_OVERLAP = 16;

/** Where the logs and the system calls of a recovery go. */
type Place = Pick<Requests["load"], "logs" | "record">;

/** What the recovery from a folder has done. */
interface Opening {
  readonly events: readonly HistoryEvent[];
  /** Present if the folder was opened alone. A failure counts only if it happens alone. */
  readonly alone?: { readonly logs: string; readonly node: NodeReport };
}

/** The report on a recovery after the history up to a point, and a kill or a power cut. */
interface CheckedHistory {
  readonly point: CrashState["point"];
  readonly isKill: boolean;
  readonly report: FileReport;
}

/** The history of a crash state and its recovery, and the verdicts on it. */
export interface CheckedState extends Opening {
  readonly state: CrashState;
  /** The last line of the history before the recovery. */
  readonly line: number;
  readonly report: FileReport;
  /** The rules that the history violates. */
  readonly rules: readonly string[];
}

/** Checks a history. */
export function reportOn(events: readonly HistoryEvent[]): FileReport {
  const history = new HistoryCheck();
  for (const [i, event] of events.entries()) history.add(event, i + 1);
  return history.report(HISTORY_FILE);
}

/** Tries crash states of one store. */
export class CrashTester {
  /** True while several folders may share the store's processes. */
  mayBatch: boolean;
  /** The hashes of the folders that were opened. */
  readonly folders = new Set<string>();
  readonly #connection: AdapterConnection;
  readonly #context: RecoveryContext;
  readonly #scratch: string;
  readonly #stage: StagingFolder;
  readonly #turns = new SerialQueue();
  readonly #openings = new Map<string, Opening>();
  readonly #checked = new WeakMap<Opening, readonly CheckedHistory[]>();
  readonly #hashes = new Map<CrashState, string>();
  readonly #expectedStates = new Map<CrashState["point"], ExpectedState>();

  /** @param scratch A temporary folder, which the adapter can reach too. */
  constructor(
    connection: AdapterConnection,
    context: RecoveryContext,
    scratch: string,
    mayBatch: boolean,
  ) {
    this.#connection = connection;
    this.#context = context;
    this.#scratch = scratch;
    this.#stage = new StagingFolder(join(scratch, "stage"));
    this.mayBatch = mayBatch;
  }

  expectedFor({ point }: CrashState): ExpectedState {
    if (!this.#expectedStates.has(point)) {
      this.#expectedStates.set(point, expectedAfter(point.recording.events.slice(0, point.events)));
    }
    return this.#expectedStates.get(point)!;
  }

  /** A key that is equal for all states that can share one recovery. */
  keyOf(state: CrashState): string {
    const { isCreated, volumes, interrupted } = this.expectedFor(state);
    return `${this.#hashOf(state)} ${JSON.stringify([isCreated, volumes, interrupted])}`;
  }

  #hashOf(state: CrashState): string {
    if (!this.#hashes.has(state)) this.#hashes.set(state, hashOfTree(treeOf(state)));
    return this.#hashes.get(state)!;
  }

  isOpened(state: CrashState): boolean {
    return this.#openings.has(this.keyOf(state));
  }

  /** The history up to a crash, and the crash. */
  #historyOf({ point: { recording, events }, damage }: CrashState): HistoryEvent[] {
    // The first event has the store's declarations, which also hold while the store is being created.
    const before = recording.events.slice(0, Math.max(1, events));
    const fault = damage.kind === "kill" ? "crash" : "cut-power";
    return endingInCrash(before, this.#connection.store.nodes[0]!.name, fault);
  }

  /** Checks a state, and opens its folder alone if the folder has not been opened. */
  async check(state: CrashState): Promise<CheckedState> {
    if (!this.isOpened(state)) return await this.checkAlone(state);
    const opening = this.#openings.get(this.keyOf(state))!;
    const before = this.#historyOf(state);
    const events = [...before, ...opening.events];
    const report = this.#reportOn(state, opening, events);
    const rules = violatedIn(report).map(({ id }) => id);
    return { ...opening, state, events, line: before.length, report, rules };
  }

  /** A request makes many system calls, so the states of one folder often have the same history. */
  #reportOn({ point, damage }: CrashState, opening: Opening, events: readonly HistoryEvent[]) {
    const checked = this.#checked.get(opening) ?? [];
    const isKill = damage.kind === "kill";
    const same = checked.find((one) =>
      one.point.recording === point.recording && one.point.events === point.events &&
      one.isKill === isKill
    );
    if (same !== undefined) return same.report;
    const report = reportOn(events);
    this.#checked.set(opening, [...checked, { point, isKill, report }]);
    return report;
  }

  /** Checks a state by a recovery that has had the store to itself, and its whole time to recover. */
  async checkAlone(state: CrashState): Promise<CheckedState> {
    if (this.#openings.get(this.keyOf(state))?.alone === undefined) {
      const opening = await this.open(treeOf(state), this.expectedFor(state));
      this.#note(state, opening);
    }
    return await this.check(state);
  }

  /** Recovers from a folder alone. Without a folder, recovers from the disk that the node has. */
  async open(tree: Tree | undefined, expected: ExpectedState): Promise<Required<Opening>> {
    const options = { context: this.#context, isPatient: true };
    const recovery = new Recovery(this.#connection, expected, options);
    const logs = this.#newFolder();
    await recovery.resume(tree && this.#loader(this.#connection, () => tree, { logs }));
    await recovery.restart();
    return { events: recovery.events, alone: { logs, node: await recovery.inspect() } };
  }

  #note(state: CrashState, opening: Opening): void {
    this.#openings.set(this.keyOf(state), opening);
    this.folders.add(this.#hashOf(state));
  }

  #newFolder(): string {
    return mkdtempSync(join(this.#scratch, "recovery-"));
  }

  /** Puts a folder on the node. The adapter copies it from the stage, which holds one folder at a time. */
  #loader(connection: AdapterConnection, tree: () => Tree, place: Place): Loader {
    return (create) =>
      this.#turns.take(() => {
        this.#stage.show(tree());
        const { variant } = this.#context;
        const fields = { ...place, image: this.#stage.path, create, ...variant && { variant } };
        return connection.call("load", fields);
      });
  }

  /** Discards the results of batches, and opens all further folders alone. */
  endBatches(): void {
    this.mayBatch = false;
    for (const [key, { alone }] of this.#openings) if (!alone) this.#openings.delete(key);
  }

  /** Opens the folders of the first of some states in one batch, as many as fit. */
  async openTogether(states: readonly CrashState[]): Promise<void> {
    const logs = this.#newFolder();
    const recoveries = await this.#resumeAll(states, { logs });
    await this.#overlapping(recoveries, Infinity, async (recovery, slot) => {
      await recovery.restart();
      this.#note(states[slot]!, { events: recovery.events });
      return recovery;
    });
    rmSync(logs, { recursive: true });
  }

  /** Works on the items of a batch until a deadline, or until a recovery may have blocked the process. */
  async #overlapping<Item>(
    items: readonly Item[],
    deadline: number,
    work: (item: Item, slot: number) => Promise<Recovery>,
  ): Promise<void> {
    const { timeoutSeconds } = this.#connection.store;
    let hasHung = false;
    const isOver = () => hasHung || !this.mayBatch || performance.now() > deadline;
    await withSlowStart(
      items,
      { timeoutSeconds, most: MAX_OVERLAP, isOver },
      async (item, slot) => {
        const began = performance.now();
        const { hasStalled } = await work(item, slot);
        hasHung ||= hasStalled && performance.now() - began > timeoutSeconds * 1000;
      },
    );
  }

  /** Begins the recoveries of the first of some states, as many as fit in a batch. */
  async #resumeAll(
    states: readonly CrashState[],
    place: Place,
    onEvent?: (slot: number) => void,
  ): Promise<Recovery[]> {
    const recoveries: Recovery[] = [];
    await this.#overlapping(states, performance.now() + BATCH_MS, async (state, slot) => {
      const connection = this.mayBatch ? this.#connection.inSlot(slot) : this.#connection;
      const recovery = new Recovery(connection, this.expectedFor(state), {
        context: this.#context,
        isPatient: !this.mayBatch,
        onEvent: () => onEvent?.(slot),
      });
      recoveries.push(recovery);
      await recovery.resume(this.#loader(connection, () => treeOf(state), place), !place.record);
      return recovery;
    });
    return recoveries;
  }

  /** Records the recovery from each of some states, up to the first commits. */
  async record(states: readonly CrashState[]): Promise<Recording[]> {
    if (states.length === 0) return [];
    const record = this.#newFolder();
    const positions = states.map((): Positions[] => []);
    const note = (slot: number) => positions[slot]!.push(positionsIn(record));
    const recoveries = await this.#resumeAll(states, { logs: record, record }, note);
    const { scratch, nodes } = this.#connection.store;
    const node = nodes[0]!.name;
    await this.#connection.call("crash", { node });
    const calls = readCalls(record);
    const recordings = [];
    for (const [slot, { dir, events, hasStalled }] of recoveries.entries()) {
      if (hasStalled) continue;
      const keep = this.#newFolder();
      await this.#connection.inSlot(slot).call("inspect", { keep });
      const before = this.#historyOf(states[slot]!);
      recordings.push(
        new Recording(states[slot]!, {
          dir,
          calls,
          events: [...before, ...events],
          positions: positions[slot]!,
          end: readDisk(join(keep, encodeURIComponent(node))),
          scratch,
        }),
      );
      rmSync(keep, { recursive: true });
    }
    rmSync(record, { recursive: true });
    return [...recordings, ...await this.record(states.slice(recoveries.length))];
  }
}

/** The folder of a crash state. */
export function treeOf(state: CrashState): Tree {
  return state.point.recording.treeOf(state);
}
