import { assertEquals, assertThrows } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { postgres, type Workload } from "../../model/neighbours/mod.ts";
import { mutantNamed } from "../mutants/catalogue.ts";
import { observed } from "../refinement/neighbours.ts";
import { compare, measure } from "./compare.ts";
import { classicPostgres } from "./contenders.ts";
import { BYTES } from "./meter.ts";

describe("the simulated costs of each database design equal figures calculated by hand", () => {
  const { designs, published } = compare();
  const of = (name: string) => designs.find((design) => design.name === name)!;
  const log = BYTES.change + BYTES.commit;

  it("in the I/O cost simulation, Aurora sends the log to six segments and waits for four acks", () => {
    const { alone, together, wait, replayed, lostWithAz } = of("Aurora");
    assertEquals([alone!.writes, together!.writes, alone!.bytes], [6, 6 / 8, 6 * log]);
    assertEquals(
      [wait, replayed, lostWithAz],
      [{ messages: 4 + 4, rounds: 2, chain: ["writer", "a1", "writer"] }, 0, 0],
    );
  });

  it("in the I/O cost simulation, PostgreSQL writes a page per two transactions, and loses all data with its AZ", () => {
    const { alone, together, replayed, lostWithAz } = of("PostgreSQL");
    assertEquals([alone!.writes, together!.writes], [1 + 1 / 2, 1 / 8 + 1 / 2]);
    assertEquals([alone!.bytes, replayed, lostWithAz], [log + BYTES.page, 2 * 8, 24]);
  });

  it("in the I/O cost simulation, mirrored MySQL writes two logs and its pages to four disks", () => {
    const { alone, wait } = of("MySQL, mirrored");
    assertEquals([alone!.writes, alone!.diskWrites, wait!.rounds], [2 + 1, 4 * 3, 2 * 5 * 2]);
  });

  it("in the database cost simulation, an async replica lags by one batch, and Aurora DSQL reads do not lag", () => {
    const names = ["Aurora", "MySQL, binlog", "Logical", "Global", "DSQL"];
    assertEquals(names.map((name) => of(name).late), [8, 8, 8, 8, 0]);
    assertEquals(of("MySQL, binlog").lostWithAz, 8);
  });

  it("in the database cost simulation, multi-writer commits wait for the journal and for conflict handling", () => {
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

  it("the cost simulation of database designs reports which published figures it reproduces and which not", () => {
    assertEquals(
      new Set(published.map(({ isReproduced }) => isReproduced)),
      new Set([true, false]),
    );
  });
});

it("the database cost simulation rejects a run that violates an invariant or takes an impossible step", () => {
  const mutant = mutantNamed("page-before-its-wal");
  const system = (workload: Workload) => observed("hasty", postgres(workload, "on"), mutant);
  const commit: typeof classicPostgres.commit = (batch, done) =>
    classicPostgres.commit(batch, done)
      .toSpliced(1, 0, `server.writes.page.${batch[0]!.page}`, "disk.finishes.the.page");
  const hasty = { ...classicPostgres, commit, checkpoint: () => [] };
  assertThrows(() => measure({ ...hasty, system }, 1), Error, "PostgreSQL violates X3");
  assertThrows(() => measure(hasty, 1), Error, "server.writes.page.p1 cannot happen");
});
