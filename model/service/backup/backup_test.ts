import { assert, assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore, type GlobalState, stateProperties } from "../../../checker/mod.ts";
import { play } from "../../search/testing/machines.ts";
import { sampleOf } from "../../search/testing/samples.ts";
import {
  archive,
  type ArchiveEvent,
  type BackupContents,
  consistentPointAt,
  EMPTY_IMAGE,
  markOf,
  replayLog,
} from "./archive.ts";
import { database, type DatabaseEvent, databaseVdl, withMtr } from "./database.ts";
import { node } from "./node.ts";
import { archiveIn, backupScopes, backupSystem, databaseIn, SOURCE } from "./system.ts";

/**
 * T1 commits at time 0. T2 commits at time 1, in one mini-transaction with the preceding record.
 */
const first = withMtr({ at: 0n, log: [] }, [{ pg: "p1", page: "x", commits: "T1" }], 0);
const log = withMtr({ at: 0n, log: first }, [
  { pg: "p1", page: "x" },
  { pg: "p2", page: "y", commits: "T2" },
], 1);
const contents: BackupContents = { base: EMPTY_IMAGE, log, snapshots: {} };

const staged = (pg: string): ArchiveEvent => {
  const records = log.filter((record) => record.pg === pg);
  return { type: "staged", pg, upto: records.at(-1)!.lsn, records };
};
const refresh = (now: number): ArchiveEvent => ({
  type: "refresh",
  now,
  over: [markOf(log, 1n), ...Array.from({ length: now - 1 }, () => markOf(log, 3n))],
});
const windowAfter = (...events: readonly ArchiveEvent[]) => {
  const { earliest, latest } = play(archive({ retention: 1 }), ...events).context;
  return [earliest, latest];
};

describe("a point-in-time restore contains exactly the mini-transactions completed by its target time", () => {
  it("a point-in-time restore ends at the last mini-transaction that was complete by that time", () => {
    assertEquals([0, 1, 9].map((time) => consistentPointAt(contents, time)), [1n, 3n, 3n]);
    assertEquals(consistentPointAt({ ...contents, log: log.slice(0, 2) }, 9), 1n);
    assertEquals(consistentPointAt({ ...contents, log: [] }, 9), 0n);
  });

  it("a restore gives each page its latest version at or below the target LSN", () => {
    assertEquals(replayLog({}, log, 1n), { x: 1n });
    assertEquals(replayLog({ x: 1n, z: 1n }, log, 3n), { x: 2n, y: 3n, z: 1n });
  });

  it("a restore point lists the last log record that it needs from each protection group of the volume", () => {
    assertEquals(markOf(log, 3n), { at: 3n, last: { p1: 2n, p2: 3n } });
    assertEquals(markOf(log, 0n), { at: 0n, last: {} });
  });
});

describe("the backup store restores only to times and snapshots whose log it holds completely", () => {
  it("the backup store offers no restore until it holds all log records up to some past time", () => {
    assertEquals(windowAfter(), [undefined, undefined]);
    assertEquals(windowAfter(refresh(1)), [undefined, undefined]);
    assertEquals(windowAfter(staged("p2"), refresh(2)), [undefined, undefined]);
    assertEquals(windowAfter(staged("p1"), refresh(1)), [0, 0]);
  });

  it("the backup store drops expired log while the volume is stopped, and offers no newer time", () => {
    const backedUp = [staged("p1"), staged("p2"), refresh(1), refresh(2)];
    const window = (...events: ArchiveEvent[]) => {
      const { earliest, latest } = play(archive({ retention: 2 }), ...backedUp, ...events).context;
      return [earliest, latest];
    };
    assertEquals([window(), window({ type: "expire", now: 3 })], [[0, 1], [1, 1]]);
  });

  it("the latest restorable time advances only when the log of every protection group is backed up to that time", () => {
    assertEquals(windowAfter(staged("p1"), refresh(2)), [0, 0]);
    assertEquals(windowAfter(staged("p1"), staged("p2"), refresh(2)), [1, 1]);
    assertEquals(windowAfter(staged("p1"), staged("p2"), refresh(1)), [0, 0]);
  });

  it("the backup store merges expired log records into its base image, but always keeps a restorable time", () => {
    const { base, log: kept } = play(
      archive({ retention: 1 }),
      staged("p1"),
      staged("p2"),
      refresh(2),
    ).context;
    assertEquals(base, { at: 3n, blocks: { x: 2n, y: 3n } });
    assertEquals(kept, []);
    assertEquals(windowAfter(staged("p1"), refresh(9)), [0, 0]);
  });

  it("a snapshot completes only once its log is backed up, and outlives the retention period", () => {
    const before = [staged("p1"), refresh(1)];
    const take: ArchiveEvent = { type: "takeSnapshot", name: "s1", mark: markOf(log, 3n) };
    assertFalse(play(archive({ retention: 1 }), ...before).can(take));
    assertFalse(play(archive({ retention: 1 }), staged("p1"), staged("p2")).can(take));
    const all = [...before, staged("p2"), take, refresh(9)];
    assertEquals(play(archive({ retention: 1 }), ...all).context.snapshots, {
      s1: { at: 3n, blocks: { x: 2n, y: 3n } },
    });
  });

  it("the backup store rejects a restore outside the restorable window or from an unknown snapshot", () => {
    const store = play(archive({ retention: 1 }), staged("p1"), staged("p2"), refresh(2));
    const can = (time: number) => store.can({ type: "restoreTo", time });
    assertEquals([can(0), can(1), can(2)], [false, true, false]);
    assertFalse(store.can({ type: "restoreSnapshot", snapshot: "s1" }));
  });
});

describe("the backup model's database writes a well-formed log, and a restore never overwrites it", () => {
  const restore: DatabaseEvent = { type: "restore", wanted: { time: 1 }, contents, since: 3n };

  it("in the backup model, each log record links to its protection group's previous one, and flags each CPL", () => {
    assertEquals(log.map(({ lsn, prev, cpl }) => [lsn, prev, cpl]), [
      [1n, 0n, true],
      [2n, 1n, false],
      [3n, 0n, true],
    ]);
  });

  it("a restore creates a new database, and never overwrites an existing one", () => {
    const { context } = play(database, restore);
    assertEquals([context.at, context.blocks], [3n, { x: 2n, y: 3n }]);
    assertFalse(play(database, restore).can(restore));
    assertFalse(play(database, { type: "create" }).can(restore));
    assertFalse(play(database, { type: "create" }, { type: "stop" }).can(restore));
  });

  it("the backup model's database accepts writes only while it is running", () => {
    const write: DatabaseEvent = { type: "write", batch: [{ pg: "p1" }], now: 0 };
    assertFalse(play(database).can(write));
    assertFalse(play(database, { type: "create" }, { type: "stop" }).can(write));
    const again = play(database, { type: "create" }, { type: "stop" }, { type: "start" }, write);
    assertEquals(databaseVdl(again.context), 1n);
  });
});

it("a storage node backs up each log record once, and garbage-collects only backed-up records", () => {
  const collect = { type: "collect" };
  const store = { type: "store", records: [{ lsn: 2n }] };
  const stage = { type: "stage" };
  assertFalse(play(node, store).can(collect));
  assertFalse(play(node, store, stage).can(stage));
  assertEquals(play(node, store, stage, collect).context, {
    log: store.records,
    staged: 2n,
    collected: 2n,
  });
});

describe("every reachable state of the backup model has a valid restorable window and base image", () => {
  const isConsistent = (state: GlobalState) => {
    const { base, log, earliest, latest } = archiveIn(state);
    const { now } = state.local("clock").context;
    const source = databaseIn(state, SOURCE);
    if (source?.log.some(({ lsn, cpl }) => lsn === base.at && !cpl)) return false;
    if (log.some(({ lsn }) => lsn <= base.at)) return false;
    return earliest === undefined || latest === undefined
      ? earliest === latest
      : earliest <= latest && latest < now;
  };

  for (const [name, { bounds }] of sampleOf(backupScopes, "backup")) {
    it(`in every state of the backup model (${name}), restorable times are past and the base image is consistent`, () => {
      const properties = stateProperties({ isConsistent });
      const { complete, violation } = explore(
        backupSystem(name, bounds),
        { properties },
      );
      assert(complete);
      assertEquals(violation, undefined);
    });
  }
});
