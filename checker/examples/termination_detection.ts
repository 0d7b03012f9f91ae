/**
 * Termination detection: nodes activate each other, and an algorithm must detect when all are
 * inactive. Three specifications of the TLA+ Examples, action by action.
 *
 * @module
 */
import type { Delivery, GlobalState, Move, System } from "../system/system.ts";
import { add, allChoices, eachOf, set, variables } from "./building_blocks.ts";

/** A node. Each specification has some of these variables. */
interface Node {
  readonly isActive: boolean;
  readonly isBlack: boolean;
  /** Messages sent minus messages received. */
  readonly balance: number;
  /** The number of messages in flight to this node. */
  readonly pending: number;
}

/** The token that goes round the ring. */
interface Token {
  /** The node that holds the token. */
  readonly at: number;
  readonly isBlack: boolean;
  /** The sum of the balances of the nodes that the token has passed. */
  readonly sum: number;
}

const nameOf = (n: number): string => `node${n}`;
const nodeIn = (state: GlobalState, n: number): Node => state.local(nameOf(n)).context;
const tokenIn = (state: GlobalState): Token => state.local("token").context;
const numbersTo = (count: number): number[] => Array.from({ length: count }, (_, n) => n);

/** True when none of the `count` nodes is active and no message is in flight. */
export function isTerminated(state: GlobalState, count: number): boolean {
  return numbersTo(count).every((n) => {
    const { isActive, pending = 0 } = nodeIn(state, n);
    return isActive === false && pending === 0;
  });
}

/** A move to one initial state. */
function begin(nodes: readonly Partial<Node>[], token: readonly Delivery[], suffix = ""): Move {
  const words = nodes.map(({ isActive, isBlack }) =>
    `${isActive ? "active" : "idle"}${isBlack ? ".black" : ""}`
  );
  return {
    name: `begins.${words.join(".")}${suffix}`,
    plan: (state) =>
      nodeIn(state, 0).isActive === undefined
        ? [...nodes.map((node, n) => set(nameOf(n), node)), ...token]
        : undefined,
  };
}

/** A move of node `n`, enabled when `when` holds for that node. */
function moveOf(n: number, what: string, when: (node: Node) => boolean, ...to: Delivery[]): Move {
  return {
    name: `${nameOf(n)}.${what}`,
    plan: (state) => when(nodeIn(state, n)) ? to : undefined,
  };
}

/**
 * The specification of termination detection: an observer may report termination when all nodes are
 * inactive and no message is in flight. At most 3 messages are in flight to each node. Source:
 * AsyncTerminationDetection.
 */
export function terminationDetection(count: number): System {
  const all = numbersTo(count);
  const detect = set("observer", { isSure: true });
  const isDone = (state: GlobalState, n: number) => {
    const { isActive, pending } = nodeIn(state, n);
    return isActive === false && pending === 0;
  };
  const idle = all.map(() => ({ isActive: false, pending: 0 }));
  return {
    name: `termination detection among ${count} nodes`,
    actors: { ...eachOf(all.map(nameOf), variables()), observer: variables({ isSure: false }) },
    moves: [
      ...allChoices(count, [true, false]).map((row) =>
        begin(row.map((isActive) => ({ isActive, pending: 0 })), [])
      ),
      begin(idle, [detect], ".as.is.seen"),
      ...all.flatMap((n): Move[] => [
        moveOf(n, "stops", ({ isActive }) => isActive, set(nameOf(n), { isActive: false })),
        {
          name: `${nameOf(n)}.stops.as.is.seen`,
          plan(state) {
            const { isActive, pending } = nodeIn(state, n);
            if (!isActive || pending > 0 || state.local("observer").context.isSure) {
              return undefined;
            }
            const areOthersDone = all.every((other) => other === n || isDone(state, other));
            return areOthersDone ? [set(nameOf(n), { isActive: false }), detect] : undefined;
          },
        },
        moveOf(
          n,
          "receives",
          ({ pending }) => pending > 0,
          set(nameOf(n), { isActive: true }),
          add(nameOf(n), { pending: -1 }),
        ),
        ...all.map((to): Move => ({
          name: `${nameOf(n)}.sends.to.${nameOf(to)}`,
          plan(state) {
            if (!nodeIn(state, n).isActive) return undefined;
            // At the bound, make a no-op step: TLC counts such a step but does not follow it.
            return [add(nameOf(to), { pending: nodeIn(state, to).pending < 3 ? 1 : 0 })];
          },
        })),
      ]),
      {
        name: "observer.detects",
        plan: (state) => all.every((n) => isDone(state, n)) ? [detect] : undefined,
      },
    ],
  };
}

/**
 * A token goes round a ring and tells node 0 whether all are inactive; nodes activate each other
 * without message delay. The token is black and anywhere at first. Source: Dijkstra, Feijen and van
 * Gasteren, "Derivation of a termination detection algorithm for distributed computations", EWD
 * 840, 1983.
 */
export function ewd840(count: number): System {
  const all = numbersTo(count);
  const nodes = allChoices(2, [true, false]).map(([isActive, isBlack]) => ({
    isActive: isActive!,
    isBlack: isBlack!,
  }));
  return {
    name: `EWD840 with ${count} nodes`,
    actors: { ...eachOf(all.map(nameOf), variables()), token: variables() },
    moves: [
      ...allChoices(count, nodes).flatMap((row) =>
        all.map((at) => begin(row, [set("token", { at, isBlack: true })], `.token.at.${at}`))
      ),
      ...all.flatMap((n) => passTokenOfEwd840(n, count)),
      ...all.flatMap((n) => [
        ...all.filter((to) => to !== n).map((to) =>
          moveOf(
            n,
            `activates.${nameOf(to)}`,
            ({ isActive }) => isActive,
            set(nameOf(to), { isActive: true }),
            ...to > n ? [set(nameOf(n), { isBlack: true })] : [],
          )
        ),
        moveOf(n, "stops", ({ isActive }) => isActive, set(nameOf(n), { isActive: false })),
      ]),
    ],
  };
}

/** One move for each reason to pass the token, because TLC counts each disjunct separately. */
function passTokenOfEwd840(n: number, count: number): Move[] {
  const reasons: Readonly<Record<string, (node: Node, token: Token) => boolean>> = {
    "while.idle": ({ isActive }) => n > 0 && !isActive,
    "while.black": ({ isBlack }) => isBlack,
    "with.a.black.token": (_, { isBlack }) => isBlack,
  };
  return Object.entries(reasons).map(([reason, holds]) => ({
    name: `${nameOf(n)}.passes.${reason}`,
    plan(state) {
      const token = tokenIn(state);
      const node = nodeIn(state, n);
      if (token.at !== n || !holds(node, token)) return undefined;
      const isBlack = n > 0 && (node.isBlack || token.isBlack);
      return [
        set("token", { at: (n + count - 1) % count, isBlack }),
        set(nameOf(n), { isBlack: false }),
      ];
    },
  }));
}

/** True when node 0 of EWD840 knows that all are inactive. */
export function isDetectedByEwd840(state: GlobalState): boolean {
  const token = tokenIn(state);
  const node = nodeIn(state, 0);
  return token.at === 0 && !token.isBlack && !node.isBlack && !node.isActive;
}

/** The bound of the EWD998 model on a node's messages sent minus messages received. */
const MOST_BALANCE = 2;

/**
 * Termination detection with delayed messages: the token sums the messages in flight. Source:
 * Safra's algorithm, Dijkstra, EWD 998, 1987; the TLA+ module EWD998PCal.
 */
export function ewd998(count: number): System {
  const all = numbersTo(count);
  const stop = (n: number) => set(nameOf(n), { isActive: false });
  return {
    name: `EWD998 with ${count} nodes`,
    actors: { ...eachOf(all.map(nameOf), variables()), token: variables() },
    moves: [
      ...allChoices(count, [true, false]).map((row) =>
        begin(
          row.map((isActive) => ({ isActive, isBlack: true, balance: 0, pending: 0 })),
          [set("token", { at: 0, isBlack: true, sum: 0 })],
        )
      ),
      ...all.flatMap((n): Move[] => [
        ...all.filter((to) => to !== n).flatMap((to) => sendInEwd998(n, to)),
        moveOf(
          n,
          "receives",
          ({ pending }) => pending > 0,
          set(nameOf(n), { isActive: true, isBlack: true }),
          add(nameOf(n), { balance: -1, pending: -1 }),
        ),
        moveOf(n, "stops", ({ isActive }) => isActive !== undefined, stop(n)),
        ...n === 0 ? probe(count) : [passTokenOfEwd998(n)],
      ]),
    ],
  };
}

/** The send moves of EWD998. Past the bound, a send is a no-op, which matches TLC's count. */
function sendInEwd998(from: number, to: number): Move[] {
  const sender = nameOf(from);
  const what = `sends.to.${nameOf(to)}`;
  return [
    moveOf(
      from,
      what,
      ({ isActive, balance }) => isActive && balance < MOST_BALANCE,
      add(sender, { balance: 1 }),
      add(nameOf(to), { pending: 1 }),
    ),
    moveOf(
      from,
      `${what}.beyond.the.bound`,
      ({ isActive, balance }) => isActive && balance === MOST_BALANCE,
      set(sender, {}),
    ),
  ];
}

/** The moves in which node 0 starts a new probe, one for each reason. */
function probe(count: number): Move[] {
  const reasons: Readonly<Record<string, (node: Node, token: Token) => boolean>> = {
    "while.black": ({ isBlack }) => isBlack,
    "with.a.sum.that.is.not.zero": ({ balance }, { sum }) => sum + balance !== 0,
    "after.a.black.token": (_, { isBlack }) => isBlack,
  };
  return Object.entries(reasons).map(([reason, holds]) => ({
    name: `node0.probes.${reason}`,
    plan(state) {
      const token = tokenIn(state);
      if (token.at !== 0 || !holds(nodeIn(state, 0), token)) return undefined;
      const anew = { at: count - 1, isBlack: false, sum: 0 };
      return [set(nameOf(0), { isBlack: false }), set("token", anew)];
    },
  }));
}

function passTokenOfEwd998(n: number): Move {
  return {
    name: `${nameOf(n)}.passes.the.token`,
    plan(state) {
      const token = tokenIn(state);
      const { isActive, isBlack, balance } = nodeIn(state, n);
      if (token.at !== n || isActive) return undefined;
      const next = { at: n - 1, isBlack: isBlack || token.isBlack, sum: token.sum + balance };
      return [set(nameOf(n), { isBlack: false }), set("token", next)];
    },
  };
}

/** True when node 0 of EWD998 knows that all nodes are inactive and no message is in flight. */
export function isDetectedByEwd998(state: GlobalState): boolean {
  const token = tokenIn(state);
  const node = nodeIn(state, 0);
  return isDetectedByEwd840(state) && node.pending === 0 && token.sum + node.balance === 0;
}
