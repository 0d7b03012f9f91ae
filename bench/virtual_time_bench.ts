/**
 * Measures the processor time of `drive model` beside that of `drive cluster`, for the same scenarios.
 * Fails if either does not pass, or if `drive model` takes more than a fifth. Needs root, and an idle
 * machine: the nodes of the testbed are no children of this process, so the whole machine is measured.
 *
 *     deno run -A bench/virtual_time_bench.ts [SCENARIO...]
 *
 * @module
 */
import { TEN_SCENARIOS } from "../conformance/drive/stores/model/testing/sample.ts";
import { HERE } from "./revisions.ts";

const MOST_SHARE = 1 / 5;

const scenarios = Deno.args.length > 0 ? Deno.args : TEN_SCENARIOS;

/** The time for which the processors have been busy (Linux only). Unit: seconds. */
function busySeconds(): number {
  const [, ...ticks] = Deno.readTextFileSync("/proc/stat").split("\n")[0]!.split(/ +/);
  const [user, nice, system, , , interrupts, softInterrupts] = ticks.map(Number);
  return (user! + nice! + system! + interrupts! + softInterrupts!) / 100;
}

async function secondsOf(store: string): Promise<number> {
  const command = ["drive", store, "--only", scenarios.join(), "--json"];
  const args = ["run", "--no-check", "-A", "conformance/cli.ts", ...command];
  const before = busySeconds();
  const { stdout } = await new Deno.Command(Deno.execPath(), { args, cwd: HERE }).output();
  const seconds = busySeconds() - before;
  const results: { verdict: string }[] = JSON.parse(new TextDecoder().decode(stdout)).scenarios;
  const passed = results.filter(({ verdict }) => verdict === "passed").length;
  if (passed === scenarios.length) return seconds;
  throw new Error(`drive ${store} passes ${passed} of ${scenarios.length} scenarios`);
}

const virtual = await secondsOf("model");
const real = await secondsOf("cluster");
console.log(
  `drive model ${virtual.toFixed(0)} s of processor time, drive cluster ${real.toFixed(0)} s: ` +
    `1/${(real / virtual).toFixed(1)}`,
);
if (virtual > MOST_SHARE * real) Deno.exit(1);
