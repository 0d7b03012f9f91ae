import { THREE_COPIES } from "../../testing/example_lines.ts";
import { testCases } from "../../testing/case_table.ts";

const KINDS = "open,promote,endpoint,custom-endpoint,instance-status,write,cache,start,recovery," +
  "crash,restart,freeze,thaw,partition,heal,az-down,az-up";

const reads = (name: string) => `open instance=${name} role=replica`;
const writes = (name: string, vepoch: number) =>
  `open instance=${name} role=writer vepoch=${vepoch}`;
const is = (name: string, status: string) => `instance-status instance=${name} status=${status}`;
const routes = (role: string, to?: string) =>
  `endpoint name=e role=${role}${to ? ` instances=${to}` : ""}`;
const custom = (definition: string) => `custom-endpoint name=e ${definition}`;
const RECOVERY = "recovery vepoch=2 from=1 to=11";
const OPENED = [writes("w", 1), reads("r1")];

testCases(KINDS, OPENED, [
  ["E1", "holds", "moved before the promotion", routes("writer", "r1"), "promote instance=r1"],
  ["E1", "violated", "a second target", routes("writer", "w,r1")],
  ["E1", "violated", "no target", routes("writer")],
  [
    "E1",
    "holds",
    "a fenced writer opens late",
    writes("x", 3),
    routes("writer", "x"),
    writes("y", 2),
  ],
  ["E1", "not-applicable", "the writer is down", routes("writer"), "crash node=w"],
  ["E1", "not-applicable", "the writer is stopped", routes("writer"), is("w", "stopped")],
  ["E1", "not-applicable", "a recovery is not followed by an open", routes("writer"), RECOVERY],
  ["E1", "not-applicable", "a failover has started", routes("writer"), "start op=failover"],
  ["E1", "violated", "the writer beside a replica", routes("reader", "r1,w")],
  ["E1", "violated", "a crashed replica", reads("r2"), routes("reader", "r2"), "crash node=r2"],
  ["E1", "not-applicable", "the replica is frozen", routes("reader", "w"), "freeze node=r1"],
  ["E1", "not-applicable", "the replica reboots", routes("reader", "w"), is("r1", "rebooting")],
  [
    "E1",
    "not-applicable",
    "its AZ is down",
    routes("reader", "w"),
    "instance name=r1 az=B",
    "az-down az=B",
  ],
  [
    "E5",
    "violated",
    "an excluded target",
    custom("type=any excluded=r1"),
    routes("custom", "w,r1"),
  ],
  [
    "E5",
    "violated",
    "a target off the list",
    custom("type=any members=r1"),
    routes("custom", "w,r1"),
  ],
  [
    "E5",
    "violated",
    "a crashed target",
    custom("type=any"),
    routes("custom", "w,r1"),
    "crash node=r1",
  ],
  [
    "E5",
    "holds",
    "a busy target",
    custom("type=any"),
    routes("custom", "w,r1"),
    is("r1", "upgrading"),
  ],
  ["E5", "not-applicable", "no definition", routes("custom", "r1")],
  ["E5", "violated", "the writer is left out", custom("type=any"), routes("custom", "r1")],
  [
    "E5",
    "holds",
    "a busy member is left out",
    custom("type=any"),
    routes("custom", "w"),
    is("r1", "upgrading"),
  ],
  ["E6", "violated", "two targets", routes("instance", "w,r1")],
  [
    "E6",
    "violated",
    "another after none",
    routes("instance", "w"),
    routes("instance"),
    routes("instance", "r1"),
  ],
]);

testCases("open,endpoint,promote,instance-status", OPENED, [
  ["E1", "unknown", "the writer may have crashed", routes("writer", "r1")],
  [
    "E2",
    "unknown",
    "the rival may have crashed",
    reads("r2"),
    is("r2", "failed"),
    "promote instance=r2",
  ],
  ["E1", "unknown", "the replica may have crashed", routes("reader", "w")],
]);

const RANKED = [
  ...["r1 tier=0 size=2", "r2 tier=1 size=16", "r3 tier=1 size=4"].map((one) =>
    `instance name=${one}`
  ),
  ...OPENED,
  reads("r2"),
  reads("r3"),
];
const START = "start op=failover";
const PROMOTE = "promote instance=r2";

testCases(`${KINDS}; profile=aurora`, [THREE_COPIES, ...RANKED], [
  ["E2", "violated", "frozen, although requested", "freeze node=r2", `${PROMOTE} asked`],
  ["E2", "violated", "cut off", "partition nodes=r2", PROMOTE],
  ["E2", "not-applicable", "with the majority", "partition nodes=r2,a1,b1", PROMOTE],
  ["E2", "violated", "a lower tier is passed over", "crash node=w", PROMOTE],
  [
    "E2",
    "violated",
    "a larger size is passed over",
    "crash node=r1",
    START,
    "promote instance=r3",
  ],
  ["E2", "holds", "the first in line is down", "crash node=r1", START, PROMOTE],
  ["E2", "holds", "a tie", "instance name=r1 tier=1 size=16", START, PROMOTE],
  ["E2", "holds", "requested", START, `${PROMOTE} asked`],
  [
    "E2",
    "violated",
    "back before the writer is lost",
    "freeze node=r1",
    "thaw node=r1",
    "crash node=w",
    PROMOTE,
  ],
  ["E2", "holds", "thawed too late", "freeze node=r1", START, "thaw node=r1", PROMOTE],
  ["E2", "holds", "healed too late", "partition nodes=r1", START, "heal", PROMOTE],
  [
    "E2",
    "holds",
    "its AZ is back too late",
    "instance name=r1 az=B",
    "az-down az=B",
    START,
    "az-up az=B",
    PROMOTE,
  ],
  [
    "E2",
    "holds",
    "available too late",
    is("r1", "rebooting"),
    START,
    is("r1", "available"),
    PROMOTE,
  ],
  [
    "E2",
    "holds",
    "opened before its promote line",
    "freeze node=r1",
    START,
    "thaw node=r1",
    writes("r2", 2),
    PROMOTE,
  ],
  [
    "E2",
    "unknown",
    "back after the writer is lost",
    "freeze node=r1",
    "crash node=w",
    "thaw node=r1",
    PROMOTE,
  ],
  ["E2", "violated", "late only once", START, reads("r1"), PROMOTE, START, "promote instance=r3"],
]);

testCases(KINDS, RANKED, [["E2", "holds", "tiers are Aurora's policy", START, PROMOTE]]);

const keeps = (name: string, lsn: number) => `cache instance=${name} page=p lsn=${lsn} result=kept`;

testCases(KINDS, [
  ...OPENED,
  "write lsn=1 pg=p0 prev=0 page=p cpl",
  "write lsn=2 pg=p0 prev=1 page=p cpl",
], [
  ["E4", "holds", "a record below the cut", RECOVERY, keeps("r1", 1)],
  ["E4", "violated", "a replica", RECOVERY, keeps("r1", 2)],
  ["E4", "violated", "the new writer", RECOVERY, writes("w", 2), keeps("w", 2)],
  ["E4", "not-applicable", "before the recovery", keeps("w", 2), RECOVERY],
  ["E4", "not-applicable", "a writer that is being replaced", RECOVERY, keeps("w", 2)],
  ["E4", "not-applicable", "a replaced writer", RECOVERY, writes("r1", 2), keeps("w", 2)],
]);
