/**
 * A user's own machine in the explorer.
 *
 * @module
 */
import type { AnyMachineSnapshot, AnyStateMachine } from "xstate";
import {
  type Ending,
  type Machine,
  type MachineWalk,
  MachineWalker,
  type PropertyVerdict,
  type Specification,
  type System,
  verifyMachine,
} from "../../../checker/mod.ts";
import { type Chart, chartOf, statesWithin } from "../../chart/chart.ts";
import { stateText } from "../../reports/machine.ts";
import type { ActorFrame, Finding, Frame, Lamp, RefusingGuard } from "../frame.ts";
import { activeIn, type Subject, type SubjectSearch, type Term } from "./subject.ts";

/** A machine, and what its file says about it. */
export type OwnMachine = Specification<unknown> & { readonly machine: Machine | System };

/** How many states are searched for one that fulfils a condition. */
const MAX_STATES = 50_000;

export class MachineSubject implements Subject {
  readonly #machine: Machine | System;
  readonly #specification: Specification<unknown>;
  readonly #walker: MachineWalker;
  readonly #charts = new Map<AnyStateMachine, { readonly key: string; readonly chart: Chart }>();

  constructor(readonly name: string, { machine, ...specification }: OwnMachine) {
    [this.#machine, this.#specification] = [machine, specification];
    this.#walker = new MachineWalker(machine, specification, name);
  }

  frame(path: readonly string[]): Frame {
    const walk = this.#walker.walk(path);
    const { run: { states }, possible, snapshots: [, now], properties } = walk;
    return {
      steps: path,
      changes: [stateText(states.at(-1)!, states.at(-2)) || "nothing changes"],
      choices: possible.map((move) => {
        const { actor, what } = partsOf(move, Object.keys(now));
        return { move, who: actor || this.name, what };
      }),
      actors: Object.keys(now).map((actor) => this.#actorFrame(actor, walk)),
      lamps: properties.map((one) => lampOf(one, states.length)),
    };
  }

  #actorFrame(actor: string, { run, possible, snapshots: [before, now] }: MachineWalk): ActorFrame {
    const { machine } = now[actor] as AnyMachineSnapshot;
    // The machine that runs is full of probes: `provide` makes its states anew from the config.
    if (!this.#charts.has(machine)) {
      this.#charts.set(machine, {
        key: `${this.name} ${this.#charts.size}`,
        chart: chartOf(machine.provide({}), actor || this.name),
      });
    }
    const { key, chart } = this.#charts.get(machine)!;
    const triggersOf = (moves: readonly string[]) =>
      moves.filter((move) =>
        partsOf(move, Object.keys(before)).actor === actor || move.endsWith(".done")
      ).map((move) => triggerOf(partsOf(move, [actor]).what));
    const active = activeIn(now[actor]);
    return {
      ...{ name: actor || this.name, chart: key, active },
      before: before[actor] ? activeIn(before[actor]) : [],
      events: triggersOf(run.path.slice(-1)),
      refusing: actor === "" && now[actor]!.status === "active"
        ? this.#refusing(chart, active, possible)
        : [],
      context: run.states.at(-1)!.find((one) => one.actor === actor)!.context,
    };
  }

  /** The guards of events from outside that are not possible. */
  #refusing(
    { root }: Chart,
    active: readonly string[],
    possible: readonly string[],
  ): RefusingGuard[] {
    // An event that never comes from outside is no move either, whatever its guard says.
    if (this.#specification.internal || possible.length === 1 && possible[0]!.endsWith(".done")) {
      return [];
    }
    const triggers = possible.map((move) => triggerOf(move).replace(/.*\.sends\./, ""));
    return statesWithin(root).filter(({ id }) => active.includes(id)).flatMap(({ transitions }) =>
      transitions
    )
      .flatMap(({ guard, event, cause, description: rule = "" }) =>
        guard && !cause && !event.endsWith("*") && !triggers.includes(event)
          ? [{ guard, rule, moves: [event] }]
          : []
      );
  }

  chart(key: string): Chart {
    return this.#charts.values().find((one) => one.key === key)!.chart;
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
      ...report.deadEnds.map(ending("Dead end")),
      ...report.unhandledErrors.map(ending("An error without an onError")),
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
      if (terms.every(({ actor, isTrue }) => all[actor] && isTrue(all[actor]))) {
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

/** The innermost of these actors that a move is named after, and the rest of its name. */
function partsOf(move: string, actors: readonly string[]): { actor: string; what: string } {
  const actor = actors.findLast((name) => move.startsWith(`${name}.`)) ?? "";
  return { actor, what: actor ? move.slice(actor.length + 1) : move };
}

/** A move as its chart has it: without values and guesses, and a delay without its state. */
function triggerOf(move: string): string {
  return /after\(.*?\)/.exec(move)?.[0] ?? move.replace(/(\(| \[).*/, "");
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
    statement: "(on this path; the search below tries all)",
    verdict,
    checks: run ? 1 : states,
    note,
    ...violation && { violation },
  };
}
