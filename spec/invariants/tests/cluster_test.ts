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

// deno-fmt-ignore
testCases(KINDS, OPENED, [
  ["E1", "holds", "the writer endpoint moves to a replica just before its promotion",
    routes("writer", "r1"), "promote instance=r1"],
  ["E1", "violated", "the writer endpoint also routes to a replica", routes("writer", "w,r1")],
  ["E1", "violated", "the writer endpoint routes to no instance", routes("writer")],
  ["E1", "holds", "the endpoint stays with the writer when a writer of an older epoch opens late",
    writes("x", 3), routes("writer", "x"), writes("y", 2)],
  ["E1", "not-applicable", "the writer endpoint has no target while the writer is down",
    routes("writer"), "crash node=w"],
  ["E1", "not-applicable", "the writer endpoint has no target while the writer is stopped",
    routes("writer"), is("w", "stopped")],
  ["E1", "not-applicable",
    "the writer endpoint has no target after a recovery, before a writer opens",
    routes("writer"), RECOVERY],
  ["E1", "not-applicable", "the writer endpoint has no target during a failover",
    routes("writer"), "start op=failover"],
  ["E1", "violated", "the reader endpoint routes to the writer as well as a replica",
    routes("reader", "r1,w")],
  ["E1", "violated", "the reader endpoint routes to a crashed replica",
    reads("r2"), routes("reader", "r2"), "crash node=r2"],
  ["E1", "not-applicable", "the reader endpoint routes to the writer while the replica is paused",
    routes("reader", "w"), "freeze node=r1"],
  ["E1", "not-applicable", "the reader endpoint routes to the writer while the replica reboots",
    routes("reader", "w"), is("r1", "rebooting")],
  ["E1", "not-applicable",
    "the reader endpoint routes to the writer while the replica's AZ is down",
    routes("reader", "w"), "instance name=r1 az=B", "az-down az=B"],
  ["E5", "violated", "a custom endpoint routes to an excluded instance",
    custom("type=any excluded=r1"), routes("custom", "w,r1")],
  ["E5", "violated", "the endpoint routes to an instance outside its member list",
    custom("type=any members=r1"), routes("custom", "w,r1")],
  ["E5", "violated", "the endpoint routes to a crashed instance",
    custom("type=any"), routes("custom", "w,r1"), "crash node=r1"],
  ["E5", "holds", "the endpoint routes to a member that is upgrading",
    custom("type=any"), routes("custom", "w,r1"), is("r1", "upgrading")],
  ["E5", "not-applicable", "the trace does not define the custom endpoint", routes("custom", "r1")],
  ["E5", "violated", "an endpoint for any instance omits the writer",
    custom("type=any"), routes("custom", "r1")],
  ["E5", "holds", "the endpoint omits a member that is upgrading",
    custom("type=any"), routes("custom", "w"), is("r1", "upgrading")],
  ["E6", "violated", "the endpoint routes to two instances", routes("instance", "w,r1")],
  ["E6", "violated", "the endpoint loses its target and then routes to another instance",
    routes("instance", "w"), routes("instance"), routes("instance", "r1")],
]);

// deno-fmt-ignore
testCases("open,endpoint,promote,instance-status", OPENED, [
  ["E1", "unknown", "the writer endpoint routes to a replica, and crashes are not recorded",
    routes("writer", "r1")],
  ["E2", "unknown",
    "a failed replica is promoted, and crashes of the other replica are not recorded",
    reads("r2"), is("r2", "failed"), "promote instance=r2"],
  ["E1", "unknown", "the reader endpoint routes to the writer, and crashes are not recorded",
    routes("reader", "w")],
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

// deno-fmt-ignore
testCases(`${KINDS}; profile=aurora`, [THREE_COPIES, ...RANKED], [
  ["E2", "violated", "a paused replica is promoted on request",
    "freeze node=r2", `${PROMOTE} asked`],
  ["E2", "violated", "a replica is promoted that a partition has cut off",
    "partition nodes=r2", PROMOTE],
  ["E2", "not-applicable", "the promoted replica is partitioned together with a quorum of segments",
    "partition nodes=r2,a1,b1", PROMOTE],
  ["E2", "violated", "a replica in a preferred failover tier is passed over",
    "crash node=w", PROMOTE],
  ["E2", "violated", "a larger replica in the same tier is passed over",
    "crash node=r1", START, "promote instance=r3"],
  ["E2", "holds", "the preferred replica is down and the next is promoted",
    "crash node=r1", START, PROMOTE],
  ["E2", "holds", "one of two replicas of equal tier and size is promoted",
    "instance name=r1 tier=1 size=16", START, PROMOTE],
  ["E2", "holds", "an operator asks for a replica of a less preferred failover tier",
    START, `${PROMOTE} asked`],
  ["E2", "violated", "a preferred replica that resumed before the writer crashed is passed over",
    "freeze node=r1", "thaw node=r1", "crash node=w", PROMOTE],
  ["E2", "holds", "the preferred replica resumes only after the failover starts",
    "freeze node=r1", START, "thaw node=r1", PROMOTE],
  ["E2", "holds", "the preferred replica's partition heals only after the failover starts",
    "partition nodes=r1", START, "heal", PROMOTE],
  ["E2", "holds", "the preferred replica's AZ returns only after the failover starts",
    "instance name=r1 az=B", "az-down az=B", START, "az-up az=B", PROMOTE],
  ["E2", "holds", "the preferred replica finishes rebooting only after the failover starts",
    is("r1", "rebooting"), START, is("r1", "available"), PROMOTE],
  ["E2", "holds", "the chosen replica opens as writer before its `promote` line",
    "freeze node=r1", START, "thaw node=r1", writes("r2", 2), PROMOTE],
  ["E2", "unknown",
    "the preferred replica resumes after the writer crashes, with no failover start recorded",
    "freeze node=r1", "crash node=w", "thaw node=r1", PROMOTE],
  ["E2", "violated", "a replica that was late for one failover is passed over in the next",
    START, reads("r1"), PROMOTE, START, "promote instance=r3"],
]);

testCases(KINDS, RANKED, [[
  "E2",
  "holds",
  "a store other than Aurora ignores promotion tiers",
  START,
  PROMOTE,
]]);

const keeps = (name: string, lsn: number) => `cache instance=${name} page=p lsn=${lsn} result=kept`;

// deno-fmt-ignore
testCases(KINDS, [
  ...OPENED,
  "write lsn=1 pg=p0 prev=0 page=p cpl",
  "write lsn=2 pg=p0 prev=1 page=p cpl",
], [
  ["E4", "holds", "a replica keeps a cached page that the recovery did not annul",
    RECOVERY, keeps("r1", 1)],
  ["E4", "violated", "a replica keeps a cached page with an annulled record",
    RECOVERY, keeps("r1", 2)],
  ["E4", "violated", "the new writer keeps a cached page with an annulled record",
    RECOVERY, writes("w", 2), keeps("w", 2)],
  ["E4", "not-applicable", "a page is kept in the cache before the recovery annuls its record",
    keeps("w", 2), RECOVERY],
  ["E4", "not-applicable", "the old writer keeps a page whose change recovery annulled while it is being replaced",
    RECOVERY, keeps("w", 2)],
  ["E4", "not-applicable", "a replaced writer keeps a page whose change recovery annulled",
    RECOVERY, writes("r1", 2), keeps("w", 2)],
]);

const TIERS = ["instance name=r0 tier=0", "instance name=r1 tier=1"];
const FAILOVER = ["start op=failover", "promote instance=r1"];
const WITHOUT_CLOSE = "kinds open,promote,start,crash,backtrack; profile=aurora";

// deno-fmt-ignore
testCases(`${KINDS},close,backtrack; profile=aurora`, [...TIERS, ...OPENED, reads("r0")], [
  ["E2", "not-applicable", "a failover skips a better replica that has closed the volume",
    "close instance=r0", ...FAILOVER],
  ["E2", "violated", "a failover skips a better replica that has closed and reopened the volume",
    "close instance=r0", reads("r0"), ...FAILOVER],
  ["E2", "violated", "a failover skips a better replica that stayed open through a backtrack",
    "backtrack actual=0", ...FAILOVER],
  ["E2", "unknown", "a failover skips a better replica that a backtrack may have closed",
    WITHOUT_CLOSE, "backtrack actual=0", ...FAILOVER],
  ["E2", "violated", "a failover skips a better replica that has reopened after a backtrack",
    WITHOUT_CLOSE, "backtrack actual=0", reads("r0"), ...FAILOVER],
  ["E1", "not-applicable", "the writer endpoint has no target after the writer has closed the volume",
    routes("writer"), "close instance=w"],
]);
