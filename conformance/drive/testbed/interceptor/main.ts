/**
 * The program that installs the interceptor's filter, and then executes the command after its `--`.
 *
 * @module
 */
import { setOwnUser } from "../own_user.ts";
import { installFilter } from "./filter.ts";
import { Libc } from "./libc.ts";
import { OWN } from "./system_calls.ts";
import { IS_INTERCEPTED } from "./arguments.ts";

const SIGPIPE = 13;
const F_SETFD = 2;

const { argv: args, env } = "Deno" in globalThis
  ? { argv: Deno.args, env: Deno.env.toObject() }
  : await import("node:process");
const command = args.slice(args.indexOf("--") + 1);
try {
  const libc = await Libc.load();
  await setOwnUser(args);
  installFilter(libc, JSON.parse(env[IS_INTERCEPTED]!));
  // The runtime ignores SIGPIPE, and Node.js closes the standard streams on exec.
  libc.resetSignal(SIGPIPE);
  for (const stream of [0, 1, 2]) libc.syscall(OWN.fcntl, stream, F_SETFD, 0);
  libc.exec(command);
  console.error(`${command[0]} cannot be started`);
} catch (error) {
  console.error((error as Error).message);
}
(await import("node:process")).exit(127);
