/**
 * Checks the types of the sources and of the examples in the pages. It is one check, because a check
 * of any example covers the whole library.
 *
 * @module
 */
import { ROOT } from "./text_rules.ts";
import { pagesWithExamples, writeExampleTests } from "./typescript_examples.ts";

using _tests = writeExampleTests();
const args = ["check", "--quiet", "--no-lock", "--doc", ".", ...pagesWithExamples];
const { code } = await new Deno.Command(Deno.execPath(), { args, cwd: ROOT }).spawn().status;
Deno.exitCode = code;
