import { FIRST_GROUP as P1, SECOND_GROUP as P2 } from "../../testing/example_lines.ts";
import { type Expected, testVerdict } from "../../testing/case_table.ts";
import { traceOf } from "../../testing/verdicts.ts";

type Row = [situation: string, code: string, Expected, kinds: string, ...lines: string[]];

const FIRST = "write lsn=1 pg=p1 prev=0 page=7 cpl";
const SECOND = "write lsn=2 pg=p2 prev=0 page=8 cpl";
const GROWS = "write,geometry-epoch,out-of-space";
const epoch = (gepoch: number, who = "") => `geometry-epoch gepoch=${gepoch} ${who}`;
const limit = (groups: number) => `size-limit groups=${groups}`;

// deno-fmt-ignore
const table: Row[] = [
  ["a protection group is written to after it is added", "N1", "holds",
    GROWS, epoch(1), P1, FIRST, epoch(2), P2, SECOND],
  ["a protection group is written to before it is added", "N1", "violated",
    GROWS, epoch(1), P1, FIRST, SECOND, epoch(2), P2],
  ["a store without geometry epochs declares a protection group after writing to it",
    "N1", "not-applicable", "write", P1, FIRST, SECOND, P2],
  ["the trace declares no protection group at all", "N1", "not-applicable", GROWS, epoch(1), FIRST],
  ["a volume layout version is repeated", "N2", "violated", GROWS, epoch(1), epoch(1)],
  ["an instance learns a volume layout version that does not exist yet", "N2", "violated",
    GROWS, epoch(1), epoch(2, "instance=w")],
  ["a protection group is added to a volume at its size limit",
    "N4", "violated", GROWS, limit(1), P1, P2],
  ["a store other than Aurora skips a volume layout version",
    "N2", "holds", GROWS, epoch(1), epoch(3)],
  ["Aurora skips a volume layout version", "N2", "violated",
    `${GROWS}; profile=aurora`, epoch(1), epoch(3)],
  ["the trace starts with several protection groups in one epoch", "N2", "not-applicable",
    GROWS, "initial lsn=9", epoch(1), P1, P2],
  ["an existing protection group is declared again",
    "N2", "not-applicable", GROWS, epoch(1), P1, FIRST, P1],
  ["an instance learns an old volume layout version", "N2", "holds",
    GROWS, epoch(7), epoch(3, "instance=w1")],
  ["a page may have been in another protection group before the trace began", "N3", "unknown",
    GROWS, epoch(1), P1, "write lsn=5 pg=p1 prev=4 page=7"],
  ["a protection group is added after the size limit is raised", "N4", "holds",
    GROWS, limit(1), P1, FIRST, limit(2), epoch(2), P2],
  ["a volume at its size limit declares an existing protection group again", "N4", "holds",
    GROWS, limit(1), P1, FIRST, P1],
  ["a volume runs out of space without a declared limit", "N4", "not-applicable",
    GROWS, P1, "out-of-space"],
];

for (const [situation, code, verdict, kinds, ...lines] of table) {
  testVerdict(code, verdict, situation, traceOf(kinds, ...lines));
}
