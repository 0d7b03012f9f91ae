import { describe, it } from "@std/testing/bdd";
import { FULL_AND_TAIL, THREE_COPIES, TWO_GROUPS } from "../example_traces.ts";
import { assertVerdict, expectVerdict, type Verdict } from "../testing/verdicts.ts";

const WRITES = [
  "write lsn=1 pg=p0 prev=0 page=7 cpl",
  "write lsn=2 pg=p0 prev=1 page=8 cpl",
  "write lsn=3 pg=p0 prev=2 page=7 cpl",
];

describe("a page that is read", () => {
  const expect = expectVerdict("P1", "write,read,recovery");

  it("holds the last of its records at or below the read point", () => {
    const reads = ["read page=7 at=2 seg=a1 lsn=1", "read page=7 at=9 seg=a1 lsn=3"];
    expect("holds 2", ...WRITES, ...reads, "read page=9 at=3 seg=a1 lsn=0");
    expect("as of 3 without LSN 3", ...WRITES, "read page=7 at=3 lsn=1");
    expect("LSN 2, which is no record of it", ...WRITES, "read page=7 at=2 lsn=2");
  });

  it("is no newer than the read point where a copy answers; a cache undoes what is newer", () => {
    expect("LSN 3, above read point 2", ...WRITES, "read page=7 at=2 seg=a1 lsn=3");
    expect("unjudged", ...WRITES, "read page=7 at=2 instance=w lsn=3");
  });

  it("may hold what was written before anything was seen", () => {
    const later = ["write lsn=9 pg=p0 prev=8 page=7 cpl", "write lsn=10 pg=p0 prev=9 page=7 cpl"];
    expect("unjudged", ...later, "read page=7 at=8 seg=a1 lsn=5");
    expect("holds 1", ...later, "read page=7 at=9 seg=a1 lsn=9");
    const values = ["read page=7 at=7 seg=a1 value=x", "read page=7 at=8 seg=a1 value=y"];
    expect("unjudged", ...later, ...values);
  });

  it("has no record that does not name its page counted against it", () => {
    const writes = ["write lsn=1 pg=p0 prev=0 page=7", "write lsn=2 pg=p0 prev=1 cpl"];
    expect("unjudged", ...writes, "read page=7 at=2 lsn=2");
  });

  it("has one value for the same records, whoever answers", () => {
    const [first, same] = ["a1", "b1"].map((seg) => `read page=7 at=2 seg=${seg} value=x`);
    expect("holds 1", ...WRITES, first!, same!);
    const other = "read page=7 at=1 seg=b1 value=y";
    expect("b1 answers with another value of page 7", ...WRITES, first!, other);
    expect("unjudged", ...WRITES, first!, "read page=7 at=3 seg=b1 value=y");
    // A row may be another without a record: its transaction has committed since.
    expect("unjudged", ...WRITES, first!, "read page=7 at=2 txn=t1 value=y");
  });

  it("is as of the history that a recovery leaves", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=9";
    const after = [...WRITES, recovery, "write lsn=10 pg=p0 prev=2 page=7 cpl"];
    expect("holds 1", ...after, "read page=7 at=9 seg=a1 lsn=1 vepoch=2");
    expect("no record of it", ...after, "read page=7 at=9 seg=a1 lsn=3 vepoch=2");
    expect("unjudged", ...after, "read page=7 at=9 seg=a1 lsn=3 vepoch=1");
  });
});

describe("a page that is dropped", () => {
  const expect = expectVerdict("P2", "write,vdl,cache,recovery,backtrack,open");
  const drop = "cache instance=w page=7 lsn=3 result=dropped";

  it("is durable, or holds what is annulled", () => {
    expect("w drops page 7 with LSN 3, which is above", ...WRITES, "vdl lsn=2", drop);
    expect("holds 1", ...WRITES, "vdl lsn=3", drop);
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=2 vdl=2 from=2 to=9";
    expect("unjudged", ...WRITES, recovery, drop);
    const backtrack = ["vdl lsn=3", "backtrack target=2 actual=2"];
    expect("unjudged", ...WRITES, ...backtrack, drop);
    const next = ["write lsn=4 pg=p0 prev=2 page=7 cpl", drop.replace("lsn=3", "lsn=4")];
    expect("w drops page 7 with LSN 4, which is above", ...WRITES, ...backtrack, ...next);
    expect("unjudged", ...WRITES, drop.replace("dropped", "kept"));
  });

  it("is not judged where VDL is not known, or of a former writer", () => {
    expect("unjudged", "write lsn=9 pg=p0 prev=8 page=7 cpl", drop);
    const opened = [
      "open instance=w role=writer vepoch=1",
      "open instance=w2 role=writer vepoch=2",
    ];
    expect("unjudged", ...WRITES, ...opened, drop);
    expect("w drops page", ...WRITES, ...opened, "open instance=w role=replica", drop);
  });
});

describe("a copy that answers", () => {
  const kinds = "write,store,scl,collect,read";
  const expect = expectVerdict("P3", kinds);
  const read = (at: number) => `read page=7 at=${at} seg=a1`;

  it("holds every record of its group up to the read point, of whatever page", () => {
    const some = [THREE_COPIES, ...WRITES, "store seg=a1 lsn=1", "store seg=a1 lsn=3"];
    expect("holds 1", ...some, read(1));
    expect("a1 answers with page 7 as of 3, but does not hold LSN 2", ...some, read(3));
    expect("holds 2", ...some, "scl seg=a1 lsn=3", read(3), read(99));
  });

  it("need not reach a read point that lies in another group", () => {
    const writes = ["write lsn=1 pg=p1 prev=0 page=7", "write lsn=2 pg=p2 prev=0 page=8 cpl"];
    const lines = [TWO_GROUPS, ...writes, "store seg=a1 lsn=1", read(2)];
    expect("holds 1", ...lines);
  });

  it("has collected nothing above the read point", () => {
    const all = [THREE_COPIES, ...WRITES, "scl seg=a1 lsn=3", "collect seg=a1 upto=2"];
    expect("holds 1", ...all, read(2));
    expect("as of 1, and has collected its log up to 2", ...all, read(1));
  });

  it("is a full segment", () => {
    const tail = (expected: Verdict, seg: string) =>
      assertVerdict(expected, "G3", "store,read", FULL_AND_TAIL, `read page=7 at=1 seg=${seg}`);
    tail("holds 1", "a1");
    tail("unjudged", "zz");
    tail("b2, a tail segment, answers with page 7", "b2");
    assertVerdict("unjudged", "G3", "store,read", THREE_COPIES, "read page=7 at=1 seg=a1");
  });

  it("is a full segment, for no other makes blocks", () => {
    const applies = (expected: Verdict, seg: string) =>
      assertVerdict(
        expected,
        "G3",
        "store,coalesce,read",
        FULL_AND_TAIL,
        `coalesce seg=${seg} lsn=1`,
      );
    applies("unjudged", "a1");
    applies("b2, a tail segment, applies LSN 1 to a block", "b2");
  });
});

describe("a record that VDL passes", () => {
  const expect = expectVerdict("G3", "write,ack,vdl", FULL_AND_TAIL);
  const acks = (...copies: readonly string[]) => copies.map((seg) => `ack seg=${seg} lsn=1 scl=1`);

  it("is on a full segment, each looked at once", () => {
    const one = ["write lsn=1 pg=p0 prev=0 cpl", ...acks("a2", "b2", "c2")];
    expect("passes LSN 1, which no full segment of p0 has held", ...one, "vdl lsn=1");
    expect("holds 1", ...one, ...acks("a1"), "vdl lsn=1", "vdl lsn=1");
  });

  it("is on one anyway where there is no tail segment", () => {
    const lines = [THREE_COPIES, "write lsn=1 pg=p0 prev=0 cpl", "vdl lsn=1"];
    assertVerdict("unjudged", "G3", "write,ack,vdl", ...lines);
  });
});

describe("a read view", () => {
  const expect = expectVerdict("P4", "write,vdl,read-view,read");
  const open = "read-view instance=w view=v at=1";
  const read = (at: number, rest = "instance=w view=v") => `read page=7 at=${at} ${rest}`;

  it("reads at its point until it is closed, by whatever name it comes again", () => {
    const later = ["write lsn=1 pg=p0 prev=0 page=8 cpl", "write lsn=2 pg=p0 prev=1 page=7 cpl"];
    expect("holds 1", open, read(1));
    expect("w reads page 7 as of 2 through v, a read view as of 1", open, ...later, read(2));
    expect("unjudged", open, `${open} closed`, read(2));
    const again = ["read-view instance=w view=v at=2", read(2)];
    expect("holds 1", open, `${open} closed`, ...again);
  });

  it("may ask as of another point for a page that did not change between them", () => {
    const write = (lsn: number, prev: number, page: number) =>
      `write lsn=${lsn} pg=p0 prev=${prev} page=${page} cpl`;
    const at30 = "read-view instance=w view=v at=30";
    const log = [write(20, 0, 7), write(30, 20, 8), at30, write(40, 30, 9), write(50, 40, 7)];
    for (const at of [20, 29, 30, 40, 49]) expect("holds 1", ...log, read(at));
    for (const at of [19, 50]) expect(`w reads page 7 as of ${at}`, ...log, read(at));
    expect("w reads page 8 as of 20", ...log, read(20).replace("page=7", "page=8"));
    const middle = log.with(0, write(20, 10, 7));
    expect("holds 1", ...middle, read(20));
    expect("unjudged", ...middle, read(20).replace("page=7", "page=6"));
    expect("unjudged", at30, read(20));
  });

  it("belongs to its instance, and goes with it", () => {
    expect("unjudged", open, read(2, "instance=r1 view=v"));
    const crashed = ["read-view instance=w view=v at=1", "crash node=w", read(2)];
    assertVerdict("unjudged", "P4", "read-view,read,crash", ...crashed);
  });

  it("is no matter of a read that names none", () => {
    expect("unjudged", open, read(2, "instance=w"));
  });
});

describe("the point as of which a copy is asked", () => {
  const expect = expectVerdict("P4", "write,vdl,read");
  const mtr = ["write lsn=1 pg=p0 prev=0 page=7", "write lsn=2 pg=p0 prev=1 page=8 cpl"];

  it("is a VDL that was reached, or what lies between two of them, and inside no MTR", () => {
    expect("holds 1", ...mtr, "vdl lsn=2", "read page=7 at=2 seg=a1");
    expect("as of 2, above VDL 0", ...mtr, "read page=7 at=2 seg=a1");
    expect("as of 1, which is no CPL", ...mtr, "vdl lsn=2", "read page=7 at=1 seg=a1");
    expect("unjudged", ...mtr, "vdl lsn=2", "read page=7 at=1 instance=w");
  });

  it("is inside no MTR where no record is said to end one", () => {
    const plain = ["write lsn=1 pg=p0 prev=0 page=7", "vdl lsn=1"];
    expect("holds 1", ...plain, "read page=7 at=1 seg=a1");
  });

  it("is not judged where VDL is not known", () => {
    const later = "write lsn=9 pg=p0 prev=8 page=7 cpl";
    expect("unjudged", later, "read page=7 at=9 seg=a1");
  });
});

describe("a damaged block", () => {
  const kinds = "damage,scrub,read,disk-loss";
  const expect = expectVerdict("S1", kinds);
  const scrub = (seg: string, result: string) => `scrub seg=${seg} page=7 result=${result}`;

  it("is found, whoever damaged it", () => {
    expect("holds 1", "damage seg=a1 page=7", scrub("a1", "bad"));
    expect("page 7 in order, which is damaged", "damage seg=a1 page=7", scrub("a1", "ok"));
    expect("unjudged", "damage seg=a1 page=7", scrub("b1", "ok"));
    expect("a1 finds page 7 in order", scrub("a1", "bad"), scrub("a1", "ok"));
  });

  it("answers no read until it is repaired, or its disk is replaced", () => {
    const read = "read page=7 at=1 seg=a1";
    expect("a1 answers with page 7, which is damaged", "damage seg=a1 page=7", read);
    const repaired = scrub("a1", "repaired");
    expect("unjudged", scrub("a1", "bad"), repaired, read);
    expect("unjudged", "damage seg=a1 page=7", "disk-loss node=a1", read);
  });

  it("is repaired from a good block of a full peer", () => {
    const from = (peer: string) => `scrub seg=a1 page=7 result=repaired from=${peer}`;
    expect("holds 1", FULL_AND_TAIL, from("b1"));
    expect("from a2, which is no full peer", FULL_AND_TAIL, from("a2"));
    expect("from a1, which is no full peer", FULL_AND_TAIL, from("a1"));
    expect("from b1, where it is damaged", "damage seg=b1 page=7", from("b1"));
    expect("from b2, which is no full peer", TWO_GROUPS, from("b2"));
  });
});

describe("a read point that is given up", () => {
  const expect = expectVerdict("P6", "pgmrpl,read-view,read,open,crash", TWO_GROUPS);
  const gives = (lsn: number, instance?: string) =>
    `pgmrpl pg=p1 lsn=${lsn}${instance === undefined ? "" : ` instance=${instance}`}`;
  const view = (instance: string, at: number, rest = "") =>
    `read-view instance=${instance} view=v at=${at}${rest}`;
  const read = (at: number, seg: string, rest = "") => `read page=7 at=${at} seg=${seg}${rest}`;

  it("is read by its instance no more, from no segment of the group", () => {
    const given = [gives(7, "w"), gives(5, "r1")];
    expect("holds 1", ...given, read(7, "a1", " instance=w"));
    expect("holds 1", ...given, read(5, "a1", " instance=r1"));
    for (const seg of ["a1", "b1", "c1"]) {
      expect("below the PGMRPL 7 of its reader", ...given, read(6, seg, " instance=w"));
    }
    expect("below the PGMRPL 7 of its reader", ...given, read(6, "a1", " by=w"));
    expect("unjudged", ...given, read(4, "a2", " instance=w"));
  });

  it("is read by nobody once all have given it up", () => {
    const given = [gives(7, "w"), gives(5, "r1")];
    expect("holds 1", ...given, read(5, "a1"));
    expect("below the PGMRPL 5 of its reader", ...given, read(4, "a1"));
    expect("below the PGMRPL 7 of its reader", gives(7), read(6, "a1", " instance=r1"));
    const opened = [gives(7, "w"), "open instance=r1 role=replica"];
    expect("below the PGMRPL 7 of its reader", ...opened, read(6, "a1", " instance=r1"));
  });

  it("is not given up while a read view is open there", () => {
    const why = /PGMRPL 7 is announced for group p1 while .+ has read view v open at 5/;
    expect(why, view("w", 5), gives(7, "w"));
    expect(why, view("r1", 5), gives(7, "r1"));
    expect(why, view("r1", 5), gives(7));
    expect(why, view("w", 9), view("r1", 5), gives(7));
    expect("holds 1", view("w", 7), gives(7, "w"));
    const second = (at: number, rest = "") => view("w", at, rest).replace("view=v", "view=u");
    const two = [view("w", 5), second(3), gives(3, "w")];
    expect("view u open at 3", ...two, gives(5, "w"));
    expect("holds 2", ...two, second(3, " closed"), gives(5, "w"));
    expect("view v open at 5", ...two, second(3, " closed"), second(9), gives(7, "w"));
    expect("view u open at 4", view("w", 5), gives(3, "w"), second(4), gives(5, "w"));
    expect("unjudged", view("w", 5), gives(7, "r1"));
    expect("unjudged", view("w", 5), view("w", 5, " closed"), gives(7, "w"));
    expect("unjudged", view("w", 5), "crash node=w", gives(7));
    expect("holds 1", view("r1", 5), gives(5, "r1"), gives(7));
  });
});
