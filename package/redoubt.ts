#!/usr/bin/env node
/**
 * The command `redoubt`.
 *
 * @module
 */
import process from "node:process";
import { run } from "../conformance/cli.ts";
import { realIo } from "../conformance/terminal.ts";

process.exit(await run(process.argv.slice(2), realIo()));
