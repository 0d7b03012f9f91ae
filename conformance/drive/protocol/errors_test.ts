import { assertEquals } from "@std/assert";
import { it } from "@std/testing/bdd";
import { withAdviceOnFiles } from "./errors.ts";

const GETS_ADVICE: Record<string, boolean> = {
  "EACCES: permission denied, open '/var/lib/store/data'": true,
  "EACCES: permission denied, open '/node/data-2/log'": true,
  "cannot write the log: Read-only file system": true,
  "ENOENT: no such file or directory, open '/node/data/db/standby.signal'": false,
  "permission denied for table lists": false,
  "http://10.0.0.1/keys/7: permission denied": false,
  "its command: /usr/bin/server\n  could not open db/config: No such file or directory": false,
};

for (const [error, getsAdvice] of Object.entries(GETS_ADVICE)) {
  const gets = getsAdvice ? "gets" : "does not get";
  it(`the error ${JSON.stringify(error)} ${gets} the advice about a node's folders`, () => {
    assertEquals(withAdviceOnFiles(error, ["/node/data"]) !== error, getsAdvice);
  });
}
