/**
 * One long run under full load, with one fault after another, so that logs roll over and nodes fall
 * behind snapshots. Backtracks and clones come between the faults.
 *
 * @module
 */
import { Random } from "../../../checker/mod.ts";
import { FAULTS } from "../faults/of_nodes.ts";
import type { Store } from "../api/adapter.ts";
import { needing } from "./evidence.ts";
import { actionSequenceOf } from "./known_failures.ts";
import { NodeLayout, nodeSetText } from "./node_sets.ts";
import { pick } from "./templates.ts";
import { MECHANISMS, type Scenario } from "./scenario.ts";
import type { Schedule } from "./step.ts";
import { parseSchedule } from "./step_grammar.ts";
import { supportedSteps, untestableIn, whyUnsupported } from "./support.ts";
import { withDrawnKinds } from "./variants.ts";

/** The name of the scenario. */
export const SOAK = "soak";

/** With this many keys, few transactions conflict. */
const KEYS = 256;

/** How long a fault may last. Unit: percent of a client's timeout. */
const DURATIONS = [200, 400, 800];

/** The disk faults. A store need not commit during them, so a round of the soak ends them early. */
const ON_DISKS = FAULTS.filter(({ effect }) => effect === "disk").map(({ name }) => name);

/**
 * The kinds of fault that a store supports, each with its forms. The store must keep committing after
 * each fault. A power cut of all nodes finds the most, so even the shortest soak begins with it.
 */
function faultsOf(store: Store): Schedule[][] {
  const layout = new NodeLayout(store);
  const tolerated = layout.setsOf(store.tolerates.down).map(nodeSetText);
  const sets = tolerated.length > 0 ? ["writer", ...tolerated] : [];
  const on = (verb: string, some = sets) => some.map((set) => `${verb} ${set}`);
  const losable = sets.length > 0 ? layout.setsOf("node").map(nodeSetText) : [];
  const kinds = [
    ["cut-power all; heal all"],
    on("crash"),
    on("isolate"),
    ["failover"],
    on("cut-power"),
    on("wipe", losable),
    ["crash all; heal all"],
    on("pause"),
    ...ON_DISKS.map((fault) =>
      on(fault, ["all", ...sets]).map((step) => `${step}; wait 50; heal all`)
    ),
    ["close all; heal all"],
    on("remove-member", losable),
  ];
  return kinds.map((forms) => forms.map(parseSchedule).filter((steps) => isFit(steps, store)))
    .filter((forms) => forms.length > 0);
}

/** A step that begins a known failure is left out, because that failure would end the soak. */
function isFit(steps: Schedule, store: Store): boolean {
  const beginsKnown = store.knownFailures.some(({ after }) =>
    actionSequenceOf(steps).includes(after[0]!)
  );
  return !beginsKnown && whyUnsupported(steps, store) === undefined;
}

/**
 * The backtrack and the clone of a round. Each reads the whole volume, and a mark stays until the end,
 * so only rounds 1, 2, 4, 8 and so on have them.
 */
function branchesIn(round: number, store: Store): Schedule {
  if (!Number.isInteger(Math.log2(round))) return [];
  const [mark, clone] = [`m${round}`, `v${round + 1}`];
  const back = parseSchedule(`mark v1 ${mark}; commit 20; backtrack v1 ${mark}; commit 1`);
  const aside = parseSchedule(`clone v1 ${clone}; commit 20; idle ${clone}`);
  return [
    ...isFit(back, store) ? back : [],
    ...isFit(aside, store) ? [...aside, ...parseSchedule(`delete ${clone}`)] : [],
  ];
}

/** Draws rounds that last at least `seconds` together. The kinds of fault take turns. */
function soakSchedule(store: Store, seed: number, seconds: number): Schedule {
  const random = new Random(seed);
  const faults = faultsOf(store);
  const steps = [...parseSchedule("full-load; use any")];
  let planned = 0;
  for (let round = 0; planned < seconds; round++) {
    const duration = pick(random, DURATIONS)!;
    const fault = pick(random, faults[round % faults.length] ?? []) ?? [];
    const during = [...fault, ...parseSchedule(`commit 1; wait ${duration}`)];
    const after = [...parseSchedule("heal all; add-member all")];
    pick(random, [during, after])!.push(...parseSchedule("maintain v1 next"));
    steps.push(
      ...parseSchedule("commit 1; wait 100"),
      ...during,
      ...after,
      ...branchesIn(round + 1, store),
    );
    planned += (duration + 100) / 100 * store.timeoutSeconds;
  }
  return supportedSteps(steps, store);
}

/** The size of the short soak: its rounds, the commits before each fault, and its hot keys. */
const SHORT = { rounds: 3, commits: 100, keys: 16 };

/** A soak that counts commits, so that a seed gives the same schedule however fast the machine is. */
export const SHORT_SOAK: Scenario = {
  name: "short-soak",
  summary: "A few hundred commits under full load, with faults and maintenance between them.",
  mechanisms: ["ordered commit"],
  groups: [],
  lacks: needing(),
  plans(store, { seed }) {
    const random = new Random(seed);
    const isUsable = (steps: Schedule) =>
      untestableIn({ seed, steps }, store).length === 0 && steps.every((one) => one.do !== "wait");
    const kinds = faultsOf(store).filter((forms) => forms.every(isUsable));
    const rounds = Array.from({ length: SHORT.rounds }, (_, round) => [
      ...parseSchedule(`commit ${SHORT.commits}`),
      ...pick(random, kinds[round] ?? []) ?? [],
      ...parseSchedule("commit 1; heal all; add-member all; maintain v1 next"),
    ]);
    const steps = supportedSteps([...parseSchedule("full-load; use any"), ...rounds.flat()], store);
    return [{ seed, steps, workload: { keys: SHORT.keys } }];
  },
};

/** The scenario of one run that lasts `seconds`, before its last reads. */
export function soak(seconds: number): Scenario {
  return {
    name: SOAK,
    summary: "One long run under full load, with one fault after another.",
    mechanisms: MECHANISMS,
    groups: [],
    lacks: needing(),
    plans: (store, { seed }) =>
      withDrawnKinds([
        {
          seed,
          steps: soakSchedule(store, seed, seconds),
          workload: { keys: KEYS },
          seconds,
          isSoak: true,
        },
      ], store),
  };
}
