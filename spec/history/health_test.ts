import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type Claims, type Effect, Health, type Tolerance } from "./mod.ts";

const placed = (...names: string[]) => names.map((name) => ({ name, az: name[0]! }));

/** The health of three nodes in three AZs, after each of some nodes has got a fault. */
function healthAfter(faults: Record<string, Effect>, claims: Partial<Claims> = {}): Health {
  const health = new Health({
    consistency: "strict-serializable",
    nodes: placed("a", "b", "c"),
    instances: 4,
    tolerates: { down: "node", wiped: "node" },
    recoverySeconds: 1,
    ...claims,
  });
  for (const [node, effect] of Object.entries(faults)) {
    begin(health, "fault", node, effect)("ok", 1);
  }
  return health;
}

function begin(health: Health, f: string, node: string, effect?: Effect) {
  return health.begin({ type: "invoke", f, node, ...effect && { effect } });
}

const tolerating = (down: Tolerance) => ({ tolerates: { down, wiped: "node" } }) as const;

describe("the health of the nodes decides whether a store must commit, and how much data it may lose", () => {
  it("a database is required to commit only while no more nodes are unreachable than it claims to tolerate", () => {
    assertEquals(healthAfter({ a: "absence" }).isTolerated, true);
    assertEquals(healthAfter({ a: "death", b: "absence" }).isTolerated, false);
  });

  it("a database is not required to commit during a disk fault, or a partial or one-way partition", () => {
    for (const effect of ["disk", "network"] as const) {
      assertEquals(healthAfter({ a: effect }).isTolerated, false, effect);
    }
  });

  it("a crashed writer that stores no data counts as a node against the tolerated outages", () => {
    const isTolerated = (down: Tolerance, ...dead: string[]) =>
      healthAfter(Object.fromEntries(dead.map((node) => [node, "death"])), tolerating(down))
        .isTolerated;
    assertEquals(isTolerated("none", "w1"), false);
    assertEquals(isTolerated("node", "w1"), true);
    assertEquals(isTolerated("node", "w1", "a"), false);
    assertEquals(isTolerated("az", "w1", "a"), true);
    assertEquals(isTolerated("az", "w1", "w2"), false);
    assertEquals(isTolerated("az+1", "w1", "w2", "w3"), false);
  });

  it("a named instance counts against the tolerated outages in its own AZ, and one must be left", () => {
    const claims = { ...tolerating("az"), instances: placed("a-writer", "b-writer") };
    assertEquals(healthAfter({ a: "death", "a-writer": "death" }, claims).isTolerated, true);
    assertEquals(healthAfter({ a: "death", "b-writer": "death" }, claims).isTolerated, false);
    const both = healthAfter({ "a-writer": "death", "b-writer": "death" }, claims);
    assertEquals([both.hasQuorum, both.hasWriterLeft], [true, false]);
  });

  it("a store with a fixed leader must commit without a follower, but not without that leader", () => {
    assertEquals(healthAfter({ b: "death" }, { fixedLeader: "a" }).isTolerated, true);
    assertEquals(healthAfter({ a: "death" }, { fixedLeader: "a" }).isTolerated, false);
  });

  it("a running node with a corrupted file counts against both the tolerated outages and data losses", () => {
    const health = healthAfter({ a: "damage", b: "death" });
    begin(health, "restart", "a")("ok", 2);
    assertEquals(health.isTolerated, false);
    assertEquals(
      [health.canLose(["a"], "erasure"), health.canLose(["b"], "erasure")],
      [true, false],
    );
  });

  it("a claim to survive a wiped disk is no claim to survive a disk with older contents", () => {
    const tolerates = { down: "node", wiped: "node", reverted: "node" } as const;
    assertEquals(healthAfter({}).canLose(["a"], "rollback"), false);
    assertEquals(healthAfter({}, { tolerates }).canLose(["a"], "rollback"), true);
    assertEquals(healthAfter({ b: "erasure" }, { tolerates }).canLose(["a"], "rollback"), false);
  });

  it("a node whose crash overlaps its restart stays faulty, but is not certainly dead", () => {
    const health = healthAfter({ a: "death" });
    const endRestart = begin(health, "restart", "a");
    begin(health, "crash", "a", "death")("ok", 2);
    endRestart("ok", 3);
    assertEquals([health.faulty.has("a"), health.dead.has("a")], [true, false]);
  });
});
