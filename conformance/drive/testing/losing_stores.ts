/**
 * In-memory stores in virtual time that lose their data for a chosen cause: a chain of requests, or a
 * fault inside an operation. Each is built on {@link diskStore}.
 *
 * @module
 */
import type { Adapter, Hello, Reply } from "../api/adapter.ts";
import { diskStore } from "./stores.ts";

type Handlers = Record<string, (request: never) => Reply | Promise<Reply>>;

/** A correct store, and a function that makes it lose every value that it has so far. */
function forgettable(hello: Partial<Hello>): { store: Adapter; forget: () => void } {
  const store = diskStore({}, hello);
  let newest = 0;
  let lostUpTo = 0;
  const reset: Adapter["reset"] = (request) => {
    newest = 0;
    lostUpTo = 0;
    return store.reset(request);
  };
  const transact: Adapter["transact"] = (request) => {
    for (const [, , value = 0] of request.operations) newest = Math.max(newest, value);
    const reply = store.transact(request) as Reply;
    const reads = reply.reads?.map((list) => list.filter((value) => Number(value) > lostUpTo));
    return { ...reply, ...reads && { reads } };
  };
  return { store: { ...store, reset, transact }, forget: () => lostUpTo = newest };
}

/**
 * A store that loses its data when it has received the requests of a chain in order.
 *
 * @param chains Each chain has the names of requests, separated by spaces.
 */
export function losingStore(chains: readonly string[], hello: Partial<Hello> = {}): Adapter {
  const { store, forget } = forgettable(hello);
  let awaited: string[][] = [];
  const note = (name: string) => {
    if (name === "reset") awaited = chains.map((chain) => chain.split(" "));
    for (const links of awaited.filter(([next]) => next === name)) {
      links.shift();
      if (links.length === 0) forget();
    }
  };
  const noting = Object.entries(store as unknown as Handlers).map(([name, handle]) => [
    name,
    (request: never) => {
      note(name);
      return handle(request);
    },
  ]);
  return Object.fromEntries(noting);
}

/** The operations of a {@link slowStore} that take time. */
export const SLOW_OPERATIONS = [
  "maintenance",
  "mark",
  "backtrack",
  "clone",
  "failover",
  "repair",
  "recovery",
] as const;

type SlowOperation = typeof SLOW_OPERATIONS[number];

/** How long a slow operation takes. It takes effect in the middle. Unit: milliseconds. */
export const DURATION = 200;

/** An operation that is under way. */
interface Task {
  readonly operation: SlowOperation;
  readonly takeEffect: () => Reply;
  readonly answer: (reply: Reply) => void;
  /** Unit: milliseconds. */
  age: number;
  reply?: Reply;
}

/**
 * A store whose operations take time, and end with an unknown outcome if a node dies meanwhile.
 *
 * @param unsafe The operation that loses the data if a node dies in its middle third.
 */
export function slowStore(unsafe?: SlowOperation): Adapter {
  const { store, forget } = forgettable({});
  const tasks = new Set<Task>();
  const wiped = new Set<string>();
  const slowly = (operation: SlowOperation, takeEffect: () => unknown) =>
    new Promise<Reply>((answer) =>
      tasks.add({ operation, takeEffect: takeEffect as () => Reply, answer, age: 0 })
    );
  const end = (task: Task, reply: Reply) => {
    tasks.delete(task);
    task.answer(reply);
  };
  const kill = (fault: "crash" | "cut-power") => (request: { node: string }) => {
    for (const task of tasks) {
      const isInTheMiddle = Math.abs(task.age - DURATION / 2) <= DURATION / 6;
      if (task.operation === unsafe && isInTheMiddle) forget();
      end(task, { outcome: "unknown" });
    }
    return store[fault]!(request);
  };
  return {
    ...store,
    tick({ ms }) {
      for (const task of tasks) {
        task.age += ms;
        if (task.age >= DURATION / 2) task.reply ??= task.takeEffect();
        if (task.age >= DURATION) end(task, task.reply!);
      }
      return { outcome: "ok" };
    },
    crash: kill("crash"),
    "cut-power": kill("cut-power"),
    wipe(request) {
      wiped.add(request.node);
      return store.wipe!(request);
    },
    restart: (request) =>
      slowly(wiped.delete(request.node) ? "repair" : "recovery", () => store.restart!(request)),
    maintain: (request) => slowly("maintenance", () => store.maintain!(request)),
    mark: (request) => slowly("mark", () => store.mark!(request)),
    backtrack: (request) => slowly("backtrack", () => store.backtrack!(request)),
    clone: (request) => slowly("clone", () => store.clone!(request)),
    failover: (request) => slowly("failover", () => store.failover!(request)),
  };
}
