/**
 * The mounts of the testbed's own namespace.
 *
 * @module
 */
import { readFileSync } from "node:fs";

/** One mount. */
export interface Mount {
  readonly path: string;
  /** The device, as `MAJOR:MINOR`. */
  readonly device: string;
  /** The flags of the mount itself, such as `rw` and `nodev`. */
  readonly flags: readonly string[];
}

/** All mounts. The fields are described in proc_pid_mountinfo(5), which escapes spaces in octal. */
export function mountsHere(): Mount[] {
  return readFileSync("/proc/self/mountinfo", "utf8").trimEnd().split("\n").map((line) => {
    const [, , device = "", , escaped = "", flags = ""] = line.split(" ");
    const path = escaped.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(parseInt(code, 8)));
    return { path, device, flags: flags.split(",") };
  });
}

/** The line of fstab(5) that shows a file or a folder in another place. */
export function bindLine(source: string, target: string, options: readonly string[]): string {
  const escape = (path: string) =>
    path.replace(/[ \t\n\\]/g, (one) => `\\${one.charCodeAt(0).toString(8).padStart(3, "0")}`);
  return `${escape(source)} ${escape(target)} none ${options.join()}\n`;
}

/** Is a path the same as a folder, or below it? */
export function isWithin(path: string, folder: string): boolean {
  return folder === "/" || path === folder || path.startsWith(`${folder}/`);
}
