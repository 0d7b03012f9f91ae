import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { checkLiveness } from "../liveness/check_liveness.ts";
import {
  alwaysEventually,
  eventuallyAlways,
  type Fairness,
  leadsTo,
  type LivenessProperty,
  strong,
  strongEach,
  weak,
  weakEach,
} from "../liveness/temporal_properties.ts";
import type { StatePredicate } from "../system/properties.ts";
import type { System } from "../system/system.ts";
import { allocator, needsOf } from "./allocator.ts";
import { numberedNames } from "./building_blocks.ts";
import { diningPhilosophers, oneLeftHanded } from "./dining_philosophers.ts";
import { lock, peterson } from "./mutual_exclusion.ts";
import { tokenRing } from "./rings.ts";
import { twoPhaseCommit } from "./two_phase_commit.ts";

/** A description, the fairness assumptions, the verdict, and the first property's lasso. */
type Case = readonly [
  what: string,
  fairness: readonly Fairness[],
  verdict: "holds" | "violated",
  lasso?: readonly [stem: readonly string[], cycle: readonly string[]],
];

/** Checks properties under several sets of assumptions. In each case they share one verdict. */
function verdictsOf(
  title: string,
  system: System,
  properties: readonly LivenessProperty[],
  cases: readonly Case[],
): void {
  describe(`the liveness checker gives the known verdict on "${title}" under each fairness assumption`, () => {
    for (const [what, fairness, expected, lasso] of cases) {
      it(`the liveness property "${title}" ${expected === "holds" ? "holds" : "is violated"} ${what}`, () => {
        const { verdicts } = checkLiveness(system, { properties, fairness });
        assertEquals([...new Set(verdicts.map(({ verdict }) => verdict))], [expected]);
        const found = verdicts[0]!.lasso;
        if (lasso) assertEquals([found?.stem, found?.cycle], [...lasso]);
      });
    }
  });
}

const is = (actor: string, state: string | object): StatePredicate => (globalState) =>
  globalState.local(actor).matches(state);

// TLC's verdicts. Source: Merz, "The specification language TLA+", 2008, sections 2.3 and 6.
const clients = numberedNames("client", 3);
const eachClient = (fair: typeof weak, ...moves: string[]) =>
  clients.map((client) => fair(moves.map((move) => `${client}.${move}`)));
const returnsAll = eachClient(weak, "ends.*", "gives.up.*");
const obtains = clients.flatMap((client) =>
  numberedNames("r", 2).map((resource) =>
    leadsTo(
      `${client} obtains ${resource}`,
      (state) => needsOf(state, client).wanted.includes(resource),
      (state) => needsOf(state, client).held.includes(resource),
    )
  )
);
verdictsOf("an allocator serves every client", allocator(3, 2), obtains, [
  [
    "with strong fairness for each client",
    [...returnsAll, ...eachClient(strong, "gets.*")],
    "holds",
  ],
  [
    "with strong fairness for each resource",
    [...returnsAll, strongEach(["*.gets.r1", "*.gets.r2"])],
    "holds",
  ],
  [
    "with only weak fairness for each client",
    [...returnsAll, ...eachClient(weak, "gets.*")],
    "violated",
    [["client1.requests.r1"], ["client2.requests.r1", "client2.gets.r1", "client2.ends.r1"]],
  ],
  ["if all grants are one strongly fair action", [...returnsAll, strong("*.gets.*")], "violated"],
  [
    "if clients hold resources while they wait",
    [...eachClient(weak, "ends.*"), ...eachClient(strong, "gets.*")],
    "violated",
  ],
]);
const isSatisfied = clients.flatMap((client) => {
  const wantsNothing: StatePredicate = (state) => needsOf(state, client).wanted.length === 0;
  const holdsNothing: StatePredicate = (state) => needsOf(state, client).held.length === 0;
  return [
    leadsTo(`${client} returns`, wantsNothing, holdsNothing),
    alwaysEventually(`${client} is satisfied`, wantsNothing),
  ];
});
verdictsOf("an allocator's clients return all resources", allocator(3, 2), isSatisfied, [
  [
    "with strong fairness for each client",
    [...returnsAll, ...eachClient(strong, "gets.*")],
    "holds",
  ],
]);

// Source: Wayne, "Learn TLA+": the property is violated with fair, and holds with fair+.
const threads = numberedNames("thread", 2);
const getsLock = threads.map((thread) => alwaysEventually(thread, is(thread, "holding")));
verdictsOf("every thread gets the lock repeatedly", lock(2), getsLock, [
  ["with weakly fair threads", threads.map((name) => weak(`${name}.*`)), "violated"],
  ["with strongly fair threads", threads.map((name) => strong(`${name}.*`)), "holds"],
  ["if each thread's acquisition is strongly fair", [weakEach("*"), strongEach("*.gets")], "holds"],
  ["if all acquisitions are one fair action", [weakEach("*"), strong("*.gets")], "violated"],
]);

// The following verdicts are derived by reasoning, not taken from a publication.
const processes = ["p1", "p2"];
const enters = processes.map((p) => leadsTo(p, is(p, "asking"), is(p, "critical")));
const asks = ["p1.asks", "p1.announces", "p1.yields", "p2.asks", "p2.announces"];
verdictsOf("Peterson's algorithm admits every requester", peterson(), enters, [
  ["with weakly fair processes", processes.map((p) => weak(`${p}.*`)), "holds"],
  ["even if no process has to request", [weakEach(({ name }) => !name.endsWith("asks"))], "holds"],
  ["without fairness", [], "violated", [["p1.asks"], []]],
  ["if one process may stop", [weak("p1.*")], "violated", [asks, []]],
]);

const philosophers = numberedNames("philosopher", 4);
const eats = philosophers.map((name) => leadsTo(name, is(name, "reaching"), is(name, "eating")));
verdictsOf("every dining philosopher eats", diningPhilosophers(4), eats, [
  ["by the deadlock in which all hold one fork", [strongEach("*")], "violated", [
    philosophers.map((name, index) => `${name}.takes.fork${index + 1}`),
    [],
  ]],
]);
verdictsOf("all philosophers eat, one being left-handed", oneLeftHanded(4), eats, [
  ["if taking a fork is strongly fair", [weakEach("*.eats"), strongEach("*.takes.*")], "holds"],
  ["with only weak fairness", [weakEach("*")], "violated", [
    ["philosopher1.takes.fork1"],
    ["philosopher2.takes.fork2", "philosopher2.takes.fork3", "philosopher2.eats"],
  ]],
]);

const getsIn = numberedNames("station", 3).map((station) =>
  leadsTo(station, is(station, { work: "waiting" }), is(station, { work: "critical" }))
);
const works = [weakEach("*.enters"), weakEach("*.leaves"), weak("*.starts")];
verdictsOf("a token ring serves every station", tokenRing(3), getsIn, [
  ["if passing the token is strongly fair", [...works, strongEach("*.passes")], "holds"],
  ["if passing the token is only weakly fair", [...works, weakEach("*.passes")], "violated", [
    ["station1.wants", "station2.starts"],
    ["station2.wants", "station2.enters", "station2.leaves"],
  ]],
]);

const areDone: StatePredicate = (state) =>
  numberedNames("rm", 3).every((rm) => is(rm, "committed")(state) || is(rm, "aborted")(state));
const isDecided: StatePredicate = (state) => !is("tm", "collecting")(state);
// Redelivering a message changes nothing, so it does not count as taking an action.
const arrive = [weakEach("rm*.commit"), weakEach("rm*.abort")];
const ends = [leadsTo("a decision is carried out", isDecided, areDone)];
verdictsOf("two-phase commit carries out a decision", twoPhaseCommit(3), ends, [
  ["if every message arrives", arrive, "holds"],
  ["if a commit message may be lost", arrive.slice(1), "violated"],
]);
const stays = [eventuallyAlways("all are done", areDone)];
verdictsOf("two-phase commit ends", twoPhaseCommit(3), stays, [
  ["if the coordinator need not decide", arrive, "violated"],
  ["if the coordinator eventually aborts", [...arrive, weak("tm.decideAbort")], "holds"],
]);
