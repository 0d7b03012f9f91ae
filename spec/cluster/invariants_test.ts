import { describe, it } from "@std/testing/bdd";
import { THREE_COPIES } from "../example_traces.ts";
import { assertVerdict, expectVerdict, type Verdict } from "../testing/verdicts.ts";

const KINDS = "open,promote,endpoint,crash,restart,freeze,thaw,partition,heal,az-down,az-up," +
  "volume-epoch,recovery,instance-status";

const reads = (name: string) => `open instance=${name} role=replica`;
const writes = (name: string, vepoch?: number) =>
  `open instance=${name} role=writer${vepoch === undefined ? "" : ` vepoch=${vepoch}`}`;

const is = (name: string, status: string) => `instance-status instance=${name} status=${status}`;

describe("the endpoint of the writer", () => {
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(expected, "E1", KINDS, ...lines, "end");
  const to = (name: string) => `endpoint name=cluster role=writer instances=${name}`;

  it("leads to the instance that opened the volume last, whenever it was moved", () => {
    expect("holds 1", writes("w"), to("w"));
    expect("holds 1", writes("w"), to("w"), to("r1"), "promote instance=r1");
    expect("leads to w, but w2 writes", writes("w"), to("w"), writes("w2"));
    expect("leads to w and r1, but w writes", writes("w"), to("w,r1"));
  });

  it("does not follow one that opens too late", () => {
    const late = [writes("w"), writes("w3", 3), to("w3"), writes("w2", 2)];
    expect("holds 1", ...late);
    expect("leads to w2, but w3 writes", ...late, to("w2"));
  });

  it("is not judged while nobody can be asked to write", () => {
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10";
    expect("unjudged", to("w"));
    expect("unjudged", writes("w"), to("r1"), "crash node=w");
    expect("unjudged", writes("w"), to("r1"), recovery);
    expect("but w writes", writes("w"), to("r1"), recovery, writes("w"));
    assertVerdict("unjudged", "E1", KINDS, writes("w"), to("r1"));
  });
});

describe("the endpoint of the readers", () => {
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(expected, "E1", KINDS, writes("w"), ...lines, "end");
  const to = (names: string) => `endpoint name=ro role=reader instances=${names}`;

  it("leads to the writer only where nobody else is there", () => {
    expect("holds 1", reads("r1"), to("r1"));
    expect("leads to the writer w, though r1 can read", reads("r1"), to("w"));
    expect("though r1 and r2 can read", reads("r1"), reads("r2"), to("r1,w"));
    for (const fault of ["crash node=r1", "freeze node=r1", "partition nodes=r1"]) {
      expect("unjudged", reads("r1"), fault, to("w"));
    }
    expect("unjudged", reads("r1"), is("r1", "rebooting"), to("w"));
    expect("though r1 can read", reads("r1"), is("r1", "available"), to("w"));
    const inAz = ["instance name=r1 az=B", reads("r1"), "az-down az=B"];
    expect("unjudged", ...inAz, to("w"));
    expect("though r1 can read", ...inAz, to("w"), "az-up az=B");
  });

  it("may lead anywhere where crashes are not recorded", () => {
    assertVerdict("unjudged", "E1", "open,endpoint", writes("w"), reads("r1"), to("w"), "end");
  });

  it("does not count one that restarted and has not opened the volume again", () => {
    const back = [reads("r1"), "crash node=r1", "restart node=r1", to("w")];
    expect("unjudged", ...back);
    expect("though r1 can read", ...back, reads("r1"));
  });

  it("that users made leads where they like", () => {
    const mine = "endpoint name=mine role=custom instances=w,r1";
    expect("unjudged", reads("r1"), mine);
  });
});

describe("the promoted replica", () => {
  const shape = (name: string, tier: number, size?: number) =>
    `instance name=${name} tier=${tier}${size === undefined ? "" : ` size=${size}`}`;
  const expect = expectVerdict("E2", KINDS, writes("w"));
  const three = [
    ...[shape("r1", 0, 2), shape("r2", 1, 16), shape("r3", 1, 4)],
    ...["r1", "r2", "r3"].map(reads),
  ];

  it("is of the lowest tier, and of those the largest", () => {
    expect("holds 2", ...three, "promote instance=r1");
    expect(/r2, of tier 1, .* r1, of tier 0, is pas/, ...three, "promote instance=r2");
    const down = [...three, "crash node=r1"];
    expect("holds 1", ...down, "promote instance=r2");
    expect(/r3, of tier 1 and size 4, .* size 16, is/, ...down, "promote instance=r3");
  });

  it("is any of those of equal tier and size", () => {
    const alike = [shape("r1", 1, 2), shape("r2", 1, 2), reads("r1"), reads("r2")];
    for (const name of ["r1", "r2"]) {
      expect("holds 1", ...alike, `promote instance=${name}`);
    }
    const noSize = [shape("r1", 1), shape("r2", 1, 2), reads("r1"), reads("r2")];
    expect("holds 1", ...noSize, "promote instance=r1");
  });

  it("is chosen by the current tiers", () => {
    const changed = [...three, shape("r3", 0, 16)];
    expect("r3, of tier 0 and size 16, is passed", ...changed, "promote instance=r1");
    expect("holds 2", ...changed, "crash node=w", "promote instance=r3");
    const late = [...three, "crash node=w", shape("r3", 0, 16)];
    expect("holds 1", ...late, "promote instance=r1");
  });

  it("was there when the writer went", () => {
    const lost = [
      ...["crash node=r1", "crash node=w", reads("r1")],
      ...["freeze node=r1", "crash node=w", "thaw node=r1"],
      ...["partition nodes=r1", "volume-epoch vepoch=2 instance=r2", "heal"],
      ...[is("r1", "rebooting"), "crash node=w", is("r1", "available")],
    ];
    for (let at = 0; at < lost.length; at += 3) {
      expect("holds 1", ...three, ...lost.slice(at, at + 3), "promote instance=r2");
    }
    const inAz = [...three, "instance name=r1 az=B", "az-down az=B", "crash node=w", "az-up az=B"];
    expect("holds 1", ...inAz, "promote instance=r2");
    const before = [...three, "freeze node=r1", "thaw node=r1", "crash node=w"];
    expect("r1, of tier 0, is passed over", ...before, "promote instance=r2");
    const ready = [...three, is("r1", "rebooting"), is("r1", "available"), "crash node=w"];
    expect("r1, of tier 0, is passed over", ...ready, "promote instance=r2");
    expect("holds 1", ...three, is("r1", "rebooting"), "promote instance=r2");
  });

  it("is up while another reader serves", () => {
    const two = [reads("r1"), reads("r2")];
    const promoted = "promote instance=r1";
    const why = "r1 is promoted while it is out of reach, and r2 can serve";
    for (const fault of ["crash node=r1", "freeze node=r1", "partition nodes=r1"]) {
      expect(why, ...two, fault, "crash node=w", promoted);
      expect(why, ...two, "crash node=w", fault, promoted);
      expect(why, ...two, fault, "crash node=w", `${promoted} asked`);
      expect("unjudged", ...two, fault, "crash node=r2", "crash node=w", promoted);
      expect("unjudged", ...two, fault, "az-down az=B", "instance name=r2 az=B", promoted);
    }
    expect(why, "instance name=r1 az=A", ...two, "az-down az=A", promoted);
    expect(why, ...two, is("r1", "stopped"), "crash node=w", promoted);
    const back = ["restart node=r1", reads("r1"), is("r1", "available")];
    for (const line of back) {
      expect("unjudged", ...two, "crash node=r1", "crash node=w", line, promoted);
    }
    const late = ["crash node=r1", "crash node=r2", "crash node=w", reads("r2")];
    expect(why, ...two, ...late, promoted);
  });

  it("may be late once, and first in line at the next failover", () => {
    const once = [...three, "crash node=r1", "crash node=w", reads("r1"), "promote instance=r2"];
    const twice = [...once, writes("r2"), "crash node=r2"];
    expect("r1, of tier 0, is passed over", ...twice, "promote instance=r3");
    expect("holds 2", ...twice, "promote instance=r1");
  });

  it("may be any, if it was requested or its attributes are unknown", () => {
    expect("unjudged", ...three, "promote instance=r3 asked");
    expect("unjudged", ...three, "promote instance=r9");
    expect("unjudged", shape("r1", 0), shape("r2", 1), "promote instance=r2");
  });
});

describe("a page that stays in a cache", () => {
  const write = (lsn: number) => `write lsn=${lsn} pg=p0 prev=${lsn - 1} page=p${lsn} cpl`;
  const cut = "recovery vepoch=2 responders=a1,b1 vcl=1 vdl=1 from=1 to=11";
  const kept = (lsn: number, instance = "w") =>
    `cache instance=${instance} page=p${lsn} lsn=${lsn} result=kept`;
  const expect = expectVerdict(
    "E4",
    `write,cache,${KINDS}`,
    THREE_COPIES,
    writes("w", 1),
    write(1),
    write(2),
  );

  it("holds nothing that a recovery annulled, whoever keeps it", () => {
    const again = ["volume-epoch vepoch=2 instance=w", cut];
    expect("holds 1", ...again, kept(1));
    expect(/w keeps page p2 with LSN 2, annulled .* epoch 2/, ...again, kept(2));
    const taken = ["volume-epoch vepoch=2 instance=r1", cut, "promote instance=r1"];
    expect("r1 keeps page p2", ...taken, kept(2, "r1"));
    expect("r2 keeps page p2", ...taken, kept(2, "r2"));
  });

  it("may hold anything before, or with a writer that may not know that it was replaced", () => {
    expect("unjudged", kept(2), cut);
    expect("unjudged", cut, kept(2));
    expect("w keeps page p2", cut, writes("w", 2), kept(2));
    const taken = ["volume-epoch vepoch=2 instance=r1", cut, writes("r1", 2)];
    expect("unjudged", ...taken, kept(2));
    expect("w keeps page p2", ...taken, reads("w"), kept(2));
  });

  it("may be dropped", () => {
    expect("unjudged", cut, "cache instance=w page=p2 lsn=2 result=dropped");
  });
});

const ENDPOINT_KINDS =
  "open,promote,endpoint,custom-endpoint,instance-status,crash,restart,az-down,az-up,recovery";

const opensToRead = (name: string) => `open instance=${name} role=replica`;
const OPENED = ["open instance=w role=writer", opensToRead("r1"), opensToRead("r2")];
const points = (role: string, name: string, to?: string) =>
  `endpoint name=${name} role=${role}${to === undefined ? "" : ` instances=${to}`}`;

describe("a custom endpoint", () => {
  const expect = (expected: Verdict, ...lines: readonly string[]) =>
    assertVerdict(expected, "E5", ENDPOINT_KINDS, ...OPENED, ...lines, "end");
  const made = (type: string, list = "") => `custom-endpoint name=mine type=${type}${list}`;
  const to = (names?: string) => points("custom", "mine", names);

  it("leads to those on its list that are there, and to no others", () => {
    const readers = made("reader", " members=r1,r2");
    expect("holds 1", readers, to("r1,r2"));
    expect("does not lead to r2, which it is for", readers, to("r1"));
    expect("leads to w, which is not on its list", readers, to("r1,r2,w"));
    expect("holds 1", readers, to("r1"), "crash node=r2");
    expect("leads to r2, which is out of reach", readers, to("r1,r2"), "crash node=r2");
    expect("holds 1", readers, to(), "crash node=r1", "crash node=r2");
  });

  it("need not lead to one that is busy, or out of order", () => {
    const rest = made("reader", " excluded=r1");
    for (const status of ["rebooting", "upgrading", "incompatible-network"]) {
      expect("holds 1", rest, to(), `instance-status instance=r2 status=${status}`);
      expect("holds 1", rest, to("r2"), `instance-status instance=r2 status=${status}`);
    }
    const ready = "instance-status instance=r2 status=available";
    expect("does not lead to r2, which it is for", rest, to(), ready);
  });

  it("goes on with its list when roles change", () => {
    const promoted = ["crash node=w", "promote instance=r1", opensToRead("w")];
    const readers = made("reader", " members=r1");
    expect("leads to r1, which writes", readers, to("r1"), ...promoted);
    expect("holds 1", readers, to("r1"), ...promoted, to());
    expect("leads to w, which is not on its list", readers, ...promoted, to("w"));
    const any = made("any", " members=r1");
    expect("holds 1", any, to("r1"), ...promoted);
  });

  it("that excludes some is for all others, those that come later, too", () => {
    const rest = made("reader", " excluded=r1");
    expect("holds 1", rest, to("r2"));
    expect("leads to r1, which is excluded", rest, to("r1,r2"));
    expect("does not lead to r3, which it is for", rest, to("r2"), opensToRead("r3"));
    expect("holds 1", made("any"), to("r1,r2,w"));
    expect("does not lead to w, which it is for", made("any"), to("r1,r2"));
  });

  it("follows its latest definition", () => {
    const lists = [made("reader", " excluded=r1"), made("reader", " members=r1")];
    expect("holds 1", ...lists, to("r1"));
    expect("leads to r1, which is excluded", ...lists.toReversed(), to("r1"));
  });

  it("is not judged where its definition or the writer is unknown", () => {
    expect("unjudged", to("r1"));
    assertVerdict(
      "unjudged",
      "E5",
      ENDPOINT_KINDS,
      opensToRead("r1"),
      made("reader"),
      to("r2"),
      "end",
    );
    const recovery = "recovery vepoch=2 responders=a1,b1 vcl=0 vdl=0 from=0 to=10";
    expect("unjudged", made("reader", " members=r1"), to("r2"), recovery);
    assertVerdict("unjudged", "E5", ENDPOINT_KINDS, ...OPENED, made("reader"), to("w"));
  });
});

describe("the endpoint of an instance", () => {
  const expect = expectVerdict("E6", ENDPOINT_KINDS);

  it("is one of its own kind: those of other roles may lead to several", () => {
    expect("unjudged", points("reader", "ro", "r1,r2"), points("reader", "ro", "r2"));
  });
  const to = (names?: string) => points("instance", "w.db", names);

  it("is that of one instance, and stays with it", () => {
    expect("holds 1", to("w"), "promote instance=r1", to("w"));
    expect("is that of w, and leads to r1", to("w"), "promote instance=r1", to("r1"));
    expect("is that of w, and leads to r1", to("w,r1"));
  });

  it("may lead nowhere for a while, and not to another then", () => {
    expect("holds 1", to(), to("w"), to(), to("w"));
    expect("is that of w, and leads to r1", to("w"), to(), to("r1"));
  });

  it("is no other endpoint", () => {
    expect("unjudged", points("writer", "w.db", "w"), points("writer", "w.db", "r1"));
  });
});

describe("an endpoint that leads nowhere", () => {
  it("is not where the writer is", () => {
    const expect = (expected: Verdict, ...lines: readonly string[]) =>
      assertVerdict(expected, "E1", ENDPOINT_KINDS, ...lines, "end");
    const nowhere = points("writer", "cluster");
    expect("leads nowhere, but w writes", OPENED[0]!, nowhere);
    expect("unjudged", nowhere);
  });
});
