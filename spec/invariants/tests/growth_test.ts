import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { FIRST_GROUP as P1, SECOND_GROUP as P2 } from "../../testing/example_lines.ts";
import { traceOf, verdictOn } from "../../testing/verdicts.ts";

const FIRST = "write lsn=1 pg=p1 prev=0 page=7 cpl";
const SECOND = "write lsn=2 pg=p2 prev=0 page=8 cpl";
const GROWS = "write,geometry-epoch,out-of-space";
const epoch = (gepoch: number, who = "") => `geometry-epoch gepoch=${gepoch} ${who}`;
const limit = (groups: number) => `size-limit groups=${groups}`;

describe("a growing volume", () => {
  const table: [name: string, code: string, verdict: string, kinds: string, ...lines: string[]][] =
    [
      [
        "uses a group once it is added",
        "N1",
        "holds",
        GROWS,
        epoch(1),
        P1,
        FIRST,
        epoch(2),
        P2,
        SECOND,
      ],
      [
        "uses no group before it is added",
        "N1",
        "violated",
        GROWS,
        epoch(1),
        P1,
        FIRST,
        SECOND,
        epoch(2),
        P2,
      ],
      [
        "may describe a group late if it has no geometry",
        "N1",
        "not-applicable",
        "write",
        P1,
        FIRST,
        SECOND,
        P2,
      ],
      ["may describe no group at all", "N1", "not-applicable", GROWS, epoch(1), FIRST],
      ["repeats no epoch", "N2", "violated", GROWS, epoch(1), epoch(1)],
      [
        "lets no instance learn an epoch early",
        "N2",
        "violated",
        GROWS,
        epoch(1),
        epoch(2, "instance=w"),
      ],
      ["gains no group when it is full", "N4", "violated", GROWS, limit(1), P1, P2],
      ["may skip an epoch", "N2", "holds", GROWS, epoch(1), epoch(3)],
      [
        "skips no epoch in Aurora",
        "N2",
        "violated",
        `${GROWS}; profile=aurora`,
        epoch(1),
        epoch(3),
      ],
      [
        "starts with several groups in one epoch",
        "N2",
        "not-applicable",
        GROWS,
        "initial lsn=9",
        epoch(1),
        P1,
        P2,
      ],
      ["may restate a group", "N2", "not-applicable", GROWS, epoch(1), P1, FIRST, P1],
      [
        "lets an instance learn an old epoch",
        "N2",
        "holds",
        GROWS,
        epoch(7),
        epoch(3, "instance=w1"),
      ],
      [
        "may have moved a page before the trace",
        "N3",
        "unknown",
        GROWS,
        epoch(1),
        P1,
        "write lsn=5 pg=p1 prev=4 page=7",
      ],
      [
        "may have its limit raised",
        "N4",
        "holds",
        GROWS,
        limit(1),
        P1,
        FIRST,
        limit(2),
        epoch(2),
        P2,
      ],
      ["may restate a group when it is full", "N4", "holds", GROWS, limit(1), P1, FIRST, P1],
      [
        "may run out of space without a stated limit",
        "N4",
        "not-applicable",
        GROWS,
        P1,
        "out-of-space",
      ],
    ];
  for (const [name, code, verdict, kinds, ...lines] of table) {
    it(name, () => assertEquals(verdictOn(code, traceOf(kinds, ...lines)), verdict));
  }
});
