import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Interrupted, RecordingError } from "../recording/processes.ts";
import { emptyTempFolder, inTempFolder, leftovers } from "../testing/commands.ts";
import { checkEtcdRecording } from "../testing/etcd_recordings.ts";
import { record } from "./recording.ts";

/** Needs etcd: `deno task test:etcd`. The how-to records three members, and a forced new cluster. */

Deno.test("a live etcd of five members keeps what it has acknowledged", async (t) => {
  await using temp = await emptyTempFolder();
  await checkEtcdRecording(t, await record({ members: 5, writes: 10 }), 5);
  assertEquals(await leftovers(temp), []);
});

Deno.test("an interrupted recording of etcd leaves no process and no file", async () => {
  await using temp = await emptyTempFolder();
  const stop = new AbortController();
  const options = { writes: 5, signal: stop.signal, ended: () => stop.abort() };
  await assertRejects(() => record(options), Interrupted);
  assertEquals(await leftovers(temp), []);
});

Deno.test("an etcd that cannot start is reported by its cause, without its stack trace", () =>
  inTempFolder(async (folder) => {
    const program = `${folder}/etcd`;
    const json = '{"level":"fatal","msg":"no WAL","error":"file too large","stacktrace":"main.go"}';
    const scripts = [
      `ulimit -f 1000; trap '' XFSZ; exec etcd "$@"`,
      `etcd --version; echo '${json}' >&2`,
    ];
    for (const script of scripts) {
      await Deno.writeTextFile(program, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      const { message } = await assertRejects(() => record({ etcd: program }), RecordingError);
      assertMatch(message, /^m\d ended with \d: .{1,40}: file too large$/);
    }
  }));
