/**
 * Builds the npm package, packs it into the folder that the argument names, and prints its path.
 *
 * @module
 */
import "./build.ts";
import { execFileSync } from "node:child_process";
import { resolve } from "node:path";
import process from "node:process";

const folder = resolve(process.argv[2] ?? ".");
const args = ["pack", "--ignore-scripts", "--silent", "--pack-destination", folder];
console.log(resolve(folder, execFileSync("npm", args, { encoding: "utf8" }).trim()));
