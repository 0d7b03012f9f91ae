/**
 * Measures how much processor time the swarm needs to catch each mutant of
 * `docs/reference/driven_mutants.md` that a swarm can run, beside the revision that is checked out in FOLDER. Both take
 * the seeds from FIRST_SEED on, in one thread, for at most 30 seconds.
 *
 *     deno run -A bench/swarm_bench.ts FOLDER [FIRST_SEED]
 *
 * @module
 */
import { resolve } from "node:path";
import { isHosted } from "../spec/hosting.ts";
import { mutantNamed } from "../spec/mutants/catalogue.ts";
import { HERE } from "./revisions.ts";

/** A miss counts as this time. Unit: seconds of processor time. */
const LIMIT = 30;

/** A mutant is hard if the other revision needs longer. Unit: seconds of processor time. */
const HARD = 5;

interface Hunt {
  readonly seconds: number;
  readonly isCaught: boolean;
}

/** The program that hunts one mutant in the revision of its working directory. */
const HUNT = `
  import process from "node:process";
  import { runSeed } from "./spec/simulation/swarm.ts";
  import { mutantNamed } from "./spec/mutants/catalogue.ts";
  const options = { mutant: mutantNamed(Deno.args[0]) };
  const start = process.cpuUsage();
  const used = () => Object.values(process.cpuUsage(start)).reduce((a, b) => a + b) / 1e6;
  let isCaught = false;
  for (let seed = Number(Deno.args[1]); !isCaught && used() < ${LIMIT}; seed++) {
    isCaught = runSeed(seed, options)?.failure !== undefined && used() < ${LIMIT};
  }
  console.log(JSON.stringify({ isCaught, seconds: Math.min(used(), ${LIMIT}) }));`;

async function hunt(folder: string, mutant: string, firstSeed: string): Promise<Hunt> {
  const args = ["eval", "--quiet", HUNT, "--", mutant, firstSeed];
  const output = await new Deno.Command(Deno.execPath(), { args, cwd: folder }).output();
  const [out, errors] = [output.stdout, output.stderr].map((it) => new TextDecoder().decode(it));
  if (!output.success) throw new Error(`${mutant} cannot run in ${folder}:\n${errors}`);
  return JSON.parse(out!);
}

const format = ({ seconds, isCaught }: Hunt) =>
  (isCaught ? `${seconds.toFixed(1)} s` : "missed").padStart(8);
const caught = (hunts: readonly Hunt[]) => hunts.filter(({ isCaught }) => isCaught).length;
const total = (hunts: readonly Hunt[]) => hunts.reduce((sum, { seconds }) => sum + seconds, 0);

const [folder, firstSeed = "1"] = Deno.args;
if (folder === undefined) throw new Error("Name the folder of the revision to compare with.");
const page = await Deno.readTextFile(resolve(folder, "docs/reference/driven_mutants.md"));
const mutants = [...page.matchAll(/^\| ([a-z][a-z0-9-]+) \|/gm)].map(([, name]) => name!)
  .filter((name) => isHosted(mutantNamed(name)));

const here: Hunt[] = [];
const there: Hunt[] = [];
console.log(`${"mutant".padEnd(40)}    here   other`);
for (const mutant of mutants) {
  here.push(await hunt(HERE, mutant, firstSeed));
  there.push(await hunt(folder, mutant, firstSeed));
  console.log(mutant.padEnd(40) + format(here.at(-1)!) + format(there.at(-1)!));
}

const ofHard = (hunts: readonly Hunt[]) => hunts.filter((_, nth) => there[nth]!.seconds > HARD);
const [hardHere, hardThere] = [total(ofHard(here)), total(ofHard(there))];
console.log(
  `Of ${mutants.length} mutants, ${caught(here)} are caught; other revision ${caught(there)}.\n` +
    `Its ${ofHard(there).length} hard ones take ${hardHere.toFixed(0)} s; other revision ` +
    `${hardThere.toFixed(0)} s; ${(hardHere / hardThere).toFixed(2)} x its time.\n` +
    `All take ${total(here).toFixed(0)} s; other revision ${total(there).toFixed(0)} s.`,
);
