import * as fc from "fast-check";
import { assert, assertEquals, assertFalse } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { completeUpto } from "./log_points.ts";
import { fourOfSix } from "./quorum.ts";
import type { MessageTo, WriterEvent } from "./messages.ts";
import { runningSegment as segment } from "../search/network.ts";
import type { Lsn, PgId, RedoRecord } from "./terms.ts";
import { answers, play, statesOf } from "../search/testing/machines.ts";
import { runs } from "../search/testing/samples.ts";
import {
  acks,
  commit,
  configOf,
  membersDrawn,
  pointsShown,
  recordsCoveredBy,
  segmentsOfGroup,
} from "../search/testing/small_volumes.ts";
import { writer } from "./writer.ts";
import {
  changesToUndo,
  inFlightTransactions,
  type LogChunk,
  NEW_VOLUME,
  nextMtr,
  nextToUndo,
  recordRequest,
  withoutChange,
  type WorkloadRecord,
  type WriterContext,
  type WriterStart,
} from "./writer_state.ts";

const open: WriterEvent = { type: "open" };
const allocate: WriterEvent = { type: "allocate" };

const four = "a1 a2 b1 b2";
const fourOfGroup2 = "a3 a4 b3 b4";

/** A writer that was opened, after these events. */
function opened(workload: WorkloadRecord[][], lal: Lsn, ...events: WriterEvent[]) {
  return play(writer(configOf(workload, lal)), open, ...events);
}
const after = (workload: WorkloadRecord[][], ...events: WriterEvent[]): WriterContext =>
  opened(workload, 100n, ...events).context;

describe("the writer gives each mini-transaction consecutive LSNs, without waiting for earlier ones", () => {
  const mtrs: WorkloadRecord[][] = [
    [{ pg: "1" }, { pg: "2" }, { pg: "1", commits: "T1" }],
    [{
      pg: "2",
    }],
  ];
  const { log, batch } = after(mtrs, allocate, allocate);

  it("the writer gives each mini-transaction consecutive LSNs, across protection groups", () => {
    assertEquals(log.map(({ lsn, pg }) => `${lsn} ${pg}`), ["1 1", "2 2", "3 1", "4 2"]);
    assertEquals(after(mtrs, allocate).log.length, 3);
    assertEquals(batch, []);
  });

  it("the writer flags only the last log record of a mini-transaction as a CPL", () => {
    assertEquals(log.map(({ cpl }) => cpl), [false, false, true, true]);
  });

  it("the writer links each log record to the previous record of the same protection group", () => {
    assertEquals(log.map(({ prev }) => prev), [0n, 0n, 1n, 2n]);
  });

  it("the writer queues a commit with its LSN, and goes on writing without waiting for it to be durable", () => {
    assertEquals(after(mtrs, allocate).commitQueue, [{ txn: "T1", scn: 3n }]);
    assert(opened(mtrs, 100n, allocate).can(allocate));
  });

  it("the writer does nothing before it opens the volume, and writes nothing after its workload ends", () => {
    const closed = play(writer(configOf(mtrs)));
    assertFalse(closed.can(allocate));
    for (const ack of acks("1", 1n, 1n, "a1")) assertFalse(closed.can(ack));
    assertFalse(opened(mtrs, 100n, allocate, allocate).can(allocate));
  });
});

describe("the writer never runs more than LAL ahead of VDL", () => {
  const mtrs: WorkloadRecord[][] = [commit("1", "T1"), [{ pg: "1" }, { pg: "1", commits: "T2" }]];

  it("the writer may assign LSNs up to exactly LAL ahead of VDL", () => {
    assert(opened(mtrs, 3n, allocate).can(allocate));
    assertFalse(opened(mtrs, 2n, allocate).can(allocate));
  });

  it("the writer does not start a mini-transaction that would end more than LAL ahead of VDL", () => {
    assertFalse(opened([[{ pg: "1" }, { pg: "1" }]], 1n).can(allocate));
    assert(opened([[{ pg: "1" }, { pg: "1" }]], 2n).can(allocate));
  });

  it("a writer that is blocked by LAL resumes when VDL advances", () => {
    const waiting = [allocate, ...acks("1", 1n, 1n, "a1 a2 b1")];
    assertFalse(opened(mtrs, 2n, ...waiting).can(allocate));
    assert(opened(mtrs, 2n, ...waiting, ...acks("1", 1n, 1n, "b2")).can(allocate));
  });

  it("a writer blocked by LAL stays blocked while a mini-transaction is only partly durable", () => {
    const workload: WorkloadRecord[][] = [[{ pg: "1" }, { pg: "1" }], [{ pg: "1" }]];
    const { context } = opened(workload, 2n, allocate, ...acks("1", 1n, 1n, four));
    assertEquals(pointsShown(context), { pgcl: [1, 0], vcl: 1, vdl: 0, acknowledged: "" });
    assertFalse(opened(workload, 2n, allocate, ...acks("1", 1n, 1n, four)).can(allocate));
  });
});

describe("the writer advances its VDL only over records that a write quorum has acknowledged", () => {
  const T1 = commit("1", "T1");
  const T2 = commit("1", "T2");
  const T3 = commit("2", "T3");

  it("the writer advances its VDL when each record has a write quorum, even of different segments", () => {
    const events = [...acks("1", 1n, 1n, four), ...acks("1", 2n, 0n, "b1 b2 c1 c2")];
    const context = after([T1, T2], allocate, allocate, ...events);
    assertEquals(pointsShown(context), { pgcl: [2, 0], vcl: 2, vdl: 2, acknowledged: "T1 T2" });
  });

  it("a segment's SCL acknowledges all earlier records of its own protection group, and of no other", () => {
    const mtrs = [T1, commit("2", "T2"), commit("1", "T3")];
    const context = after(mtrs, allocate, allocate, allocate, ...acks("1", 3n, 3n, four));
    assertEquals(context.acks["a1"], [1n, 3n]);
    assertEquals(pointsShown(context), { pgcl: [3, 0], vcl: 1, vdl: 1, acknowledged: "T1" });
  });

  it("the writer's VDL is not held back by an idle protection group, but is by an unacknowledged record", () => {
    const allocated = [allocate, allocate, allocate];
    const idle = after([T1, T2, T3], ...allocated, ...acks("1", 2n, 2n, four));
    assertEquals(pointsShown(idle), { pgcl: [2, 0], vcl: 2, vdl: 2, acknowledged: "T1 T2" });
    const gap = after([T3, T1, T2], ...allocated, ...acks("1", 3n, 3n, four));
    assertEquals(pointsShown(gap), { pgcl: [3, 0], vcl: 0, vdl: 0, acknowledged: "" });
  });

  it("the writer's VDL stops at the end of the last mini-transaction that is wholly acknowledged", () => {
    const mtrs: WorkloadRecord[][] = [T1, [{ pg: "1" }, { pg: "1", commits: "T2" }]];
    const events = [...acks("1", 2n, 2n, four), ...acks("1", 3n, 3n, "a1 a2")];
    const context = after(mtrs, allocate, allocate, ...events);
    assertEquals(pointsShown(context), { pgcl: [2, 0], vcl: 2, vdl: 1, acknowledged: "T1" });
  });

  it("the writer's quorum count ignores duplicate acknowledgements and non-members", () => {
    const three = acks("1", 1n, 1n, "a1 a2 b1");
    const others = [...acks("1", 1n, 1n, "a1"), ...acks("1", 1n, 1n, "a3 z9")];
    assertEquals(after([T1], allocate, ...three, ...three, ...others).vcl, 0n);
  });

  it("a segment's late acknowledgement with an older LSN does not change the writer's state", () => {
    const events = [...acks("1", 2n, 2n, four), ...acks("1", 2n, 0n, four)];
    const once = after([T1, T2], allocate, allocate, ...events.slice(0, 4));
    assertEquals(after([T1, T2], allocate, allocate, ...events), once);
    assertEquals(once.vdl, 2n);
  });
});

describe("the writer acknowledges each commit once, in order, and only when it is durable", () => {
  it("the writer acknowledges waiting commits in LSN order once all earlier records are durable", () => {
    const mtrs = [commit("1", "T1"), commit("2", "T2")];
    const waiting = [
      allocate,
      allocate,
      ...acks("2", 2n, 2n, fourOfGroup2),
      ...acks("1", 1n, 1n, "a1 a2 b1"),
    ];
    const before = pointsShown(after(mtrs, ...waiting));
    assertEquals(before, { pgcl: [0, 2], vcl: 0, vdl: 0, acknowledged: "" });
    const swept = pointsShown(after(mtrs, ...waiting, ...acks("1", 1n, 1n, "c2")));
    assertEquals(swept, { pgcl: [1, 2], vcl: 2, vdl: 2, acknowledged: "T1 T2" });
  });

  it("the writer acknowledges a durable commit once, and keeps later commits queued", () => {
    const mtrs = [commit("1", "T1"), commit("1", "T2")];
    const events = [...acks("1", 1n, 1n, four), ...acks("1", 1n, 1n, four)];
    const { acknowledged, commitQueue } = after(mtrs, allocate, allocate, ...events);
    assertEquals(acknowledged, ["T1"]);
    assertEquals(commitQueue, [{ txn: "T2", scn: 2n }]);
  });

  it("the writer acknowledges a commit only when the whole mini-transaction that contains it is durable", () => {
    const mtrs: WorkloadRecord[][] = [[{ pg: "1", commits: "T1" }, { pg: "1" }]];
    const durable = after(mtrs, allocate, ...acks("1", 1n, 1n, four));
    assertEquals(pointsShown(durable), { pgcl: [1, 0], vcl: 1, vdl: 0, acknowledged: "" });
    const ended = after(mtrs, allocate, ...acks("1", 2n, 2n, four));
    assertEquals(pointsShown(ended), { pgcl: [2, 0], vcl: 2, vdl: 2, acknowledged: "T1" });
  });
});

const record = (lsn: bigint, more: Partial<RedoRecord>): RedoRecord => ({
  lsn,
  prev: lsn - 1n,
  pg: "1",
  cpl: true,
  ...more,
});

/** T1 changed two blocks. T2 changed one block and committed. T3 was partly undone. */
const LOG = [
  record(1n, { txn: "T1" }),
  record(2n, { txn: "T2" }),
  record(3n, { commits: "T2" }),
  record(4n, { txn: "T1", page: "7" }),
  record(5n, { txn: "T3" }),
  record(6n, { txn: "T3" }),
  record(7n, { txn: "T3", undoes: 6n }),
];

describe("the writer streams its log to replicas, and announces only LSNs and commits that are durable", () => {
  const mtrs = [[{ pg: "1" }, ...commit("1", "T1")], commit("1", "T2")];
  const machine = writer(configOf(mtrs));
  const written = [open, allocate, allocate, ...acks("1", 2n, 2n, four)];
  const join = (nth: number): WriterEvent => ({ type: "join", from: `r${nth}` });

  it("the writer attaches up to 15 replicas, each starting at the current VDL", () => {
    const fifteen = Array.from({ length: 15 }, (_, nth) => join(nth));
    const [{ firstMembers, ...start }] = answers(machine, written, join(1)) as [
      MessageTo<"replica"> & { type: "attach" },
    ];
    assertEquals(Object.keys(firstMembers as object), ["1", "2"]);
    assertEquals(start as object, {
      type: "attach",
      vdl: 2n,
      groupEnds: { "1": 2n },
      members: {},
      epoch: 1,
      prev: 2n,
      records: [],
    });
    assert(play(machine, open, ...fifteen.slice(1)).can(join(0)));
    assertFalse(play(machine, open, ...fifteen).can(join(15)));
  });

  it("the writer streams whole mini-transactions to replicas, durable or not, even after it is deposed", () => {
    const deposed = [...written, { type: "depose" }];
    const sent = [0n, 2n, 3n].map((after) => answers(machine, deposed, { type: "tellMtr", after }));
    const { log } = play(machine, ...written).context;
    assertEquals(sent, [
      [{ type: "stream", epoch: 1, prev: 0n, records: log.slice(0, 2) }],
      [{ type: "stream", epoch: 1, prev: 2n, records: log.slice(2) }],
      [],
    ]);
  });

  it("the writer sends a joining replica the durable records that it lacks, and shows if some are pruned", () => {
    const chunkAfter = (...events: readonly WriterEvent[]) => {
      const [attach] = answers(machine, events, { type: "join", from: "r1", after: 0n });
      const { prev, records } = attach as LogChunk & { type: string };
      return [prev, records.map(({ lsn }) => lsn)];
    };
    assertEquals(chunkAfter(...written), [0n, [1n, 2n]]);
    assertEquals(chunkAfter(...written, { type: "trim" }), [1n, [2n]]);
  });

  it("the writer announces to replicas only a VDL it has reached, and only acknowledged commits", () => {
    const tellVdl = (vdl: Lsn) => answers(machine, written, { type: "tellVdl", vdl });
    assertEquals([tellVdl(2n), tellVdl(3n)], [[{ type: "learn", vdl: 2n, epoch: 1 }], []]);
    const tellCommit = (after: Lsn) => answers(machine, written, { type: "tellCommit", after });
    assertEquals([tellCommit(0n), tellCommit(2n)], [[{ type: "note", scn: 2n, epoch: 1 }], []]);
  });
});

describe("undo after a crash reverses each change of an uncommitted transaction once, last change first", () => {
  it("undo covers each transaction without a commit record, last change first", () => {
    assertEquals(inFlightTransactions(LOG), [
      { txn: "T1", changes: [4n, 1n] },
      { txn: "T3", changes: [5n] },
    ]);
  });

  it("undo skips a transaction whose changes were all undone already", () => {
    assertEquals(
      inFlightTransactions([...LOG.slice(4), record(8n, { txn: "T3", undoes: 5n })]),
      [],
    );
  });

  it("the scan of the log for changes that were never undone also lists those of committed transactions", () => {
    assertEquals(changesToUndo(LOG).map(({ txn }) => txn), ["T1", "T2", "T3"]);
  });

  it("undo writes one compensation record at a time, for the page that was changed", () => {
    const inFlight = inFlightTransactions(LOG);
    const one = nextToUndo(inFlight, LOG);
    const two = { txn: "T1", undoes: 4n };
    assertEquals(one, { pg: "1", page: "7", cpl: true, ...two });
    const after = [...LOG, record(8n, two)];
    assertEquals(nextToUndo(inFlight, after)?.undoes, 1n);
    assertEquals(nextToUndo([], LOG), undefined);
  });

  it("a transaction leaves the undo list when its last remaining change is undone", () => {
    const once = withoutChange(inFlightTransactions(LOG), 4n);
    assertEquals(once, [{ txn: "T1", changes: [1n] }, { txn: "T3", changes: [5n] }]);
    assertEquals(withoutChange(once, 1n), [{ txn: "T3", changes: [5n] }]);
  });
});

describe("after a recovery, the writer undoes each uncommitted change once, alongside its new writes", () => {
  const workload = [[{ pg: "1", commits: "T4" }]];
  const records = LOG.slice(0, 1);
  const found = {
    epoch: 2,
    vdl: 1n,
    annulledUpto: 3n,
    records,
    inFlight: inFlightTransactions(records),
  };
  const start = { ...NEW_VOLUME, ...found };
  const open = { type: "open", start } as const;
  const lsns = (...events: readonly ("allocate" | "undo")[]) => {
    const { context } = play(writer(configOf(workload)), open, ...events.map((type) => ({ type })));
    const { log }: WriterContext = context;
    return log.map(({ lsn, prev, undoes = 0n, commits = "" }) => [lsn, prev, undoes, commits]);
  };

  it("the writer after a recovery can undo old changes before or after its own writes", () => {
    assertEquals(lsns("undo", "allocate"), [
      [1n, 0n, 0n, ""],
      [4n, 1n, 1n, ""],
      [5n, 4n, 0n, "T4"],
    ]);
    assertEquals(lsns("allocate", "undo"), [
      [1n, 0n, 0n, ""],
      [4n, 1n, 0n, "T4"],
      [5n, 4n, 1n, ""],
    ]);
  });

  it("the writer after a recovery undoes each change only once", () => {
    assertEquals(lsns("undo", "undo").length, 2);
  });

  it("after a crash, the writer delays compensation records that would be more than LAL ahead of VDL", () => {
    const machine = writer({ ...configOf(workload), lal: 1n });
    const { log } = play(machine, open, { type: "allocate" }, { type: "undo" }).context;
    assertEquals(log.length, 2);
  });
});

const config = configOf([[{ pg: "1", commits: "T2" }], [{ pg: "1", commits: "T3" }]]);
const start = (
  epoch: number,
  annulledUpto: Lsn,
  records: readonly RedoRecord[] = [],
): WriterStart => ({
  ...NEW_VOLUME,
  epoch,
  vdl: records.at(-1)?.lsn ?? 0n,
  annulledUpto,
  records,
});

/**
 * The state of a writer that opened a volume, wrote `wrote` times, and then recovered the volume.
 */
function again(wrote: number, found: (log: readonly RedoRecord[]) => readonly RedoRecord[]) {
  const events = [
    { type: "open", start: start(2, 1n) } as const,
    ...Array.from({ length: wrote }, () => ({ type: "allocate" } as const)),
  ];
  const { log }: WriterContext = play(writer(config), ...events).context;
  const next = { type: "open", start: start(3, 12n, found(log)) } as const;
  const context: WriterContext = play(writer(config), ...events, next).context;
  return context;
}

describe("a restarted writer tells the log records that survived its crash from those that were lost", () => {
  it("after a writer restarts, surviving records carry the new epoch, and lost ones still in flight the old", () => {
    const context = again(2, (log) => log.slice(0, 1));
    const sent = (lsn: Lsn, pg = "1") => recordRequest(context, { lsn, pg });
    assertEquals([sent(2n)?.epoch, sent(3n)?.epoch, sent(3n)?.record.commits], [3, 2, "T3"]);
    assertEquals([sent(4n), sent(2n, "2")], [undefined, undefined]);
  });

  it("a restarted writer that had written nothing has no old records in flight", () => {
    assertEquals(again(0, () => []).previousIncarnations, []);
  });

  it("a restarted writer repeats the commits that were lost, but none that survived", () => {
    const next = (context: WriterContext) =>
      context.batch.map(({ lsn, commits }) => [lsn, commits]);
    assertEquals(next(again(2, (log) => log.slice(0, 1))), [[13n, "T3"]]);
    assertEquals(next(again(2, () => [])), [[13n, "T2"]]);
    assertEquals(next(again(2, (log) => log)), []);
  });
});

const openEvent: WriterEvent = { type: "open" };

describe("the modelled writer and segments reproduce the example log of the 2018 Aurora paper", () => {
  // The model's log starts at LSN 1 and the figure's log at LSN 100, so the offset is 99.
  const figure: Record<PgId, Record<string, [holds: number[], scl: number]>> = {
    pg1: {
      A: [[101, 105], 101],
      B: [[101, 103, 105], 105],
      C: [[101, 103, 105, 107], 107],
      D: [[101, 103, 107], 103],
      E: [[101, 103, 107], 103],
      F: [[101, 107], 101],
    },
    pg2: {
      A: [[100, 102, 104, 106], 106],
      B: [[100, 104, 106], 100],
      C: [[100, 102], 102],
      D: [[100, 104], 100],
      E: [[100, 102], 102],
      F: [[100, 102, 104, 106], 106],
    },
  };
  const workload = ["pg2", "pg1", "pg2", "pg1", "pg2", "pg1", "pg2", "pg1"]
    .map((pg, i): WorkloadRecord[] => [{ pg, commits: `T${100 + i}` }]);
  const group = (number: number) => ({
    members: membersDrawn("AB CD EF").map((member) => ({
      ...member,
      segment: member.segment + number,
    })),
    ...fourOfSix,
  });
  const config = { groups: { pg1: group(1), pg2: group(2) }, workload, lal: 100n };
  const { log }: WriterContext =
    play(writer(config), openEvent, ...workload.map((): WriterEvent => ({ type: "allocate" })))
      .context;

  /** Each segment stores the records shown in the figure, and then acknowledges the records. */
  const copies = Object.entries(figure).flatMap(([pg, copies]) =>
    Object.entries(copies).map(([letter, [holds, scl]]) => {
      const records = log.filter(({ lsn }) => holds.includes(Number(lsn) + 99));
      const stores = records.map((record) => ({ type: "store", record, epoch: 1 }));
      return { pg, letter, records, scl, copy: play(segment, ...stores).context };
    })
  );

  it("modelled segments report the SCLs of the example in the 2018 Aurora paper", () => {
    assertEquals(copies.length, 12);
    for (const { copy, scl, letter, pg } of copies) {
      assertEquals(Number(copy.scl) + 99, scl, `${letter} of ${pg}`);
    }
  });

  it("on the 2018 Aurora paper's example, the writer reaches the published LSN and acknowledges commits up to it", () => {
    const events = copies.flatMap(({ pg, letter, records, copy }) =>
      records.flatMap(({ lsn }) => acks(pg, lsn, copy.scl, letter + pg.at(-1)))
    );
    const allocated = workload.map((): WriterEvent => ({ type: "allocate" }));
    const { pgcl, vcl, vdl, acknowledged } = pointsShown(
      play(writer(config), openEvent, ...allocated, ...events).context,
    );
    assertEquals(pgcl.map((lsn) => lsn + 99), [103, 104]);
    assertEquals([vcl + 99, vdl + 99], [104, 104]);
    assertEquals(acknowledged, "T100 T101 T102 T103 T104");
  });
});

/** A fully allocated workload over two groups, and acknowledgements that the segments can send. */
interface Past {
  readonly workload: readonly WorkloadRecord[][];
  readonly log: readonly RedoRecord[];
  readonly acks: readonly WriterEvent[];
}

const anyDraft = fc.record({ pg: fc.constantFrom("1", "2"), isCommit: fc.boolean() });
const anyWorkload = fc.array(fc.array(anyDraft, { minLength: 1, maxLength: 2 }), { maxLength: 4 })
  .map((mtrs) =>
    mtrs.map((mtr, i) =>
      mtr.map(({ pg, isCommit }, j): WorkloadRecord => ({
        pg,
        ...isCommit && { commits: `T${i}.${j}` },
      }))
    )
  );

/**
 * Generates runs in which each segment stores a random subset of the records in random order, and
 * acknowledges each record with its current SCL.
 */
const anyPast: fc.Arbitrary<Past> = anyWorkload.chain((workload) => {
  const config = configOf(workload);
  const log = workload.reduce<RedoRecord[]>(
    (log) => [...log, ...nextMtr({ log, start: NEW_VOLUME }, config)],
    [],
  );
  const sent = ["1", "2"].flatMap((pg) => {
    const chain = log.filter((record) => record.pg === pg);
    return segmentsOfGroup(config, pg).map((copy) =>
      fc.shuffledSubarray(chain, { minLength: Math.max(0, chain.length - 1) }).map((stored) =>
        stored.flatMap(({ lsn }, i) =>
          acks(pg, lsn, completeUpto(0n, stored.slice(0, i + 1)), copy)
        )
      )
    );
  });
  return fc.tuple(...sent)
    .chain((sent) => fc.shuffledSubarray(sent.flat(), { minLength: sent.flat().length * 3 >> 2 }))
    .map((acks) => ({ workload, log, acks }));
});

const eventsOf = ({ workload, acks }: Past): WriterEvent[] => [
  openEvent,
  ...workload.map((): WriterEvent => ({ type: "allocate" })),
  ...acks,
];

const holdsFor = async (check: (past: Past) => void) =>
  await fc.assert(fc.property(anyPast, check), { seed: 2018, numRuns: runs(200) });

/** A reference implementation that computes the log points directly from all acknowledgements. */
function plainly(log: readonly RedoRecord[], acks: readonly WriterEvent[]) {
  const spoken = acks.map((ack) => ({ ack, records: recordsCoveredBy(log, ack) }));
  const isDurable = (record: RedoRecord) =>
    new Set(
      spoken.flatMap(({ ack, records }) =>
        ack.type === "ack" && records.includes(record) ? [ack.segment] : []
      ),
    ).size >= 4;
  const durable = new Set(log.filter(isDurable));
  const upto = (records: readonly RedoRecord[]) =>
    Number(
      records.findLast(({ lsn }) =>
        records.every((record) => record.lsn > lsn || durable.has(record))
      )?.lsn ?? 0,
    );
  const vcl = upto(log);
  const vdl = Number(log.findLast(({ lsn, cpl }) => cpl && lsn <= vcl)?.lsn ?? 0);
  const acknowledged = log.filter(({ lsn }) => lsn <= vdl).flatMap(({ commits }) => commits ?? []);
  return {
    pgcl: ["1", "2"].map((pg) => upto(log.filter((record) => record.pg === pg))),
    vcl,
    vdl,
    acknowledged: acknowledged.join(" "),
  };
}

describe("the writer computes the correct VDL however acknowledgements are ordered or duplicated", () => {
  it("under random acknowledgements, the writer's VDL and commits match a reference implementation", async () => {
    let moved = 0;
    await holdsFor((past) => {
      const states = statesOf(writer(configOf(past.workload)), eventsOf(past));
      past.acks.forEach((_, i) => {
        const context: WriterContext = states.at(i - past.acks.length)!.context;
        assertEquals(pointsShown(context), plainly(past.log, past.acks.slice(0, i + 1)));
        if (context.vdl > 0n) moved++;
      });
    });
    assert(moved > runs(300), `VDL moved in ${moved} states only`);
  });

  it("under random acknowledgements, the writer never lowers its VDL or retracts a commit", async () => {
    await holdsFor((past) => {
      const told = statesOf(writer(configOf(past.workload)), eventsOf(past))
        .map(({ context }) => pointsShown(context));
      told.slice(1).forEach((now, i) => {
        const before = told[i]!;
        const points = ({ pgcl, vcl, vdl }: typeof now) => [...pgcl, vcl, vdl];
        points(before).forEach((point, p) => assert(points(now)[p]! >= point));
        assert(now.acknowledged.startsWith(before.acknowledged));
      });
    });
  });

  it("duplicated and reordered acknowledgements leave the writer in the same state", async () => {
    const shuffled = anyPast.chain((past) =>
      fc.shuffledSubarray([...past.acks, ...past.acks], { minLength: past.acks.length * 2 })
        .map((acks) => ({ past, again: { ...past, acks } }))
    );
    await fc.assert(
      fc.property(shuffled, ({ past, again }) => {
        const machine = writer(configOf(past.workload));
        const known = (context: WriterContext) => ({
          ...context,
          acks: Object.entries(context.acks).sort(([a], [b]) => a < b ? -1 : 1),
        });
        assertEquals(
          known(play(machine, ...eventsOf(again)).context),
          known(play(machine, ...eventsOf(past)).context),
        );
      }),
      { seed: 2018, numRuns: runs(200) },
    );
  });
});
