import figure3 from "../../traces/conforming/figure_3_of_the_2018_paper.trace" with {
  type: "text",
};
import mtrCut from "../../traces/conforming/recovery_cuts_an_unfinished_mtr.trace" with {
  type: "text",
};
import kept from "../../traces/conforming/recovery_keeps_what_one_copy_has.trace" with {
  type: "text",
};
import ordered from "../../traces/conforming/two_groups_ordered_commit.trace" with { type: "text" };
import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { type EventOf, parse } from "../../traces/mod.ts";
import { Unknown } from "./mod.ts";
import { monitorAfter } from "../testing/verdicts.ts";

/** The first record that is not durable, at the end or before the line that starts with `upto`. */
function firstNotDurable(text: string, upto?: string, pg?: string): bigint | undefined {
  const monitor = monitorAfter(
    upto === undefined ? text : text.slice(0, text.indexOf(`\n${upto}`) + 1),
  );
  return monitor.inspect(({ durability, line }) => {
    const first = durability.firstNotDurable(line.writer.end, pg);
    assert(!(first instanceof Unknown));
    return first?.record.lsn;
  });
}

/** The invariants that a trace violates, in order of their first violation. */
function broken(text: string): string[] {
  return monitorAfter(text).violations.map(({ invariant }) => invariant.code);
}

/** The trace with `from` replaced by `to`. */
function changed(text: string, from: string, to: string): string {
  assertEquals(text.split(from).length > 1, true, `no ${from}`);
  return text.replace(from, to);
}

function recoveryIn(text: string): EventOf<"recovery"> {
  return parse(text).find((event) => event.kind === "recovery") as EventOf<"recovery">;
}

describe("a commit may be acknowledged only when earlier log records of other protection groups are durable too", () => {
  it("a log record on three of six segments is not durable, even if a later one on another protection group is", () => {
    assertEquals(firstNotDurable(ordered, "store seg=c1 lsn=1"), 1n);
    assertEquals(firstNotDurable(ordered, "store seg=c1 lsn=1", "p1"), undefined);
  });

  it("commits on two protection groups may be acknowledged once the earlier log record also has a write quorum", () => {
    assertEquals(firstNotDurable(ordered), undefined);
    assertEquals(broken(ordered), []);
  });

  it("acknowledging a commit is a violation while an earlier log record of another protection group is not durable", () => {
    const early = "pgcl pg=p1 lsn=2\ncommit-acked txn=t2 scn=2";
    assertEquals(broken(changed(ordered, "pgcl pg=p1 lsn=2", early))[0], "C1");
  });
});

describe("a recovery must cut the log before a half-durable mini-transaction, and annul the records after it", () => {
  const { vcl, vdl, from, to } = recoveryIn(mtrCut);

  it("a recovery may annul a half-durable mini-transaction, and resume above the annulled range", () => {
    assertEquals([vcl, vdl, from, to], [2n, 1n, 1n, 1n + 10n]);
    const lsns = parse(mtrCut).flatMap((event) => event.kind === "write" ? [event.lsn] : []);
    assertEquals(lsns.find((lsn) => lsn > 3n), 2n + 10n);
    assertEquals(broken(mtrCut), []);
  });

  it("the monitor identifies which log record of a mini-transaction was not yet durable at a crash", () => {
    assertEquals(firstNotDurable(mtrCut, "crash"), 3n);
  });

  it("the monitor reports a violation if a recovery cuts the log above or below VDL", () => {
    const at = (points: string, range: string) =>
      broken(changed(mtrCut, "vcl=2 vdl=1 from=1 to=11", `${points} ${range}`))[0];
    assertEquals(at("vcl=2 vdl=2", "from=2 to=12"), "R2");
    assertEquals(at("vcl=2 vdl=1", "from=2 to=12"), "R2");
    assertMatch(at("vcl=2 vdl=0", "from=0 to=10")!, /D1|R7/);
  });

  it("the monitor flags a recovery that annuls only written LSNs, not all that the old writer may use", () => {
    assertEquals(broken(changed(mtrCut, "from=1 to=11", "from=1 to=3"))[0], "R5");
  });

  it("the monitor flags storing a log record that recovery annulled, and reusing that record's LSN", () => {
    const late = "fence seg=c1 vepoch=1 lsn=3\nstore seg=c1 lsn=3 vepoch=2";
    assertEquals(broken(changed(mtrCut, "fence seg=c1 vepoch=1 lsn=3", late))[0], "R1");
    const reused = mtrCut.replaceAll("lsn=12", "lsn=4").replaceAll("scl=12", "scl=4");
    assertMatch(broken(reused)[0]!, /L1|R5/);
  });
});

describe("a recovery may annul an unacknowledged commit, or keep it and make it durable", () => {
  it("a recovery may keep an unacknowledged commit that only one segment in its read quorum has", () => {
    const { vcl, vdl, from, to } = recoveryIn(kept);
    assertEquals([vcl, vdl, from, to], [3n, 3n, 3n, 13n]);
    assertEquals(firstNotDurable(kept, "crash"), 3n);
    assertEquals(firstNotDurable(kept, "commit-requested txn=t3"), undefined);
    assertEquals(broken(kept), []);
  });

  it("it is a violation if a recovery keeps a commit but reopens the database without making it durable", () => {
    const hasty = changed(kept, "gossip seg=b1 from=c1 lsn=3 vepoch=2\n", "")
      .replace("scl seg=b1 lsn=3\n", "").replace("gossip seg=a2 from=c1 lsn=3 vepoch=2\n", "")
      .replace("scl seg=a2 lsn=3\n", "");
    assertEquals(broken(hasty)[0], "D2");
  });

  it("a recovery may annul an unacknowledged commit that no segment in its read quorum has", () => {
    const deaf = kept.slice(0, kept.indexOf("# Written back"))
      .replace(
        "responders=a1,b1,c1 vcl=3 vdl=3 from=3 to=13",
        "responders=a1,a2,b1 vcl=2 vdl=1 from=1 to=11",
      );
    assertEquals(broken(deaf), []);
  });
});

describe("the monitor computes the PGCLs and the VCL shown in Figure 3 of the 2018 Aurora paper", () => {
  it("the monitor finds the PGCLs 103 and 104, as in the 2018 Aurora paper", () => {
    assertEquals(["PG1", "PG2"].map((pg) => firstNotDurable(figure3, undefined, pg)), [105n, 106n]);
    assertEquals(broken(figure3), []);
  });

  it("the monitor flags an announced PGCL or VCL that covers a record without a write quorum", () => {
    assertEquals(broken(changed(figure3, "vcl lsn=104", "vcl lsn=105"))[0], "L4");
    assertEquals(broken(changed(figure3, "pgcl pg=PG1 lsn=103", "pgcl pg=PG1 lsn=105"))[0], "L3");
  });
});
