import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { postgres, type Workload } from "../../model/mod.ts";
import { mutants } from "../mutants/catalogue.ts";
import { observed } from "../refinement/neighbours.ts";
import { compare, measure } from "./compare.ts";
import { classicPostgres } from "./contenders.ts";
import { BYTES } from "./meter.ts";

describe("the comparison, counted by hand", () => {
  const { designs, published } = compare();
  const of = (name: string) => designs.find((design) => design.name === name)!;
  const log = BYTES.change + BYTES.commit;

  it("Aurora sends six copies of the log, and waits for four of them to answer", () => {
    const { alone, together, wait, replayed, lostWithAz } = of("Aurora");
    assertEquals([alone!.writes, together!.writes, alone!.bytes], [6, 6 / 8, 6 * log]);
    assertEquals([wait, replayed, lostWithAz], [
      { messages: 4 + 4, rounds: 2, chain: ["writer", "a1", "writer"] },
      0,
      0,
    ]);
  });

  it("PostgreSQL logs and writes each page once for two transactions, and has one AZ", () => {
    const { alone, together, replayed, lostWithAz } = of("PostgreSQL");
    assertEquals([alone!.writes, together!.writes], [1 + 1 / 2, 1 / 8 + 1 / 2]);
    assertEquals([alone!.bytes, replayed, lostWithAz], [log + BYTES.page, 2 * 8, 24]);
  });

  it("mirrored MySQL sends two logs and each page twice, over five links and back", () => {
    const { alone, wait } = of("MySQL, mirrored");
    assertEquals([alone!.writes, alone!.diskWrites, wait!.rounds], [2 + 1, 4 * 3, 2 * 5 * 2]);
  });

  it("an asynchronous follower misses a whole batch, and a DSQL snapshot nothing", () => {
    const names = ["Aurora", "MySQL, binlog", "Logical", "Global", "DSQL"];
    assertEquals(names.map((name) => of(name).late), [8, 8, 8, 8, 0]);
    assertEquals(of("MySQL, binlog").lostWithAz, 8);
  });

  it("several writers wait for a journal, and for what keeps them apart", () => {
    const journal = 1 + 2 + 1;
    const rounds = (name: string) => [of(name).wait!.rounds, of(name).waitInConflict!.rounds];
    assertEquals(rounds("Global order"), [journal, journal]);
    // Two extra rounds, for the lock request and grant. The second writer waits for the first.
    assertEquals(rounds("Lock manager"), [2 + journal, 2 * (2 + journal)]);
    // Two extra rounds, for the request and the durable vote. The coordinator decides locally.
    assertEquals(rounds("Two-phase"), [journal + 2, 2 * (journal + 2)]);
    // One extra round, for the adjudicator. The rejection and the retry overlap the first commit.
    assertEquals(rounds("DSQL"), [1 + journal, 2 + 1 + journal]);
  });

  it("says of published figures that some are reproduced, and others not", () => {
    assertEquals(
      new Set(published.map(({ isReproduced }) => isReproduced)),
      new Set([true, false]),
    );
  });
});

it("a run that breaks an invariant, or cannot happen, gives no figures", () => {
  const mutant = mutants.find(({ name }) => name === "page-before-its-wal")!;
  const system = (workload: Workload) => observed("hasty", postgres(workload, "on"), mutant);
  const commit: typeof classicPostgres.commit = (batch, done) =>
    classicPostgres.commit(batch, done)
      .toSpliced(1, 0, `server.writes.page.${batch[0]!.page}`, "disk.finishes.the.page");
  const hasty = { ...classicPostgres, commit, checkpoint: () => [] };
  assertThrows(() => measure({ ...hasty, system }, 1), Error, "PostgreSQL violates X3");
  assertThrows(() => measure(hasty, 1), Error, "server.writes.page.p1 cannot happen");
});
