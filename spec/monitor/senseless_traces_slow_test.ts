import { assertGreater, fail } from "@std/assert";
import { it } from "@std/testing/bdd";
import { locate, TraceError } from "../../traces/mod.ts";
import { invariants } from "../invariants/catalogue.ts";
import { Monitor } from "./mod.ts";
import { RandomChoices } from "../testing/simulators/run.ts";

/** Line templates. `N` is a number, `S` a segment and `G` a group; brackets mark optional parts. */
const LINES = [
  "write lsn=N pg=G prev=N[ vprev=N][ page=Gx][ txn=tN][ undoes=N][ cpl][ commit] vepoch=N[ value=N]",
  "write lsn=N pg=G prev=N cpl vepoch=N",
  "recovery vepoch=N responders=S vcl=N vdl=N from=N to=N",
  "backtrack[ target=N] actual=N",
  "truncate seg=S vepoch=N from=N to=N",
  "receive seg=S lsn=N",
  "store seg=S lsn=N[ vepoch=N]",
  "scl seg=S lsn=N",
  "ack seg=S lsn=N scl=N[ vepoch=N]",
  "vdl lsn=N",
  "commit-acked txn=tN[ scn=N]",
  "read page=Gx[ at=N][ seg=S][ instance=S][ lsn=N][ value=N][ txn=tN]",
  "apply instance=S lsn=N",
  "open instance=S role=writer[ vepoch=N]",
  "disk-loss node=S",
  "group pg=G members=a,b[,c] write=2/all read=2/all",
  "clone of=v as=vN at=N",
  "page page=Gx physical=fN[ lsn=N]",
  "free physical=fN",
  "collect seg=S upto=N",
  "snapshot name=sN at=N",
  "restore of=v as=vN at=N[ snapshot=sN]",
];

/** A random trace with few kinds of lines and few values, so that the lines interact. */
function senselessTrace(random: RandomChoices): string {
  const forms = LINES.filter((_, nth) => random.chance(nth < 3 ? 0.8 : 0.3));
  const values = { N: [..."0123456"], S: [..."abc"], G: random.pick([["p"], ["p", "q"]]) };
  const hasTerms = random.chance(0.5);
  const lines = Array.from(
    { length: forms.length > 0 ? 30 : 0 },
    () =>
      `${random.pick(forms)}[ by=S]${hasTerms ? " term=N" : ""} t=N`
        .replace(/\[(.*?)\]/g, (_, field) => random.chance(0.5) ? field : "")
        .replace(/[NSG]/g, (letter) => random.pick(values[letter as keyof typeof values])),
  );
  return [
    `trace version=2 clock=${random.pick(["order", "wall error=2"])} ${
      hasTerms ? "terms" : "profile=aurora"
    }`,
    `declares kinds=${["end", ...new Set(forms.map((form) => /^[a-z-]+/.exec(form)![0]))]}`,
    ...lines.filter((line) => !line.startsWith("write lsn=0")),
    "end\n",
  ].join("\n");
}

it("the monitor never crashes on a trace of random lines: it checks the trace or rejects it", () => {
  let checked = 0;
  for (let seed = 1; seed <= 600; seed++) {
    const random = new RandomChoices(seed);
    const monitor = new Monitor(invariants, { retain: random.pick([2, 1000]) });
    const trace = senselessTrace(random);
    try {
      for (const line of locate(trace)) monitor.take(line);
      checked += Math.sign(monitor.finish().length);
    } catch (error) {
      if (!(error instanceof TraceError)) fail(`${(error as Error).stack}\n${trace}`);
    }
  }
  assertGreater(checked, 100);
});
