import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { assign, setup } from "xstate";
import { archiver } from "../protocol/archiver.ts";
import { restore } from "../protocol/restore.ts";
import { clock } from "../service/clock.ts";
import { layers } from "../protocol/layers.ts";
import { clone } from "../protocol/clone.ts";
import { controlPlane } from "../protocol/control_plane.ts";
import { failover } from "../protocol/failover.ts";
import { faults } from "./faults.ts";
import { engine } from "../service/growth/engine.ts";
import { geometry } from "../service/growth/geometry.ts";
import { instance } from "../service/lifecycle/instance.ts";
import { CLUSTER_TASKS, lifecycle } from "../service/lifecycle/lifecycle.ts";
import { store } from "../service/lifecycle/store.ts";
import { firstStatus, membership } from "../protocol/membership.ts";
import { volume } from "../protocol/volume.ts";
import { reader } from "./reader.ts";
import { recovery } from "../protocol/recovery.ts";
import { replica } from "../protocol/replica.ts";
import { segment } from "../protocol/segment.ts";
import { runningSegment } from "./network.ts";
import { deadParts, eventsOf, machineLaws, play } from "./testing/machines.ts";
import { configOf, EIGHT_SEGMENTS } from "./testing/small_volumes.ts";
import { watchdog } from "../protocol/watchdog.ts";
import { writer } from "../protocol/writer.ts";
import { sixCopies } from "../protocol/layout.ts";

const records = [
  { lsn: 1n, prev: 0n, pg: "1", cpl: true, page: "x" },
  { lsn: 2n, prev: 1n, pg: "1", cpl: true },
];
const lists = records.map((record) => [record]);
const lsns = [1n, 2n];
const workload = [[{ pg: "1", commits: "T1" }], [{ pg: "1" }, { pg: "2", commits: "T2" }]];

describe("the state machines that model a storage volume are deterministic and handle all of their events", () => {
  const members = {
    pg: ["1"],
    membership: [2],
    configuration: [{ memberships: [{ a1: true, b1: true }], writes: "every" }],
  };

  const { groups } = configOf([]);
  const point = { at: 1n, epoch: 1, ranges: [], groupEnds: {}, groups, hasWindow: true };
  const known = { scl: 1n, lsns: [1n], hidden: [], collected: 0n, annulled: [] };
  const report = { ...known, epoch: 1, truncationEpoch: 1 };

  machineLaws(
    "writer",
    writer({ ...configOf(workload), placement: EIGHT_SEGMENTS }),
    eventsOf("open allocate undo depose seal close trim resend compact probe timeout"),
    eventsOf("hold release tellMark", { clone: ["v2"], at: [0n, 1n] }),
    eventsOf("rejected", { pg: ["1"], epoch: [1, 2], membership: [1, 2] }),
    eventsOf("poll", { from: ["r1"], received: [0n], visible: [0n] }),
    eventsOf("answer", { page: ["x"], at: [0n], block: [[]] }),
    eventsOf("submit keep", { mtr: workload, point: lsns }),
    eventsOf("tellRead tellWindow", { page: ["x"], pg: ["1"], vdl: [0n, 1n] }),
    eventsOf("confirm epochChecked", { txn: ["R1"], from: ["a1", "a2", "b1", "b2"], round: [1] }),
    eventsOf("learn", members),
    eventsOf("join miss hear", { replica: ["r1"], from: ["r1"], readPoint: [1n] }),
    eventsOf("tellRecord tellPgmrpl fetchPgmrpl", {
      lsn: lsns,
      pg: ["1", "2"],
      as: ["store", "receive"],
    }),
    eventsOf("tellMtr tellVdl tellCommit", { after: [0n, 1n], vdl: lsns }),
    eventsOf("ack", { segment: ["a1", "a2", "b1", "b2"], pg: ["1"], lsn: [2n], scl: [2n] }),
    eventsOf("ack", { segment: ["a3", "a4", "b3", "b4"], pg: ["2"], lsn: [3n], scl: [3n] }),
  );

  const answer = { pg: "1", records: [], scl: 0n, collected: 0n, truncationEpoch: 1 };
  machineLaws(
    "recovery",
    recovery({ ...configOf(workload), placement: EIGHT_SEGMENTS }),
    eventsOf("compute open crash resend probe timeout"),
    eventsOf("rejected", { pg: ["1"], epoch: [2, 3], membership: [2] }),
    eventsOf("start tellFence tellTruncation", { epoch: [2], pg: ["1"] }),
    eventsOf("learn", members),
    eventsOf("fenced truncated", { from: ["a1", "b1"], epoch: [2] }),
    eventsOf("answer", {
      from: ["a1", "b1"],
      epoch: [2],
      answer: [{ ...answer, hidden: [], annulled: [], inBlocks: [] }],
    }),
    eventsOf("writtenBack", { from: ["a1"], epoch: [2], lsn: [1n] }),
    eventsOf("undone askForLog tellRecord", { lsn: [1n], pg: ["1"], segment: ["a1"] }),
  );

  machineLaws(
    "watchdog",
    watchdog({ ...configOf(workload), placement: EIGHT_SEGMENTS }),
    eventsOf("probe timeout"),
    eventsOf("start", { epoch: [2] }),
    eventsOf("learn", members),
    eventsOf("groupIsUp", { pg: ["1"] }),
    eventsOf("pong", { from: ["a1", "a2", "b1", "b2", "a3", "a4", "b3", "b4"] }),
  );

  machineLaws(
    "volume",
    volume,
    eventsOf("create", {
      plan: [{ groups: { "1": sixCopies } }, { groups: {} }],
      keepFrom: [0n],
    }),
    eventsOf("raiseEpoch backtrack", { target: lsns, seenEpoch: [1] }),
    eventsOf("retain tellMarks tellBacklog", { marks: [lsns], since: [0] }),
    eventsOf("mark narrowWindow sealed opened", { point: lsns, epoch: [1, 2] }),
    eventsOf("forked pin held unpin", { source: ["v0"], clone: ["v2"], point: [point] }),
    eventsOf("locate exit delete resend probe lease", { from: ["r1"], term: [0] }),
  );

  machineLaws(
    "clone",
    clone,
    eventsOf("begin", { order: [{ name: "v2", source: "v1" }] }),
    eventsOf("pinned", { point: [point] }),
    eventsOf("forked", { from: ["a1", "a2", "b1", "b2"] }),
    eventsOf("opened resend timeout"),
  );

  machineLaws(
    "layers",
    layers,
    eventsOf("occupy vacate", { from: ["v1/a1", "v2/a1"] }),
    eventsOf("share", { from: ["v2/a1", "v3/a1"], source: ["v1/a1"], upto: lsns }),
    eventsOf("advance", { from: ["v1/a1", "v2/a1"], at: lsns, annulled: [[]] }),
  );

  const baseline = { applied: [[1n]], blocks: [{ x: [1n] }], inBlocks: [[]], pgmrpl: [1n] };
  machineLaws(
    "segment",
    segment,
    eventsOf("receive store gossip writeBack", {
      record: records,
      from: ["b1"],
      epoch: [1],
      truncationEpoch: [1],
    }),
    eventsOf("hydrate", {
      ...baseline,
      peer: [{ scl: 1n, collected: 1n }],
      truncationEpoch: [1],
      from: ["b1", "c1"],
      upto: lsns,
    }),
    eventsOf("hydrate", {
      ...baseline,
      peer: [{ scl: 2n, collected: 1n }],
      truncationEpoch: [1],
      from: ["b1"],
      upto: [1n],
      spans: [[]],
      chunk: [{ first: 0, end: 1 }, { first: 1 }],
    }),
    eventsOf("fence report enter discard", { epoch: [1, 2], pg: ["1"], membership: [2] }),
    eventsOf("probe", {
      home: [{ kind: "full" }, { kind: "tail" }, { kind: "full", hasColdLog: true }].map((own) => ({
        name: "a1",
        pg: "1",
        ...own,
      })),
      disk: ["d1"],
      members: [{ a1: true, b1: true }],
    }),
    eventsOf("mount checkEpoch ping", { disk: ["d1"], epoch: [1], round: [1] }),
    eventsOf("digest", { from: ["b1"], report: [report] }),
    eventsOf("truncate fork", {
      clone: ["v2"],
      needs: [1n],
      members: [{}],
      at: lsns,
      epoch: [2],
      ranges: [[{ from: 1n, to: 3n, hidden: true }]],
    }),
    eventsOf("store", { record: records.slice(1), epoch: [1], durable: [1n] }),
    eventsOf("gossipRun", {
      from: ["b1"],
      run: [{ prev: 0n, first: 1n, last: 2n }],
      truncationEpoch: [1],
    }),
    eventsOf("build", { upto: [1n] }),
    eventsOf("tellRun tellChunk", { pg: ["1"], after: [0n], upto: [1n], first: [0] }),
    eventsOf("hide", { record: records.slice(1) }),
    eventsOf("persist sort coalesce stage crash restart describe poll compact"),
    eventsOf("destroy expire tellTruncation inherit", { contents: [{ epoch: 2, disk: "d1" }] }),
    eventsOf("collect pgmrpl fetchBaseline askForBaseline", { pgmrpl: [1n], upto: lsns }),
    eventsOf("serve fetchBlock", { page: ["x"], at: [1n], needs: [1n], epoch: [1] }),
    eventsOf("damage scrub repair askForBlock", { page: ["x"], block: [[1n]], isGood: [true] }),
  );

  const marks = [1n, 2n].map((lsn) => ({ uptime: 10 * Number(lsn), lsn, groupEnds: { "1": lsn } }));
  const key = { kind: "manifest", term: 1, uptime: 10, attempt: 2, life: "d1" };
  const part = { pg: "1", upto: 1n, chunk: { first: 0 }, spans: [] };
  const clock = [{ from: 10, to: 20, offset: 0 }];
  const periods = [{ from: 10, to: 20, term: 1, attempt: 2 }];
  const manifest = { marks, parts: [], earliest: 10, periods, lost: [], clock, snapshots: {} };
  const limits = { retention: 5, grace: 0, mostMarks: 1, mostManifests: 2 };
  machineLaws(
    "archiver",
    archiver({ groups, placement: EIGHT_SEGMENTS, ...limits }),
    eventsOf("poll probe timeout audit retire"),
    eventsOf("listed", { term: [1], attempt: [0, 1], runs: [[]] }),
    eventsOf("stored", { key: [{ ...key, kind: "claim", attempt: 1 }] }),
    eventsOf("mount", { disk: ["d1"] }),
    eventsOf("learn", members),
    eventsOf("backlog", { marks: [marks.slice(0, 1), marks], clock: [clock] }),
    eventsOf("part stored", { key: [key], part: [part] }),
    eventsOf("stored", { key: [key], manifest: [manifest] }),
    eventsOf("removed", { attempts: periods }),
    eventsOf("snapshot deleteSnapshot", { name: ["s1"] }),
  );

  const order = { name: "v2", existing: ["v1"], source: "v1", to: {}, now: 20, groups };
  machineLaws(
    "restore",
    restore,
    eventsOf("restore", { order: [order, { ...order, name: "v1" }] }),
    eventsOf("found", { manifest: [manifest] }),
    eventsOf("found", { upto: [key], manifest: [manifest] }),
    eventsOf("got", { key: [key], flaw: ["missing"] }),
    eventsOf("placed", { disks: [{ a1: "d1" }] }),
    eventsOf("digest", { from: ["a1"], report: [report] }),
    eventsOf("opened resend timeout"),
  );

  const group = { pg: "1", members: ["a1", "b1", "c1"], placement: EIGHT_SEGMENTS };
  const change = { kind: "replace", suspects: ["c1"] };
  const status = firstStatus(group);
  machineLaws(
    "controlPlane",
    controlPlane(group),
    eventsOf("raised resend probe timeout"),
    eventsOf("checkGroup", { from: ["watchdog1"] }),
    eventsOf("placed drain", { disks: [{ c1: "d1" }], segments: [["c1"]] }),
    eventsOf("heartbeat pong exit diskLost", { from: group.members }),
    eventsOf("status change", { status: [status], change: [change] }),
    eventsOf("spares", { newcomers: [["c2"]], request: [{ status, change, lost: {} }] }),
  );

  machineLaws(
    "membership",
    membership(group),
    eventsOf("propose", {
      seenEpoch: [1, 2, 3],
      to: [
        [{ a1: true, b1: true, c1: true }],
        [{ a1: true, b1: true, c2: true }],
        [{ a1: true, b1: true, c1: true }, { a1: true, b1: true, c2: true }],
        [{ a1: true, b1: true, c1: true }, { a1: true, b1: true }],
      ],
      isRepair: [false, true],
    }),
    eventsOf("entered reported", {
      from: ["a1", "b1", "c1", "c2"],
      membership: [2, 3],
      report: [report],
    }),
    eventsOf("discard tellEpoch", { segment: ["c1", "c2"], membership: [2] }),
    eventsOf("adopt tellMembers tellStatus askForReport resend timeout"),
  );

  machineLaws(
    "faults",
    faults({ azs: 1, copies: 1 }),
    eventsOf("crash restart", { segment: ["a1"], az: ["A"] }),
    eventsOf("crash restart", { segment: ["b1"], az: ["B"] }),
    eventsOf("loseAz regainAz", { az: ["A", "B"] }),
  );

  it("the test harness throws when a state machine's action mutates the previous state in place", () => {
    const careless = runningSegment.provide({
      actions: {
        applyNext: assign(({ context }) => {
          (context.applied as bigint[]).push(1n);
          return {};
        }),
      },
    });
    const store = { type: "store", record: records[0]!, epoch: 1 } as const;
    assertThrows(() => play(careless, store, { type: "coalesce" }), TypeError);
  });
});

describe("the state machines of instances and clusters are deterministic and cover all of their events", () => {
  machineLaws(
    "reader",
    reader,
    eventsOf("open", { cache: [{ x: [] }] }),
    eventsOf("reopen announce", { vdl: lsns }),
    eventsOf("openView", { vdl: lsns, pages: [["x"]] }),
    eventsOf("ask tellRequest look evict", { page: ["x"], vdl: lsns, needs: [1n] }),
    eventsOf("answer", { page: ["x"], at: lsns, block: [[1n]] }),
    eventsOf("apply", { records: lists }),
    eventsOf("closeView close"),
  );

  const chunks = { epoch: [1, 2], prev: [0n, 1n], records: [[]] };
  machineLaws(
    "replica",
    replica,
    eventsOf("attach", {
      vdl: [0n, 1n],
      groupEnds: [{}],
      members: [{}],
      firstMembers: [{}],
      ...chunks,
    }),
    eventsOf("stream promote", { ...chunks, records: lists, vdl: lsns, collected: [{}] }),
    eventsOf("learn", { vdl: lsns, epoch: [1, 2] }),
    eventsOf("note", { scn: lsns, epoch: [1, 2] }),
    eventsOf("skip", { vdl: lsns, groupEnds: [{}], epoch: [1, 2] }),
    eventsOf("tellRead", { view: ["q1"], page: ["1-block"], pg: ["1"] }),
    eventsOf("answer", { page: ["1-block"], at: [0n, 1n], spans: [[]] }),
    eventsOf("fetch tellRequest evict answer", {
      page: ["1-block"],
      at: [0n, 1n, 2n],
      block: [[]],
    }),
    eventsOf("openView closeView read", { view: ["q1"], page: ["1-block"] }),
    eventsOf("located rejected lease", { epoch: [1, 2], term: [0] }),
    eventsOf("configure", { priority: [{ tier: 0, size: 1 }] }),
    eventsOf("open report crash close resend poll probe timeout"),
  );

  machineLaws(
    "failover",
    failover({
      instances: {
        w: { az: "A", tier: 1, size: 2 },
        r1: { az: "B", tier: 0, size: 1 },
        r2: { az: "C", tier: 1, size: 2 },
      },
      writer: "w",
      custom: { one: { type: "reader", members: ["r1"] }, rest: { type: "any", excluded: ["r1"] } },
    }),
    eventsOf("lose attach choose recreate", { instance: ["w", "r1", "r2"] }),
    eventsOf("retier", { instance: ["w", "r1", "r2"], tier: [0, 1] }),
    eventsOf("promote raised heartbeat cutOff", { epoch: [1, 2], isOpen: [true, false] }),
    eventsOf("create abandon pointWriter pointReader failOver resend timeout"),
    eventsOf("ready exit", { from: ["r1", "r3"], priority: [{ tier: 0, size: 1 }] }),
    eventsOf("pointCustom", { endpoint: ["one", "rest"] }),
  );

  machineLaws(
    "lifecycle",
    lifecycle({ relations: ["replication"], protection: true }),
    eventsOf("settle"),
    eventsOf("stop start sevenDays promote"),
    eventsOf(["fail snapshot loseKey delete", ...CLUSTER_TASKS].join(" ")),
    eventsOf("make", { origin: ["create", "restore", "clone"] }),
    eventsOf("protect", { on: [true, false] }),
    eventsOf("add join remove attend write takeOver", { instance: ["i1", "i2"] }),
    eventsOf("halt halted run running", { instance: ["i1", "i2"] }),
  );

  machineLaws(
    "instance",
    instance,
    eventsOf("add settle"),
    eventsOf("modify reboot stop start delete"),
  );

  machineLaws("clock", clock(2), eventsOf("tick mark"));

  machineLaws(
    "store",
    store,
    eventsOf("make write"),
    eventsOf("join leave", { from: ["i1", "i2"] }),
    eventsOf("snapshot", { name: ["s1", "s2"] }),
    eventsOf("delete", { final: ["s1"] }),
    eventsOf("delete"),
  );
});

describe("the state machines of growth are deterministic and cover all of their events", () => {
  machineLaws(
    "geometry",
    geometry({ groups: 1, limit: 2 }),
    eventsOf("create"),
    eventsOf("tellGeometry", { as: ["open", "learn"] }),
    eventsOf("grow", { seenEpoch: [1, 2] }),
  );

  machineLaws(
    "engine",
    engine(1),
    eventsOf("open learn", { epoch: [1, 2], groups: [1, 2] }),
    eventsOf("write read", { page: ["x"], nth: [0, 1] }),
    eventsOf("askForGroup refuse crash", { seenEpoch: [1] }),
  );
});

it("the test harness detects state machine actions that have no effect, and events that no state handles", () => {
  const mute = setup({
    types: { events: {} as { readonly type: "store" | "acknowledge" } },
    actions: {
      keep: assign({ scl: 1n }),
      reportScl: () => {},
      sort: assign({}),
      stage: assign(() => ({})),
    },
  }).createMachine({
    on: { store: { actions: ["keep", "reportScl", "sort", "stage"] }, acknowledge: {} },
  });
  assertEquals(deadParts(mute), {
    events: ["acknowledge"],
    actions: ["reportScl", "sort", "stage"],
  });
});
