/**
 * Times `drive etcd` on the testbed, beside the revision that is checked out in FOLDER. Both run
 * that revision's named scenarios. Needs etcd and root.
 *
 *     deno run -A bench/testbed_bench.ts FOLDER
 *
 * @module
 */
import { formatUsages, HERE, measure } from "./revisions.ts";

const [other] = Deno.args;
if (other === undefined) throw new Error("Name the folder of the revision to compare with.");

const args = ["run", "-A", "conformance/cli.ts", "drive", "--list", "--only", "named", "--json"];
const { stdout } = await new Deno.Command(Deno.execPath(), { args, cwd: other }).output();
const scenarios: { name: string }[] = JSON.parse(new TextDecoder().decode(stdout));
const theirs = scenarios.map(({ name }) => name).join();
// Until version 0.3.0, the scenario in which all nodes crash had another name.
const ours = theirs.replace("power-loss", "all-nodes-crash");
const usages = await measure([
  [HERE, ["drive", "etcd", "--only", ours]],
  [other, ["drive", "etcd", "--only", theirs]],
], 1);
console.log(`drive etcd, ${scenarios.length} scenarios: ${formatUsages(usages)}`);
