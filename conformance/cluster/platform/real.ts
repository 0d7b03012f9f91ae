/**
 * The platform of a real process.
 *
 * @module
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import * as fs from "node:fs";
import { type AddressInfo, connect, createServer, type Server } from "node:net";
import process from "node:process";
import { setImmediate } from "node:timers";
import { setTimeout as sleep } from "node:timers/promises";
import { folderStore } from "./folder_store.ts";
import { isS3 } from "./object_store.ts";
import { s3Store } from "./s3_store.ts";
import { FileDisk } from "./file_disk.ts";
import type { AppendFile, Clock, Endpoint, Platform } from "./platform.ts";

/** Starts a server, and returns where it listens. Port 0 stands for any free port. */
export async function listen(server: Server, { host, port }: Endpoint): Promise<Endpoint> {
  await once(server.listen(port, host), "listening");
  return { host, port: (server.address() as AddressInfo).port };
}

/** The clocks and timers of the runtime. */
export const REAL_CLOCK: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  after(ms, run) {
    const timer = setTimeout(run, ms);
    return () => clearTimeout(timer);
  },
  every(ms, run) {
    const timer = setInterval(run, ms);
    return () => clearInterval(timer);
  },
  sleep: (ms) => sleep(ms),
  soon: (run) => setImmediate(run),
  spend() {},
};

function openFile(path: string): AppendFile {
  const file = fs.openSync(path, "a+");
  const size = () => fs.fstatSync(file).size;
  return {
    size,
    tail(length) {
      const bytes = Buffer.alloc(length);
      fs.readSync(file, bytes, 0, length, size() - length);
      return bytes;
    },
    truncate: (size) => fs.ftruncateSync(file, size),
    append: (bytes) => fs.writeFileSync(file, bytes),
    close: () => fs.closeSync(file),
  };
}

/** Reads a file of any size to its end. */
function readThrough(path: string): void {
  const file = fs.openSync(path, "r");
  const buffer = Buffer.alloc(2 ** 20);
  try {
    let length = 1;
    while (length > 0) length = fs.readSync(file, buffer);
  } finally {
    fs.closeSync(file);
  }
}

/** The runtime's own clocks, randomness, sockets and files. */
export const REAL_PLATFORM: Platform = {
  clock: REAL_CLOCK,
  randomBytes: (length) => randomBytes(length),
  connect: ({ host, port }) => connect(port, host).setNoDelay(true),
  async listen(at, accept) {
    const server = createServer((socket) => accept(socket.setNoDelay(true)));
    return { endpoint: await listen(server, at), close: () => server.close() };
  },
  openFile,
  readFile: (path) => fs.statSync(path, { throwIfNoEntry: false }) && fs.readFileSync(path),
  moveFile: (from, to) => fs.renameSync(from, to),
  openDisk: (dir) => new FileDisk(dir),
  setAside(from, to) {
    for (const name of fs.readdirSync(from)) readThrough(`${from}/${name}`);
    fs.rmSync(to, { recursive: true, force: true });
    fs.renameSync(from, to);
  },
  openBucket: (location) => isS3(location) ? s3Store(location, process.env) : folderStore(location),
  // The runtime ends a process that has an unhandled rejection.
  detach() {},
};
