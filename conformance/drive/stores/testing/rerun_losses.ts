/**
 * Runs the command of each row of `docs/reference/losses.md` with new seeds, until one finds the loss. Words
 * select the rows whose headings have one of them. Exits with 1 unless every loss is found. Needs root,
 * and the programs that the page lists.
 *
 *     deno run -A conformance/drive/stores/testing/rerun_losses.ts [WORD...]
 *
 * @module
 */
import type { DriveReport } from "../../suite/report/report.ts";
import { temporaryFolder } from "../../../cli/file_system.ts";
import {
  argumentsOf,
  headingOf,
  type Loss,
  LOSSES,
  PUBLIC_BUGS,
  type PublicBug,
} from "../losses.ts";

/** The most seeds for one loss. The rarest is seen in about one run of seven. */
const SEEDS = 20;

/** Runs a loss's command. Returns the rules that it has violated, or else what went wrong. */
async function drive(loss: Loss | PublicBug, seed: number): Promise<readonly string[] | string> {
  await using out = await temporaryFolder();
  const options = ["--seed", `${seed}`, "--shrink", "0", "--out", out.path, "--json"];
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["task", "-q", "drive", ...argumentsOf(loss), ...options],
    cwd: new URL("../../../../", import.meta.url),
  }).output();
  const [json, errors] = [stdout, stderr].map((bytes) => new TextDecoder().decode(bytes).trim());
  if (!json) return errors!;
  const { error, scenarios }: DriveReport = JSON.parse(json);
  return error ?? scenarios.flatMap(({ failure }) => failure?.rules ?? []);
}

/** Looks for a loss, and says how that has ended. */
async function search(loss: Loss | PublicBug): Promise<{ isFound: boolean; detail: string }> {
  const first = 1 + Math.floor(Math.random() * 1e6);
  const others = new Set<string>();
  for (let nth = 1; nth <= SEEDS; nth++) {
    const rules = await drive(loss, first + nth);
    if (typeof rules === "string") return { isFound: false, detail: rules };
    const rule = rules.find((one) => loss.rules.includes(one));
    if (rule) return { isFound: true, detail: `${rule}, in run ${nth}, with seed ${first + nth}` };
    for (const other of rules) others.add(other);
  }
  return { isFound: false, detail: `in ${SEEDS} runs; violated: ${[...others].join() || "none"}` };
}

const chosen = [...LOSSES, ...PUBLIC_BUGS].filter((loss) =>
  Deno.args.length === 0 || Deno.args.some((word) => headingOf(loss).includes(word))
);
let found = 0;
for (const loss of chosen) {
  const began = performance.now();
  const { isFound, detail } = await search(loss);
  const seconds = Math.round((performance.now() - began) / 1000);
  console.log(
    `${isFound ? "found    " : "NOT FOUND"} ${headingOf(loss)} (${seconds} s): ${detail}`,
  );
  if (isFound) found++;
}
console.log(`${found} of ${chosen.length} losses are found.`);
Deno.exit(found > 0 && found === chosen.length ? 0 : 1);
