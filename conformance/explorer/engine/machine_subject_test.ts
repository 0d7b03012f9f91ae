import { assertEquals, assertThrows } from "@std/assert";
import { and, assign, setup } from "xstate";
import { specifiedMachines } from "../../commands/verify_machines.ts";
import { MachineSubject } from "./machine_subject.ts";
import { termsOf } from "./subject.ts";

const { machine, specification } =
  (await specifiedMachines("docs/examples/machines/checkout.ts", {}))[0]!;
const checkout = () => new MachineSubject("checkout", { machine, ...specification });

const account = setup({
  types: { context: {} as { sum: number } },
  guards: {
    isOpen: () => true,
    hasMoney: ({ context }) => context.sum > 0,
    isPositive: ({ event }) => event.amount > 0,
  },
}).createMachine({
  context: { sum: 0 },
  on: {
    add: { guard: "isPositive", actions: assign({ sum: ({ event }) => event.amount }) },
    spend: {
      guard: and(["isOpen", "hasMoney"]),
      description: "No debts.",
      actions: assign({ sum: 0 }),
    },
  },
});

const logOf = (...events: object[]) => ({
  name: "x.jsonl",
  text: events.map((one) => JSON.stringify(one)).join("\n"),
});

Deno.test("a frame lights the last step, and a lamp tells where its property broke", () => {
  const subject = checkout();
  const timeout = subject.frame(["pay"]).choices.find(({ what }) => what.includes("after"))!.move;
  const { actors: [actor], lamps } = subject.frame(["pay", timeout, "pay", timeout]);
  assertEquals([
    actor!.before.includes("checkout.paying"),
    actor!.active.includes("checkout.cart"),
    actor!.events,
  ], [true, true, ["after(5000)"]]);
  assertEquals(lamps.map(({ verdict, violation }) => violation?.at ?? verdict), [3, "unknown"]);
});

Deno.test("a guard rejects by what is known, and not by data that nobody offers", () => {
  const refusing = (more: object) =>
    new MachineSubject("account", { machine: account, ...more }).frame([]).actors[0]!.refusing;
  assertEquals(refusing({ internal: ["add"] }), [{
    guard: "hasMoney",
    rule: "No debts.",
    moves: ["spend"],
  }]);
  assertEquals(refusing({ events: [{ type: "add", amount: 0 }] }).map(({ guard }) => guard), [
    "isPositive",
    "hasMoney",
  ]);
});

Deno.test("the condition that a frame suggests is about its own machine", () => {
  const subject = checkout();
  assertEquals(subject.pathWhere(termsOf(subject.frame([]).example!)), [
    "pay",
    "charge.done",
    "ship",
  ]);
  assertEquals(subject.pathWhere(termsOf("checkout.refunded")), undefined);
  assertThrows(() => subject.pathWhere(termsOf("a1.crashed")), Error, "no actor a1");
});

Deno.test("a condition is understood or refused, and never taken for one that is out of reach", () => {
  const subject = new MachineSubject("m", {
    machine: setup({}).createMachine({ context: { n: 1, text: "a b", list: [1], none: null } }),
  });
  const find = (condition: string) => subject.pathWhere(termsOf(condition));
  for (
    const condition of [
      "m.n = 1.0",
      'm.text = "a b"',
      "m.list != null AND m.list.length > 0",
      "not m.none < 1",
    ]
  ) {
    assertEquals(find(condition), [], condition);
  }
  const refusals = {
    "m.n > many": "a number after >",
    "m.n => 1": "Expected actor",
    "m.n === 1": "Expected actor",
    "m.n >=": "Expected actor",
    "m.n = 1 or m.n = 2": 'joined by "and"',
    "m.n.x = 1": "no field x",
    "m.list > 1": "m.list.length",
    "m.constructor.x": "no state",
    "constructor.x": "no actor",
    "m.n = 2 and m.typo": "no state typo",
  };
  for (const [condition, message] of Object.entries(refusals)) {
    assertThrows(() => find(condition), Error, message);
  }
});

Deno.test("a log has a row for each move that is filled in, and ends where it is refused", () => {
  const { overview: { events, lamps, warnings }, actorsAfter } = checkout().openLog(
    logOf(...["pay", "ship", "pay", "pay"].map((type) => ({ type }))),
  );
  assertEquals(events.map(({ place, text }) => place || text), [
    "1",
    "charge.done (filled in)",
    "2",
    "3",
  ]);
  assertEquals(events.map((_, i) => actorsAfter(i + 1)[0]!.events), [["pay"], ["charge.done"], [
    "ship",
  ], []]);
  assertEquals([lamps[0]!.violation!.at, warnings], [4, ["the log is not played beyond line 3"]]);
});

Deno.test("the data of a log reach the context and the guards", () => {
  const subject = new MachineSubject("account", { machine: account });
  const { actorsAfter } = subject.openLog(
    logOf({ type: "add", amount: 7 }, { type: "add", amount: -1 }),
  );
  assertEquals(actorsAfter(1)[0]!.context, { sum: "7" });
  assertEquals(actorsAfter(2)[0]!.refusing.map(({ guard }) => guard), ["isPositive"]);
  assertThrows(() => subject.openLog(logOf({ type: "add" }, {})), Error, "x.jsonl:2 is no event");
});
