import { describe, it } from "@std/testing/bdd";
import { assertEquals } from "@std/assert";
import { THREE_COPIES, THREE_TIMED_COMMITS, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, expectVerdict, type Verdict } from "../testing/verdicts.ts";
import { Backups, NO_BACKUPS } from "./view.ts";

/** What T1 to T4 say of traces that others record. */

const KINDS = "write,stage,restorable,snapshot,restore,read,recovery,backtrack,delete-volume";
const RESTORED = "restore of=db as=r1";

describe("T1, a restore to a time", () => {
  const expect = expectVerdict("T1", KINDS, THREE_TIMED_COMMITS);

  it("has the commit of that very time, and the next one not", () => {
    expect("holds 1", `${RESTORED} at=2 time=20`);
    expect("holds 1", `${RESTORED} at=2 time=29`);
    expect("ends at LSN 1 and lacks the commit of time 20", `${RESTORED} at=1 time=20`);
    expect("goes up to LSN 3 and has the commit of time 30", `${RESTORED} at=3 time=29`);
  });

  it("may be to before the first commit, and to after the last one", () => {
    expect("holds 1", `${RESTORED} at=0 time=9`);
    expect("holds 1", `${RESTORED} at=3 time=99`);
    expect("has the commit of time 10", `${RESTORED} at=1 time=9`);
  });

  it("may have what is not committed, whole mini-transactions of it", () => {
    const more = ["write lsn=4 pg=p0 prev=3 page=z", "write lsn=5 pg=p0 prev=4 page=z cpl"];
    for (const at of [3, 5]) {
      expect("holds 1", ...more, `${RESTORED} at=${at} time=40`);
    }
    expect("ends at LSN 4, which is no CPL", ...more, `${RESTORED} at=4 time=40`);
    expect("LSN 6, which is no CPL", ...more, `${RESTORED} at=6 time=40`);
  });

  it("stops at the first commit that is too late, though a later record has an earlier time", () => {
    const more = ["write lsn=4 pg=p0 prev=3 txn=t4 cpl commit time=25"];
    expect("holds 1", ...more, `${RESTORED} at=2 time=27`);
    expect("has the commit of time 30", ...more, `${RESTORED} at=4 time=27`);
    expect("holds 1", ...more, `${RESTORED} at=4 time=30`);
  });

  it("is to no time that is too early, and not judged by when the latest was announced", () => {
    const window = "restorable earliest=20 latest=25";
    expect("before the earliest restorable time 20", window, `${RESTORED} at=1 time=15`);
    expect("holds 1", window, `${RESTORED} at=2 time=20`);
    expect("holds 1", window, `${RESTORED} at=3 time=35`);
    expect("though no time can be restored", "restorable", `${RESTORED} at=3 time=35`);
    expect("holds 1", "restorable latest=35", `${RESTORED} at=3 time=35`);
  });

  it("goes by what was written first where an LSN is given twice", () => {
    const again = "write lsn=1 pg=p0 prev=0 page=y cpl";
    const restored = [again, `${RESTORED} at=3 time=30`];
    expect("holds 2", ...restored, "read page=y at=3 lsn=2 volume=r1");
  });

  it("to an LSN is asked for a CPL alone", () => {
    expect("holds 1", `${RESTORED} at=1`);
    expect(/the highest LSN|LSN 7, which is no CPL/, `${RESTORED} at=7`);
  });

  it("of what a recovery annulled has nothing, and of what a backtrack undid is not judged", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=12";
    const next = "write lsn=13 pg=p0 prev=2 page=x txn=t9 cpl commit time=28";
    expect("LSN 3, which is no CPL", recovery, `${RESTORED} at=3 time=30`);
    expect("holds 1", recovery, next, `${RESTORED} at=13 time=30`);
    expect("unjudged", "backtrack target=1 actual=1", `${RESTORED} at=3 time=30`);
  });

  it("that starts from a trace without a beginning is judged by what was seen", () => {
    const middle = "write lsn=9 pg=p0 prev=8 page=x txn=t9 cpl commit time=90";
    const expect = (expected: Verdict, line: string) =>
      assertVerdict(expected, "T1", KINDS, middle, line);
    expect("holds 1", `${RESTORED} at=5 time=50`);
    expect("lacks the commit of time 90", `${RESTORED} at=5 time=95`);
    expect("holds 1", `${RESTORED} at=9 time=95`);
  });
});

describe("T1 and T4, what is read in a restored volume", () => {
  const to = expectVerdict("T1", KINDS, THREE_TIMED_COMMITS, `${RESTORED} at=2 time=20`);
  const from = (expected: Verdict, ...lines: readonly string[]) => {
    const taken = ["snapshot name=s1 at=2", `${RESTORED} at=2 snapshot=s1`];
    return assertVerdict(expected, "T4", KINDS, THREE_TIMED_COMMITS, ...taken, ...lines);
  };

  it("is each block as of then", () => {
    to("holds 2", "read page=x at=2 lsn=1 volume=r1");
    to("holds 2", "read page=z at=2 lsn=0 volume=r1");
    to("as of LSN 0, not of 2", "read page=y at=2 lsn=0 volume=r1");
    from("as of LSN 0, not of 2", "read page=y at=2 lsn=0 volume=r1");
    from("holds 3", "read page=y at=2 lsn=2 volume=r1");
  });

  it("has nothing that the source wrote later", () => {
    to("as of LSN 3, not of 1", "read page=x at=2 lsn=3 volume=r1");
    from("as of LSN 3, not of 1", "read page=x at=2 lsn=3 volume=r1");
  });

  it("may be what the new volume wrote itself, to its own log", () => {
    const own = "write lsn=3 pg=p0 prev=2 page=y cpl volume=r1";
    to("holds 1", own, "read page=y at=2 lsn=3 volume=r1");
    to("holds 1", "read page=y at=3 lsn=3 volume=r1");
  });

  it("is not judged once its LSNs begin again", () => {
    const anew = "write lsn=1 pg=p0 prev=0 page=y cpl volume=r1";
    to("holds 1", anew, "read page=y at=2 lsn=1 volume=r1");
    to("holds 1", "read page=y at=1 lsn=1 volume=r1");
  });

  it("is not judged where nobody says what a record changes, unless something is lacking", () => {
    const bare = ["write lsn=4 pg=p0 prev=3 cpl", `${RESTORED} at=4`];
    const expect = (expected: Verdict, line: string) =>
      assertVerdict(expected, "T1", KINDS, THREE_TIMED_COMMITS, ...bare, line);
    expect("holds 1", "read page=x at=4 lsn=4 volume=r1");
    expect("as of LSN 1, not of 3", "read page=x at=4 lsn=1 volume=r1");
  });

  it("belongs to the invariant on what it was restored from, and to no other", () => {
    const read = "read page=y at=2 lsn=0 volume=r1";
    const taken = ["snapshot name=s1 at=2", `${RESTORED} at=2 snapshot=s1`];
    assertVerdict("unjudged", "T1", KINDS, THREE_TIMED_COMMITS, ...taken, read);
    assertVerdict("unjudged", "T4", KINDS, THREE_TIMED_COMMITS, `${RESTORED} at=2 time=20`, read);
  });
});

describe("T2, a restore", () => {
  const expect = expectVerdict("T2", KINDS, THREE_TIMED_COMMITS);
  const own = "write lsn=1 pg=p0 prev=0 cpl volume=r1";

  it("goes into no volume that was restored or written to, unless that is gone", () => {
    const again = [`${RESTORED} at=2 time=20`, `${RESTORED} at=3 time=30`];
    expect("into r1, which is there already", ...again);
    expect("holds 2", again[0]!, "delete-volume name=r1", again[1]!);
    expect("into r1, which is there already", own, again[0]!);
    expect("into db, which is there already", again[0]!, "restore of=r1 as=db at=2");
  });

  it("takes nothing from its source that was there, and answers for nothing that came later", () => {
    const restore = `${RESTORED} at=2 time=20`;
    expect("as of LSN 1 after a restore", restore, "read page=x at=3 lsn=1");
    expect("holds 2", restore, "read page=x at=2 lsn=1");
    const later = "write lsn=4 pg=p0 prev=3 page=x cpl";
    expect("holds 2", restore, later, "read page=x at=4 lsn=3");
    expect("holds 1", "read page=x at=3 lsn=1", restore);
  });

  it("is of the volume that `of` names, where lines name it, too", () => {
    const named = THREE_TIMED_COMMITS.replace(/$/gm, " volume=db");
    const expect = (expected: Verdict, line: string) =>
      assertVerdict(expected, "T1", KINDS, named, line);
    expect("holds 1", `${RESTORED} at=2 time=20`);
    expect("has the commit of time 30", `${RESTORED} at=3 time=20`);
    expect("has the commit of time 30", `${RESTORED} at=3 time=20 volume=db`);
  });
});

describe("T3, what is staged", () => {
  const written = [
    "write lsn=1 pg=p1 prev=0 txn=t1 cpl commit time=10",
    "write lsn=2 pg=p2 prev=0 txn=t2 cpl commit time=20",
    "write lsn=3 pg=p1 prev=1 cpl",
  ];
  const expect = expectVerdict("T3", KINDS, TWO_GROUPS, ...written);
  const latest = (time: number) => `restorable earliest=10 latest=${time}`;

  it("is asked of every group, and may be on any of its copies", () => {
    expect("holds 1", "stage seg=b1 upto=1", latest(15));
    expect("LSN 2, which no segment has staged", "stage seg=b1 upto=3", latest(20));
    expect("holds 1", "stage seg=b1 upto=1", "stage seg=c2 upto=2", latest(25));
  });

  it("is asked of restores and snapshots, too, and not of a snapshot that is restored", () => {
    const staged = ["stage seg=a1 upto=3"];
    expect("The restore covers LSN 2", ...staged, `${RESTORED} at=2 time=20`);
    expect("Snapshot s covers LSN 2", ...staged, "snapshot name=s at=2");
    expect("holds 1", ...staged, "snapshot name=s at=1");
    expect("unjudged", `${RESTORED} at=2 snapshot=s`);
  });

  it("is asked of no commit whose time nobody says, and of none that a recovery annulled", () => {
    assertVerdict(
      "unjudged",
      "T3",
      KINDS,
      THREE_COPIES,
      "write lsn=1 pg=p0 prev=0 cpl",
      latest(50),
    );
    const recovery = "recovery vepoch=2 responders=a1,b1,a2,b2 vcl=1 vdl=1 from=1 to=11";
    expect("holds 1", "stage seg=a1 upto=1", recovery, latest(50));
  });

  it("comes to an end no earlier than it begins", () => {
    expect("The latest restorable time 10 is before", "restorable earliest=20 latest=10");
    expect("unjudged", "restorable");
  });
});

describe("T4, a snapshot", () => {
  const expect = expectVerdict("T4", KINDS, THREE_TIMED_COMMITS);

  it("is taken at a CPL", () => {
    const torn = "write lsn=4 pg=p0 prev=3 page=x";
    expect("Snapshot s1 ends at LSN 4, which is no CPL", torn, "snapshot name=s1 at=4");
  });

  it("stays when its time can be restored no more, and when a later one is taken", () => {
    const old = [
      "snapshot name=s1 at=1",
      "restorable earliest=30 latest=30",
      "snapshot name=s2 at=3",
    ];
    const restore = "restore of=db as=r1 at=1 snapshot=s1";
    expect("holds 4", ...old, restore, "read page=x at=1 lsn=1 volume=r1");
    expect("as of LSN 0, not of 1", ...old, restore, "read page=x at=1 lsn=0 volume=r1");
  });

  it("that was taken before the trace began is not judged", () => {
    expect("unjudged", "restore of=db as=r1 at=3 snapshot=s0");
  });
});

/** Commits with LSNs and times of 1, 2, ... up to `count`, each of one of two pages. */
function written(count: number, most?: number): Backups {
  const backups = new Backups(NO_BACKUPS, most);
  for (let n = 1; n <= count; n++) {
    const [lsn, prev] = [BigInt(n), BigInt(n - 1)];
    const page = n % 2 === 0 ? "even" : "odd";
    const record = { kind: "write", lsn, prev, pg: "p0", page, txn: `t${n}`, time: lsn } as const;
    backups.write({ ...record, cpl: true, commit: true }, n === 1);
    backups.awaitStage("p0", lsn);
  }
  return backups;
}

const kept = ({ points, blocks }: ReturnType<Backups["facts"]>) =>
  points.length + Object.values(blocks).flat().length;

describe("what is kept for restores", () => {
  it("is all, as long as nobody says what is too old", () => {
    const backups = written(1000);
    assertEquals(kept(backups.facts()), 2000);
    assertEquals(backups.commitsAround(500n).last?.lsn, 500n);
    assertEquals(backups.commitsAround(500n).next?.lsn, 501n);
    assertEquals(backups.blockAt("odd", 500n), 499n);
    assertEquals(backups.blockAt("none", 500n), 0n);
  });

  it("is what can be restored: the last commit of the earliest time, and the blocks of then", () => {
    const backups = written(1000);
    backups.announce({ earliest: 990n, latest: 999n });
    assertEquals(kept(backups.facts()), 11 + 6 + 7);
    assertEquals(backups.commitsAround(990n).last?.lsn, 990n);
    const { blocks, isWhole } = backups.imageAt(990n);
    assertEquals([Object.fromEntries(blocks), isWhole], [{ even: 990n, odd: 989n }, true]);
  });

  it("is cut to its younger half where that is too much; of what is older nothing is known", () => {
    const backups = written(1000, 100);
    const { start } = backups;
    assertEquals(kept(backups.facts()) <= 102, true);
    assertEquals(start > 900n, true);
    assertEquals(backups.commitsAround(start - 1n), { last: undefined, next: undefined });
    assertEquals(backups.isCpl(start - 1n), undefined);
    assertEquals(backups.blockAt("odd", start - 3n), undefined);
    const { blocks, isWhole } = backups.imageAt(start - 3n);
    assertEquals([[...blocks], isWhole], [[], false]);
    assertEquals(backups.commitsAround(1000n).last?.lsn, 1000n);
  });

  it("does not lose a later time that stands before an earlier one", () => {
    const backups = written(10);
    const late = { kind: "write", lsn: 11n, prev: 10n, pg: "p0", cpl: true, commit: true } as const;
    backups.write({ ...late, time: 50n }, false);
    backups.write({ ...late, lsn: 12n, time: 40n }, false);
    assertEquals(backups.commitsAround(45n), {
      last: { lsn: 10n, cpl: true, time: 10n },
      next: { lsn: 11n, cpl: true, time: 50n },
    });
    assertEquals(backups.commitsAround(50n).last?.lsn, 12n);
  });

  it("does not count the time of a commit that is too old for those behind it", () => {
    const backups = written(1);
    const next = { kind: "write", lsn: 2n, prev: 1n, pg: "p0", cpl: true, commit: true } as const;
    backups.write({ ...next, time: 50n }, false);
    backups.write({ ...next, lsn: 3n, time: 40n }, false);
    backups.announce({ earliest: 50n });
    assertEquals(backups.commitsAround(45n).last?.lsn, 3n);
  });

  it("loses what a recovery annuls, be it older than the earliest time", () => {
    const backups = written(20);
    backups.announce({ earliest: 10n });
    backups.annul(12n);
    assertEquals(backups.facts().blocks, { odd: [9n, 11n], even: [8n, 10n, 12n] });
    backups.annul(9n);
    backups.annul(8n);
    assertEquals(backups.facts().blocks, { odd: [], even: [8n] });
  });

  it("tells of each group what is not staged", () => {
    const backups = written(4);
    backups.awaitStage("p1", 5n);
    assertEquals(backups.firstUnstaged, { pg: "p0", lsn: 1n });
    backups.stage("p0", 3n);
    assertEquals(backups.firstUnstaged, { pg: "p0", lsn: 4n });
    backups.stage("p0", 4n);
    assertEquals(backups.firstUnstaged, { pg: "p1", lsn: 5n });
    backups.stage("p1", 9n);
    assertEquals(backups.firstUnstaged, undefined);
  });

  it("is the same from its facts", () => {
    const backups = written(20);
    backups.stage("p0", 7n);
    backups.takeSnapshot("s1", 6n);
    backups.announce({ earliest: 10n, latest: 15n });
    backups.annul(18n);
    const again = new Backups(backups.facts());
    assertEquals(again.facts(), backups.facts());
    assertEquals(again.commitsAround(12n), backups.commitsAround(12n));
    assertEquals(again.commitsAround(30n).last?.lsn, 18n);
  });
});
