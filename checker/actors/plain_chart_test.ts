import { assert, assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { raise } from "xstate";
import { Random } from "../simulate.ts";
import { type LooseConfig, machineOf, mustNotRun } from "../testing/user_machines.ts";
import type { Untyped } from "./observed_machine.ts";
import { plainChart } from "./plain_chart.ts";
import { verifyMachine } from "./verify_machine.ts";

it("a plain chart has the report that it has with a context", () => {
  const random = new Random(1);
  const pick = <T>(...items: T[]) => items[random.next() % items.length]!;
  const target = () =>
    pick(undefined, `#m.${pick(..."pqf")}`, `#m.${pick(..."pq")}.${pick(..."qf")}`);
  const go = () => ({ target: target(), reenter: pick(true, false) });
  const state = (depth: number): LooseConfig => ({
    on: { [pick(..."ab")]: go(), [pick(..."bc")]: [go(), go()], d: [] },
    ...depth &&
      { initial: "p", states: { p: state(depth - 1), q: state(depth - 1), f: { type: "final" } } },
  });
  const goal = { q: (state: Untyped) => state.matches("q.q") };
  const report = (config: LooseConfig) =>
    verifyMachine(machineOf(config), { sometimes: goal, eventually: goal });
  for (let charts = 0; charts < 40; charts++) {
    const config = { ...state(2), entry: ["greet", mustNotRun] };
    assert(plainChart(machineOf(config), "m", {}));
    assertEquals(report(config), report({ ...config, context: {} }));
  }
});

it("a chart is not plain that has anything to run, to wait for or to remember", () => {
  const states: LooseConfig[] = [
    ...[raise({ type: "x" }), { type: "x", params: mustNotRun }]
      .flatMap((actions) => [{ on: { go: { actions } } }, { entry: actions }, { exit: actions }]),
    ...[{ on: { go: { guard: "g" } } }, { on: { "*": "a" } }, { after: { 1: "a" } }, {
      always: "a",
    }],
    ...[{ invoke: { src: "x" } }, { type: "final", output: mustNotRun }, { type: "history" }],
  ];
  for (const a of states) assert(!plainChart(machineOf({ states: { a } }), "m", {}));
});
