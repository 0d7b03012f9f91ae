import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign } from "xstate";
import { type GlobalState, Random, randomWalk } from "../../../model/checker/mod.ts";
import { holds, isInRuns, type SegmentContext } from "../../../model/basics.ts";
import { FORK_CLONE, FORK_SOURCE } from "../../../model/mod.ts";
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import { designOf } from "../../designs/definition.ts";
import type { Design } from "../../designs/design.ts";
import { invariantsFor } from "../../invariants/catalogue.ts";
import { Monitor } from "../../monitor/mod.ts";
import type { Position } from "../../monitor/tree.ts";
import { segmentMutants } from "../../mutants/segment.ts";
import { scopes, systemOfScope } from "../../search/scopes.ts";
import { verifyPath } from "../../search/verify.ts";
import { headerOf, type ObservableSystem } from "../observable_system.ts";

/** A record that a `write` line has named, and its place in the monitor's tree. */
type Written = EventOf<"write"> & { readonly position: Position };

function isOnDisk(segment: SegmentContext, lsn: bigint): boolean {
  if (segment.home.kind === "tail" && lsn <= segment.collected) return false;
  return holds(segment, lsn) || isInRuns(segment.coldLog, lsn) ||
    segment.hidden.some((record) => record.lsn === lsn);
}

/** The volume of a segment's actor, and the segment's name in a trace. */
function nameInTrace(system: ObservableSystem, actor: string) {
  if (scopes[system.name]!.kind !== "forks") return { volume: "", seg: actor };
  const seg = actor.replace(`${FORK_SOURCE}/`, "");
  return { volume: seg === actor ? FORK_CLONE : FORK_SOURCE, seg };
}

/** The records about which the monitor and the segments of a state disagree. */
function* disagreements(
  system: ObservableSystem,
  state: GlobalState,
  monitor: Monitor,
  written: readonly Written[],
): Generator<string> {
  for (const [actor, { id }] of Object.entries(system.actors)) {
    if (id !== "segment") continue;
    const context: SegmentContext = state.local(actor).context;
    const { volume, seg } = nameInTrace(system, actor);
    const home = monitor.inspect(({ groups }) => groups.homeOf(seg), volume && FORK_SOURCE);
    for (const { lsn, pg, position, volume: of } of written) {
      // A clone reuses the LSNs of its source above the fork point.
      const isForeign = of !== undefined && of !== volume &&
        (of === FORK_CLONE || written.some((one) => one.lsn === lsn && one.volume === volume));
      if (pg !== home || isForeign) continue;
      const recorded = monitor.inspect((facts) => facts.disk(seg).holds(position), volume);
      if (recorded !== isOnDisk(context, lsn)) {
        yield `${actor} holds ${lsn}: ${recorded} by the trace`;
      }
    }
  }
}

function assertDisksAgree(scope: string, walks: number, design?: Design): void {
  const system = systemOfScope(scope, design);
  const random = new Random(20171);
  for (let walk = 0; walk < walks; walk++) {
    const monitor = new Monitor([]);
    const written: Written[] = [];
    const take = (event: TraceEvent) => {
      monitor.take({ event, line: 0, text: "" });
      if (event.kind !== "write") return;
      const position = monitor.inspect(({ log }) => log.position(event.lsn), event.volume);
      written.push({ ...event, position });
    };
    headerOf(system).forEach(take);
    const path: string[] = [];
    for (const step of randomWalk(system, random.take(80))) {
      path.push(step.move.name);
      system.eventsOf(step).forEach(take);
      assertEquals([...disagreements(system, step.after, monitor, written)], [], `after ${path}`);
    }
  }
}

describe("the trace of a random run shows the records that each disk has after every step", () => {
  for (const [scope, { kind }] of Object.entries(scopes)) {
    if (kind !== "storage" && kind !== "forks") continue;
    it(`in the scope ${scope}`, () => assertDisksAgree(scope, kind === "forks" ? 30 : 3));
  }
  for (const mutant of segmentMutants) {
    // This mutant stores a record before it is written, so the monitor cannot place that record.
    if (mutant.name === "record-filed-one-too-high") continue;
    it(`with the mutant ${mutant.name}`, () => assertDisksAgree(mutant.scope, 20, mutant));
  }
});

/** The codes of the invariants that the trace of a path violates. */
function violatedOn(scope: string, path: string, design?: Design): string[] {
  const system = systemOfScope(scope, design);
  const { replay, violations } = verifyPath(system, path.split(/\s+/), invariantsFor(system));
  assertEquals(replay.impossible, undefined);
  return violations.map(({ invariant }) => invariant.code);
}

it("the trace shows that a crash has lost an acknowledged record", () => {
  const actions = { "segment.loseIncoming": assign({ incoming: [], updateQueue: [] }) };
  const path = `volume.creates writer.allocates a1.receives.1 a1.persists a1.acks.1
    b1.receives.1 b1.persists a1.crashes b1.acks.1`;
  assertEquals(violatedOn("pipeline", path), []);
  const design = designOf({ name: "ack-before-sync", actions });
  assertEquals(violatedOn("pipeline", path, design).includes("D1b"), true);
});

it("the trace shows that a segment has kept a record that it knows to be annulled", () => {
  const mutant = segmentMutants.find(({ name }) => name === "annulled-record-left-unsorted")!;
  const path = `volume.creates writer.allocates c1.receives.1 c1.persists recovery.starts
    a1.enters.epoch.2 b1.enters.epoch.2 a1.answers b1.answers recovery.computes
    a1.truncates.at.epoch.2 b1.truncates.at.epoch.2 recovery.opens c1.truncates.at.epoch.2`;
  assertEquals(violatedOn(mutant.scope, path), []);
  assertEquals(violatedOn(mutant.scope, path, mutant), ["R1"]);
});

it("a replica's PGMRPL rises in the trace only after the read that held it back", () => {
  const path = `volume.creates writer.allocates a1.stores.1 b1.stores.1 a1.acks.1
    r1.opens.the.volume b1.acks.1 r1.receives.an.MTR r1.asks.for.page.x r1.is.told.VDL.1
    r1.gets.page.x.from.a1`;
  assertEquals(violatedOn("replica-narrow", path), []);
});
