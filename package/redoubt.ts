#!/usr/bin/env node
/**
 * The command `redoubt`.
 *
 * @module
 */
import process from "node:process";
import { run } from "../conformance/cli.ts";
import { EXIT } from "../conformance/cli/command.ts";
import { realIo } from "../conformance/cli/terminal.ts";

// npm only warns about an old Node.js version, so reject it here before a command fails midway.
if (parseInt(process.versions.node) < 22) {
  console.error(`error: redoubt needs Node.js 22 or later; this is ${process.versions.node}`);
  process.exit(EXIT.unreadable);
}

process.exit(await run(process.argv.slice(2), realIo()));
