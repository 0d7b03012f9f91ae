/**
 * A block device with a volatile write cache, whose writes can be made to fail. It is nbdkit with
 * its cache and error filters, shown as a file by nbdfuse. Unlike a plain image, it also loses
 * `O_DIRECT` writes that were not flushed.
 *
 * @module
 */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import process from "node:process";
import { AdapterError } from "../api/adapter.ts";
import { PATH, runTool, until } from "./system.ts";

/**
 * nbdfuse runs in a mount namespace without the disks. If it held the last reference to a disk, its
 * exit would unmount that disk, and wait for ever for its own answers.
 */
const SERVE = `umount --lazy "$1"
  exec nbdfuse "$2/device" --command nbdkit -s --exit-with-parent --log=null \\
    --filter=error --filter=cache file "$3" cache=writeback \\
    error-pwrite=EIO error-pwrite-rate=100% error-pwrite-file="$3.fails"`;

/** A device over an image. */
export class StrictDevice {
  /** The file to put a loop device on. */
  readonly path: string;
  readonly #folder: string;
  readonly #image: string;
  readonly #server: ChildProcess;

  private constructor(home: string, name: string, image: string) {
    this.#folder = `${home}/devices/${name}`;
    this.path = `${this.#folder}/device`;
    this.#image = image;
    mkdirSync(this.#folder, { recursive: true });
    this.setFailing(false);
    const script = ["sh", "-ec", SERVE, "sh", `${home}/machines`, this.#folder, image];
    this.#server = spawn("unshare", ["--mount", "--propagation=unchanged", ...script], {
      stdio: ["ignore", "ignore", "inherit"],
      env: { PATH, TMPDIR: home },
      detached: true,
    });
  }

  /** Starts a device. `home` is the testbed's folder. */
  static async over(home: string, name: string, image: string): Promise<StrictDevice> {
    const device = new StrictDevice(home, name, image);
    await until("nbdfuse to start", () => {
      if (device.#server.exitCode !== null) throw new AdapterError("nbdfuse did not start");
      return existsSync(device.path);
    });
    return device;
  }

  /** Makes every write fail with EIO, or succeed again. */
  setFailing(isFailing: boolean): void {
    if (isFailing) writeFileSync(`${this.#image}.fails`, "");
    else rmSync(`${this.#image}.fails`, { force: true });
  }

  /** Drops the cache, and fails all further requests. */
  async unplug(): Promise<void> {
    process.kill(-this.#server.pid!, "SIGKILL");
    await until("nbdfuse to end", () => this.#server.signalCode !== null);
  }

  /** Removes the file of an unplugged device, once nothing is mounted on it. */
  async remove(): Promise<void> {
    await runTool("umount", "-n", "--lazy", this.#folder);
  }
}
