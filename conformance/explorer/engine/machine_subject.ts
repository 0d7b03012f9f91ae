/**
 * A user's own machine in the explorer.
 *
 * @module
 */
import type { AnyEventObject, AnyMachineSnapshot, AnyStateMachine } from "xstate";
import {
  type Ending,
  isSystem,
  type LogReport,
  type Machine,
  type MachineWalk,
  MachineWalker,
  type PropertyVerdict,
  replayLog,
  type Specification,
  type System,
  verifyMachine,
} from "../../../checker/mod.ts";
import { type Chart, chartOf } from "../../chart/chart.ts";
import { loggedInput, type LogLine, parseLog } from "../../machines/machine_log.ts";
import { stateText } from "../../reports/machine.ts";
import type {
  ActorFrame,
  Finding,
  Frame,
  Lamp,
  TextFile,
  TraceOverview,
  TraceRow,
} from "../frame.ts";
import { refusingGuards } from "./guards.ts";
import { activeIn, exampleOf, type Subject, type SubjectSearch, type Term } from "./subject.ts";

/** A user's machine with its specification. */
export type OwnMachine = Specification<unknown> & { readonly machine: Machine | System };

/** The maximum number of states to search for a state that satisfies a condition. */
const MAX_STATES = 50_000;

/** A log, played on a machine. */
export interface OpenLog {
  readonly overview: TraceOverview;
  /** Returns the actors' states after the first `rows` rows of the overview. */
  actorsAfter(rows: number): ActorFrame[];
}

export class MachineSubject implements Subject {
  readonly #machine: Machine | System;
  readonly #specification: Specification<unknown>;
  readonly #walker: MachineWalker;
  /** Maps each instrumented machine to the original machine, which is the one to draw. */
  readonly #plain = new Map<
    AnyStateMachine,
    { key: string; machine: AnyStateMachine; name: string }
  >();

  constructor(readonly name: string, { machine, ...specification }: OwnMachine) {
    [this.#machine, this.#specification] = [machine, specification];
    this.#walker = new MachineWalker(machine, specification, name);
  }

  frame(path: readonly string[]): Frame {
    const walk = this.#walker.walk(path);
    const { run: { states }, possible, properties } = walk;
    const changed = stateText(states.at(-1)!, states.at(-2));
    const names = Object.keys(walk.snapshots(path.length));
    return {
      steps: path,
      changes: [changed ? `now: ${changed}` : "nothing changes"],
      choices: possible.map((move) => {
        const { actor, what } = partsOf(move, names);
        const events = names.flatMap((one) =>
          triggersOf([move], one, names).map((event) => [one || this.name, event] as const)
        );
        return { move, who: actor || this.name, what, events };
      }),
      actors: this.#actorsAfter(walk, path.length, (actor, state) => {
        const triggers = triggersOf(possible, actor, names);
        return this.#eventsOf(state).filter(({ type }) => !triggers.includes(type));
      }),
      lamps: properties.map((one) => lampOf(one, states.length)),
      example: exampleOf(
        Object.entries(walk.snapshots(0)).map(([actor, state]) => [actor || this.name, state]),
      ),
    };
  }

  /**
   * Replays a log on the machine. Throws an error with the location if the log cannot be parsed.
   */
  openLog({ name: file, text }: TextFile): OpenLog {
    const lines = parseLog(text, file);
    const specification = {
      ...!isSystem(this.#machine) && { ordered: true },
      ...this.#specification,
      ...loggedInput(lines),
    };
    const report = replayLog(this.#machine, lines, { ...specification, name: this.name });
    const walk = new MachineWalker(this.#machine, specification, this.name).walkLog(lines, report);
    const events = rowsOf(lines, report);
    const moves = walk.run.path.length;
    const left = lines.length - report.events - 1;
    const lamps = [logLamp(lines, report), ...walk.properties.map((one) => lampOf(one, moves + 1))];
    const warnings = left > 0
      ? [`the log is not played beyond line ${lines[report.events]!.line}`]
      : [];
    const refused = lines[report.events];
    return {
      overview: {
        system: this.name,
        verdict: report.verdict,
        start: 1,
        lanes: [],
        stages: [],
        stride: 1,
        events,
        lamps,
        warnings,
      },
      actorsAfter: (rows) =>
        this.#actorsAfter(
          walk,
          rows,
          (actor) =>
            rows > moves && [undefined, actor || this.name].includes(refused!.actor)
              ? [refused!.event]
              : [],
        ),
    };
  }

  /** Returns the actors' states after `moves` moves, or the final states if the walk is shorter. */
  #actorsAfter(
    { run: { path, states }, snapshots }: Omit<MachineWalk, "possible">,
    moves: number,
    refusedBy: (actor: string, state: AnyMachineSnapshot) => AnyEventObject[],
  ): ActorFrame[] {
    const from = Math.max(0, moves - 1);
    const to = Math.min(moves, path.length);
    const before = snapshots(from);
    return Object.entries(snapshots(to) as Record<string, AnyMachineSnapshot>).map(
      ([actor, now]) => {
        const name = actor || this.name;
        const active = activeIn(now);
        if (!this.#plain.has(now.machine)) {
          const key = `${this.name} ${this.#plain.size}`;
          this.#plain.set(now.machine, { key, name, machine: now.machine.provide({}) });
        }
        const { key, machine } = this.#plain.get(now.machine)!;
        const state = { ...now, machine, _nodes: active.map((id) => machine.getStateNodeById(id)) };
        const refused = refusedBy(actor, state).map((event) => ({
          state,
          event,
          move: event.type,
        }));
        return {
          name,
          chart: key,
          active,
          before: before[actor] ? activeIn(before[actor]) : [],
          events: triggersOf(path.slice(from, to), actor, Object.keys(before)),
          refusing: now.status === "active" ? refusingGuards(state, refused) : [],
          context: states[to]!.find((one) => one.actor === actor)!.context,
        };
      },
    );
  }

  /** The events that a state has transitions for, with any data from the specification. */
  #eventsOf({ _nodes }: AnyMachineSnapshot): AnyEventObject[] {
    const types = new Set(_nodes.flatMap(({ transitions }) => [...transitions.keys()]));
    return [...types].filter((type) => !/^xstate\.|\*$/.test(type)).flatMap((type) => {
      const offered = this.#specification.events?.filter((event) => event.type === type);
      return offered?.length ? offered : [withoutData(type)];
    });
  }

  chart(key: string): Chart {
    const { machine, name } = this.#plain.values().find((one) => one.key === key)!;
    return chartOf(machine, name);
  }

  startSearch(): SubjectSearch {
    const search = new MachineWalker(this.#machine, this.#specification, this.name);
    return {
      advance() {
        const isOver = !search.advance(64);
        return {
          isOver,
          states: search.states,
          transitions: search.transitions,
          levels: search.levels,
        };
      },
      pathTo: (at) => search.pathTo(at),
      neighbours: (at) => search.neighbours(at),
      findings: () => this.#findings(search.states),
    };
  }

  #findings(maxStates: number): Finding[] {
    const report = verifyMachine(this.#machine, {
      ...this.#specification,
      name: this.name,
      maxStates,
      inputs: this.#specification.inputs?.slice(0, 1),
    });
    const note = (text: string, path: readonly string[] = []) => ({
      text,
      isViolation: false,
      path,
    });
    const ending = (what: string) => ({ run }: Ending) =>
      note(`${what}: ${stateText(run.states.at(-1)!)}`, run.path);
    return [
      ...report.properties.map(({ kind, name, verdict, run, reason }) => ({
        ...note(`${kind} "${name}": ${verdict}${reason ? `, as ${reason}` : ""}`, run?.path),
        isViolation: verdict === "violated",
      })),
      ...report.deadEnds.map((one) =>
        ending(one.isGuessed ? "Dead end, if the guessed answers are real" : "Dead end")(one)
      ),
      ...report.unhandledErrors.map((one) => ({
        ...ending(`Unhandled error (${one.error})`)(one),
        isViolation: true,
      })),
      ...report.complete
        ? report.charts.flatMap(({ unreached }) => unreached).map((state) =>
          note(`Never reached: ${state}`)
        )
        : [],
      ...report.assumptions.map((sentence) => note(`Assumed: ${sentence}`)),
    ];
  }

  pathWhere(terms: readonly Term[]): readonly string[] | undefined {
    const search = this.#walker;
    const actors = new Set<string>();
    for (let at = 0; at < search.states; at++) {
      if (at === MAX_STATES) {
        throw new Error("No such state is near the start; there may be one further on");
      }
      const { "": root, ...others } = search.snapshots(at);
      const all = { ...root && { [this.name]: root }, ...others } as Record<
        string,
        AnyMachineSnapshot
      >;
      for (const actor in all) actors.add(actor);
      // Evaluate every term, so that a misspelled term is reported even after a false one.
      if (
        terms.map(({ actor, isTrue }) => Object.hasOwn(all, actor) && isTrue(all[actor]!)).every(
          Boolean,
        )
      ) {
        return search.pathTo(at);
      }
      while (at + 1 === search.states && search.advance(64));
    }
    const unknown = terms.find(({ actor }) => !actors.has(actor));
    if (unknown) {
      throw new Error(`There is no actor ${unknown.actor}; there is ${[...actors].join(", ")}`);
    }
  }
}

/** Splits a move's name into its innermost actor and the rest. */
function partsOf(move: string, actors: readonly string[]): { actor: string; what: string } {
  const actor = actors.findLast((name) => move.startsWith(`${name}.`)) ?? "";
  return { actor, what: actor ? move.slice(actor.length + 1) : move };
}

/**
 * Converts an actor's moves to the event names in its chart, by dropping arguments, bracketed
 * suffixes and the state name of a delay.
 */
function triggersOf(moves: readonly string[], actor: string, actors: readonly string[]): string[] {
  return moves.filter((move) => partsOf(move, actors).actor === actor || move.endsWith(".done"))
    .map((move) => partsOf(move, [actor]).what)
    .map((what) =>
      /after\(.*?\)/.exec(what)?.[0] ?? what.replace(/(\(| \[).*/, "").replace(/.*\.sends\./, "")
    );
}

/**
 * Creates an event whose data throws when read, so that guards on data are not reported as
 * blocking.
 */
function withoutData(type: string): AnyEventObject {
  return new Proxy({ type }, {
    get(_, field) {
      if (field === "type") return type;
      throw new Error(`The data of ${type} are unknown`);
    },
  });
}

/** Lists the log's lines up to the rejected line, with the inferred moves between them. */
function rowsOf(lines: readonly LogLine[], { events, hidden }: LogReport): TraceRow[] {
  const filled = Map.groupBy(hidden, ({ before }) => before);
  return lines.slice(0, events + 1).flatMap(({ line, text }, index) => [
    ...(filled.get(index) ?? []).map(({ move }) => ({ place: "", text: `${move} (filled in)` })),
    { place: `${line}`, text },
  ]).map((row) => ({ ...row, lane: -1, txn: undefined, cause: -1, isFault: false }));
}

function logLamp(lines: readonly LogLine[], report: LogReport): Lamp {
  const { machine, verdict, events, hidden, refused } = report;
  const lamp = {
    code: "conformance",
    statement: "The machine allows every event of the log.",
    verdict,
    checks: events,
  } as const;
  if (!refused) return lamp;
  const { states, possible, obstacle, missing } = refused;
  const why = `${machine} does not allow ${lines[events]!.event.type} here`;
  if (verdict === "unknown") {
    return {
      ...lamp,
      note: `line ${lines[events]!.line}: ${why}, unless more hidden moves explain it`,
    };
  }
  const given = [
    `it is in ${states.map((one) => stateText(one)).join(", or in ")}`,
    `possible there: ${possible.join(", ") || "nothing"}`,
  ];
  const so = [obstacle, missing && `it would be allowed after ${missing.join(", ")}`].flatMap((
    one,
  ) => one ?? []);
  return { ...lamp, violation: { at: events + hidden.length + 1, why, given, so } };
}

function lampOf({ kind, name, verdict, reason: note, run }: PropertyVerdict, states: number): Lamp {
  const violation = verdict === "violated" &&
    {
      at: run!.path.length,
      why: `It is false in ${stateText(run!.states.at(-1)!)}`,
      given: [],
      so: [],
    };
  return {
    code: `${kind}: ${name}`,
    statement: "(on this path alone)",
    verdict,
    checks: run ? 1 : states,
    note,
    ...violation && { violation },
  };
}
