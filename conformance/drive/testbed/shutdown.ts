/**
 * Shuts a file system down without flushing its log, which loses all that was not synced.
 *
 * A shutdown hits whichever file system holds the path. Aimed wrongly, it would stop the user's own
 * disk. So only {@link shutDownFileSystem} makes the call, and only after {@link whyUnsafe} finds nothing.
 *
 * @module
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, readlinkSync } from "node:fs";
import { text } from "node:stream/consumers";
import { AdapterError } from "../api/adapter.ts";
import { PATH } from "./system.ts";

/** A disk that this run has mounted. */
export interface OwnMount {
  /** The testbed's folder, which is a tmpfs of its own. */
  readonly home: string;
  /** The mount namespace of `drive`, as `/proc/self/ns/mnt` names it. */
  readonly outerNamespace: string;
  readonly mountPoint: string;
  readonly image: string;
}

/** What the kernel says about the open folder that a shutdown would go through. */
export interface MountFacts {
  /** The mount namespace of this process. */
  readonly namespace: string;
  /** The line of `/proc/self/mountinfo` for the mount that holds the folder. */
  readonly mountInfo: string;
  /** The file behind the mount's device, if that is a loop device. */
  readonly backingFile: string | undefined;
}

/** Says why a shutdown could reach anything but the run's own disk, or returns undefined. */
export function whyUnsafe(own: OwnMount, facts: MountFacts): string | undefined {
  const isOwn = (path: string) => path.startsWith(`${own.home}/`) && !path.includes("/..");
  if (!isOwn(own.mountPoint) || !isOwn(own.image)) return "it is outside the testbed's folder";
  const hasNamespaces = [own.outerNamespace, facts.namespace].every((one) =>
    one.startsWith("mnt:")
  );
  if (!hasNamespaces || facts.namespace === own.outerNamespace) {
    return "the testbed has no mount namespace of its own";
  }
  // The fields are described in proc_pid_mountinfo(5), which escapes spaces in octal.
  const [, , device = "", root, escaped = "", , propagation] = facts.mountInfo.split(" ");
  const mountPoint = escaped.replace(
    /\\(\d{3})/g,
    (_, code) => String.fromCharCode(parseInt(code, 8)),
  );
  if (mountPoint !== own.mountPoint || root !== "/") return "no disk is mounted there";
  if (propagation !== "-") return "the mount is shared with another namespace";
  if (!device.startsWith(`${LOOP_MAJOR}:`)) return "the mount is not on a loop device";
  return facts.backingFile === own.image ? undefined : "the loop device is over another file";
}

const LOOP_MAJOR = 7;

/** Asks the kernel about an open folder. */
export function factsAbout(folder: number): MountFacts {
  const id = /^mnt_id:\s*(\d+)$/m.exec(readFileSync(`/proc/self/fdinfo/${folder}`, "utf8"))?.[1];
  const mounts = readFileSync("/proc/self/mountinfo", "utf8").split("\n");
  const mountInfo = mounts.find((line) => line.startsWith(`${id} `)) ?? "";
  return {
    namespace: readlinkSync("/proc/self/ns/mnt"),
    mountInfo,
    backingFile: backingFileOf(mountInfo.split(" ")[2] ?? ""),
  };
}

/** The file behind a loop device, which is named as `MAJOR:MINOR`; undefined if there is none. */
export function backingFileOf(device: string): string | undefined {
  try {
    return readFileSync(`/sys/dev/block/${device}/loop/backing_file`, "utf8").trimEnd();
  } catch {
    return undefined;
  }
}

/**
 * Shuts down a disk of this run. The check and the call use the same open folder, so that nothing
 * can change the meaning of the path in between.
 *
 * @throws {AdapterError} If the mount is not certainly the run's own, or the call fails.
 */
export async function shutDownFileSystem(own: OwnMount): Promise<void> {
  const folder = openSync(own.mountPoint, "r");
  try {
    const why = whyUnsafe(own, factsAbout(folder));
    if (why !== undefined) {
      throw new AdapterError(`the testbed does not shut down ${own.mountPoint}: ${why}`);
    }
    const call = spawn("xfs_io", ["-x", "-c", "shutdown", "/proc/self/fd/0"], {
      stdio: [folder, "ignore", "pipe"],
      env: { PATH },
    });
    const [error, [code]] = await Promise.all([text(call.stderr!), once(call, "close")]);
    if (code !== 0 || error !== "") throw new AdapterError(`xfs_io failed: ${error}`);
  } finally {
    closeSync(folder);
  }
}
