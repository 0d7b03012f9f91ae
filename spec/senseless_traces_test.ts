import { assertEquals, fail } from "@std/assert";
import { it } from "@std/testing/bdd";
import { invariants } from "./invariants.ts";
import { Dice } from "./testing/simulators/run.ts";
import { checkText } from "./testing/verdicts.ts";
import { View } from "./view.ts";

/** `N` stands for a number, `S` for a segment, `G` for a group; what is in brackets may be absent. */
const LINES = [
  "write lsn=N pg=G prev=N[ vprev=N][ page=Gx][ txn=tN][ undoes=N][ cpl][ commit][ vepoch=N]",
  "write lsn=N pg=G prev=N cpl[ vepoch=N]",
  "recovery vepoch=N responders=S vcl=N vdl=N from=N to=N",
  "backtrack[ target=N] actual=N",
  "truncate seg=S vepoch=N from=N to=N",
  "receive seg=S lsn=N",
  "store seg=S lsn=N[ vepoch=N]",
  "scl seg=S lsn=N",
  "ack seg=S lsn=N scl=N[ vepoch=N]",
  "vdl lsn=N",
  "commit-acked txn=tN[ scn=N]",
  "read page=Gx at=N[ seg=S][ instance=S][ lsn=N]",
  "apply instance=S lsn=N",
  "open instance=S role=writer[ vepoch=N]",
  "disk-loss node=S",
  "group pg=G members=a,b[,c] write=2/all read=2/all",
  "snapshot name=sN at=N",
  "restore of=v as=vN at=N[ snapshot=sN]",
];

/** Few kinds of lines and few values, so that the lines meet each other. */
function senselessTrace(dice: Dice): string {
  const forms = LINES.filter((_, nth) => dice.chance(nth < 3 ? 0.8 : 0.3));
  const values = { N: [..."0123456"], S: [..."abc"], G: dice.pick([["p"], ["p", "q"]]) };
  const lines = Array.from({ length: forms.length > 0 ? 30 : 0 }, () =>
    `${dice.pick(forms)}[ by=S]`
      .replace(/\[(.*?)\]/g, (_, field) => dice.chance(0.5) ? field : "")
      .replace(/[NSG]/g, (letter) => dice.pick(values[letter as keyof typeof values])));
  return [
    `trace version=1 clock=order${dice.pick(["", " terms"])}`,
    `declares kinds=${["end", ...new Set(forms.map((form) => /^[a-z-]+/.exec(form)![0]))]}`,
    ...lines,
    "end\n",
  ].join("\n");
}

it("the judge gives its verdicts on senseless traces: it ends, and does not throw", () => {
  for (let seed = 1; seed <= 500; seed++) {
    const dice = new Dice(seed);
    const trace = senselessTrace(dice);
    const view = new View(undefined, dice.pick([{}, { recent: 0, run: 2 }]));
    try {
      assertEquals(checkText(trace, invariants, view).finish().length, invariants.length);
    } catch (error) {
      fail(`${(error as Error).stack}\n${trace}`);
    }
  }
});
