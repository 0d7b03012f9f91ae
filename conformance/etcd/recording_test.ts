import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { parse } from "../../traces/mod.ts";
import { inTempFolder, runCli } from "../testing/commands.ts";
import { checkEtcdRecording, eventsOf, firstViolation } from "../testing/etcd_recordings.ts";

const shipped = (name: string) =>
  parse(Deno.readTextFileSync(new URL(`../../traces/etcd/${name}.trace`, import.meta.url)));

for (const [name, size] of [["three_members", 3], ["five_members", 5]] as const) {
  Deno.test(`traces/etcd/${name}.trace`, async (t) => {
    const events = shipped(name);
    await checkEtcdRecording(t, events, size);

    await t.step("an entry that an old leader drops must not have been acknowledged", async () => {
      const { to: scn, term } = eventsOf(events, "truncate").at(-1)!;
      const txn = eventsOf(events, "write").find((each) => each.lsn === scn && each.term === term)!
        .txn!;
      const unknown = eventsOf(events, "commit-unknown").find((each) => each.txn === txn)!;
      const planted = events.with(events.indexOf(unknown), {
        kind: "commit-acked",
        txn,
        scn,
        term: term!,
      });
      assert(await firstViolation(planted, "D1a"));
    });
  });
}

Deno.test("a new cluster forced on a member that lags is blamed for the keys that are gone", async () => {
  const events = shipped("forced_new_cluster");
  assertEquals(await firstViolation(events, "D1c"), eventsOf(events, "group")[1]);
  assertEquals(await firstViolation(events, "D1a"), eventsOf(events, "recovery")[1]);
  const missing = eventsOf(events, "read").filter(({ value }) => value === "");
  assertEquals(missing.length, 10);
  assertEquals(await firstViolation(events, "P1c"), missing[0]);
});

Deno.test("record:etcd says what it expects", async () => {
  const mistakes = {
    "--members=4": "--members takes 3 or 5, not 4",
    "--etcd=no-such-program": "apt-get install etcd-server",
    "--etcd=true": 'found no etcd at "true"',
    "my.trace": "did you mean --out my.trace?",
  };
  await inTempFolder(async (folder) => {
    for (const [arg, message] of Object.entries(mistakes)) {
      const { code, err } = await runCli("record:etcd", arg, "--out", `${folder}/x.trace`);
      assertStringIncludes(err, message);
      assertEquals(code, 3);
    }
  });
});
