/**
 * A recording: what a store has done to its folder, ordered together with what its clients have seen.
 * It determines the points at which the store can crash, and the states that a crash can leave.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { readFileSync } from "node:fs";
import { join, matchesGlob } from "node:path";
import { type HistoryEvent, isWrite } from "../../../spec/history/mod.ts";
import { outputOf, type Positions, programsIn } from "../testbed/strace.ts";
import type { DiskState, Tree } from "./disk.ts";
import { type Act, actText, Interpreter, shapeOf } from "./interpreter.ts";
import { type Damage, Unsynced } from "./persistence.ts";
import { parseCalls, type SystemCall } from "./system_calls.ts";

/** A moment at which the store can crash: just after a call, or just after an acknowledgement. */
export interface CrashPoint {
  readonly recording: Recording;
  readonly previous: CrashPoint | undefined;
  /** How many acts, and how many events of the history, have happened. */
  readonly acts: number;
  readonly events: number;
  /** What has just happened, such as `unlink(log)` or `T7 was acknowledged`. */
  readonly text: string;
  readonly isAcknowledgement: boolean;
  /** What similar points have in common. */
  readonly shape: string;
  /** The states that a crash can leave, the mildest first. */
  readonly states: readonly CrashState[];
}

/** A folder that a crash can leave. */
export interface CrashState {
  readonly point: CrashPoint;
  readonly damage: Damage;
}

/** What `drive` has gathered while a store ran under `strace`. */
export interface Observations {
  /** The path of the store's folder, as the store has seen it. */
  readonly dir: string;
  readonly calls: readonly SystemCall[];
  readonly events: readonly HistoryEvent[];
  /** How much `strace` had printed at each event. The events of earlier recordings have no entry. */
  readonly positions: readonly Positions[];
  /** The real folder at the end. */
  readonly end: DiskState;
  /** The store's `scratch`. */
  readonly scratch: readonly string[];
}

/** Reads the calls of all programs that were recorded into a folder. */
export function readCalls(folder: string): SystemCall[] {
  return programsIn(folder).flatMap((program) =>
    parseCalls(readFileSync(join(folder, outputOf(program))), program)
  );
}

const KILL: Damage = { kind: "kill", manner: "kill", text: "", replacements: () => new Map() };

/** The recording of a run, or of a recovery from a crash state. */
export class Recording {
  readonly events: readonly HistoryEvent[];
  /** For the recording of a recovery: the crash before it. */
  readonly after: CrashState | undefined;
  /** The acts that matter, including the acts that an earlier kill has left unsynced. */
  readonly acts: readonly Act[];
  readonly points: CrashPoint[] = [];
  /** Why the recording does not explain the folder, or undefined. */
  readonly doubt: string | undefined;
  readonly #dir: string;
  readonly #isScratch: (path: string) => boolean;
  /** The disk before each act, and after the last. */
  readonly #disks: DiskState[];

  /** @param start The folder before the first call, or the crash state that the store has opened. */
  constructor(start: DiskState | CrashState, observations: Observations) {
    const { dir, calls, events, end, scratch } = observations;
    this.events = events;
    this.after = "point" in start ? start : undefined;
    this.#dir = dir;
    this.#isScratch = matcherOf(scratch);
    const [base, inherited] = "point" in start
      ? start.point.recording.#legacyOf(start)
      : [start, []];
    this.#disks = [base];
    const follow = (act: Act) => this.#disks.push(this.#disks.at(-1)!.after(act));
    inherited.forEach(follow);
    const interpreter = new Interpreter(dir, this.#disks.at(-1)!, calls);
    interpreter.acts.forEach(follow);
    this.acts = [...inherited, ...interpreter.acts];
    this.doubt = doubtAbout(interpreter, end, this.#isScratch);
    this.#addPoints(inherited.length, observations.positions);
  }

  /**
   * What a recovery from a state starts with. After a kill, the unsynced acts are still unsynced. The
   * scratch files are gone, as in every state.
   */
  #legacyOf(state: CrashState): [DiskState, readonly Act[]] {
    const isKill = state.damage.kind === "kill";
    const disk = this.#diskOf(state);
    const links = disk.linksOf(this.#isScratch);
    const call = { program: 0, position: 0, began: 0, ended: 0 };
    const removal = {
      kind: "names",
      inode: 0,
      links,
      verb: "",
      paths: [],
      sizeBefore: 0,
      call,
    } as const;
    if (!isKill) return [disk.after(removal), []];
    return [this.#disks[0]!, [...this.acts.slice(0, state.point.acts), removal]];
  }

  #matters({ paths, kind }: Act): boolean {
    return kind === "sync" || !paths.every(this.#isScratch);
  }

  /** @param inherited The number of acts that come from an earlier recording. */
  #addPoints(inherited: number, positions: readonly Positions[]): void {
    const eventsBefore = this.#eventsBeforeActs(positions);
    let unsynced = Unsynced.NONE;
    let events = this.events.length - positions.length;
    let newest: Act | undefined;
    const add = (place: Omit<CrashPoint, "recording" | "previous" | "states">) => {
      const next = this.acts[place.acts];
      // A write is torn while it is the newest, and again just before a sync, when the most is unsynced.
      const mayTear = (act: Act) =>
        act === newest || next?.kind === "sync" && next.inode === act.inode;
      const states: CrashState[] = [];
      const point = { ...place, recording: this, previous: this.points.at(-1), states };
      states.push(...[KILL, ...unsynced.damages(mayTear)].map((damage) => ({ point, damage })));
      this.points.push(point);
    };
    const addAcknowledgements = (acts: number, until: number) => {
      for (; events < until; events++) {
        const event = this.events[events]!;
        const what = acknowledged(event, events + 1);
        if (what === undefined) continue;
        const text = `${what} was acknowledged`;
        add({ acts, events: events + 1, text, shape: event.f!, isAcknowledgement: true });
      }
    };
    for (const [i, act] of this.acts.entries()) {
      if (i >= inherited) addAcknowledgements(i, eventsBefore[i]!);
      if (!this.#matters(act)) continue;
      unsynced = unsynced.after(act);
      newest = act;
      if (i < inherited) continue;
      add({
        acts: i + 1,
        events,
        text: actText(act),
        shape: shapeOf(act),
        isAcknowledgement: false,
      });
    }
    addAcknowledgements(this.acts.length, this.events.length);
  }

  /** An event comes after every act whose result `strace` had printed by then, and as early as that allows. */
  #eventsBeforeActs(positions: readonly Positions[]): number[] {
    const counts = [];
    const earlier = this.events.length - positions.length;
    let count = positions.length;
    for (const { call: { program, position } } of this.acts.toReversed()) {
      while (count > 0 && (positions[count - 1]![program] ?? 0) >= position) count--;
      counts.push(earlier + count);
    }
    return counts.reverse();
  }

  #diskOf({ point, damage }: CrashState): DiskState {
    const replacements = damage.replacements();
    const acts = this.acts.slice(0, point.acts);
    const changed = acts.findIndex((act) => replacements.has(act));
    const first = changed < 0 ? acts.length : changed;
    const changes = acts.slice(first).flatMap((act) => replacements.get(act) ?? act);
    if (damage.last !== undefined) changes.push(damage.last);
    return changes.reduce((disk, change) => disk.after(change), this.#disks[first]!);
  }

  /** The folder of one of this recording's states, without the scratch files. */
  treeOf(state: CrashState): Tree {
    return this.#diskOf(state).tree(this.#isScratch);
  }

  /** Has the store written the path of its folder into a file, so that a copy elsewhere would not work? */
  get isBoundToPath(): boolean {
    return this.acts.some((act) =>
      this.#matters(act) && act.kind === "write" && Buffer.from(act.bytes).includes(this.#dir)
    );
  }
}

/** What an event acknowledges, if that is a commit or an operation. */
function acknowledged(event: HistoryEvent, line: number): string | undefined {
  if (event.type !== "ok" || event.node !== undefined) return undefined;
  if (event.value === undefined) return operationText(event);
  return event.value.some(isWrite) ? `T${line}` : undefined;
}

/** An operation on a volume as its step, such as `backtrack v1 m1`. */
export function operationText({ f, volume, as, mark, operation }: HistoryEvent): string {
  return [f, volume, as, mark, operation].filter(Boolean).join(" ");
}

/** A pattern without a slash matches in every folder, as in `.gitignore`. */
function matcherOf(patterns: readonly string[]): (path: string) => boolean {
  const known = new Map<string, boolean>();
  const isScratch = (path: string): boolean => {
    if (!known.has(path)) {
      const names = path.split("/");
      const matches = (pattern: string) =>
        matchesGlob(pattern.includes("/") ? path : names.at(-1)!, pattern);
      const isBelow = names.length > 1 && isScratch(names.slice(0, -1).join("/"));
      known.set(path, isBelow || patterns.some(matches));
    }
    return known.get(path)!;
  };
  return isScratch;
}

/** Compares the files that the calls have made with the real ones. */
function doubtAbout(
  { disk, mapped, imported, unsettled }: Interpreter,
  end: DiskState,
  isScratch: (path: string) => boolean,
): string | undefined {
  const advice = "If it holds no data, name it in the store's `scratch`";
  const shared = [...mapped].find((path) => !isScratch(path));
  if (shared !== undefined) {
    return `the store writes ${shared} through mmap, which no system call shows. ${advice}`;
  }
  const [ours, real] = [disk, end].map((one) =>
    new Map(one.tree(isScratch).entries().filter(([, { kind }]) => kind === "file"))
  );
  // A file that was deleted later leaves no difference, but was still part of some crash states.
  const wrong = [...imported].find((path) => !isScratch(path)) ??
    [...real!.keys(), ...ours!.keys()].find((path) =>
      !unsettled.has(path) && ours!.get(path)?.contents.hash !== real!.get(path)?.contents.hash
    );
  return wrong && `the recorded system calls do not explain the file ${wrong}: something has ` +
      `changed it through mmap or io_uring, or has brought it in from outside \`dir\` or by ` +
      `O_TMPFILE. ${advice}`;
}
