import { assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import { checkTrace } from "./check_trace.ts";
import { conforms } from "./conforms.ts";

const FILE = new URL("../../traces/conforming/first_commit.trace", import.meta.url);

Deno.test({
  name:
    "the `conforms` trace assertion rejects arguments of the wrong type, and leaves no file open",
  sanitizeResources: true,
  async fn() {
    for (
      const [source, options, message] of [
        [FILE, { only: "D1" }, 'expected an array of invariant names, not "D1"'],
        [FILE, { except: [1] }, "expected an array of invariant names, not [1]"],
        [FILE, null, "the options as an object"],
        [FILE, { invariants: {} }, "must be an array"],
        [FILE, { retain: -1 }, "not negative"],
        [Buffer.from("end\n"), {}, "a ReadableStream or events, not Buffer"],
        [undefined, {}, "a ReadableStream or events, not undefined"],
        [[Buffer.from("end\n")], {}, "not a list of names, lines or bytes"],
      ] as const
    ) await assertRejects(() => conforms(source as never, options as never), Error, message);
  },
});

Deno.test("`checkTrace` rejects a misspelled option", async () => {
  await assertRejects(() => checkTrace("", { onyl: [] } as never), TypeError, 'no option "onyl"');
});
