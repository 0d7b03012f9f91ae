/**
 * Compares the persistence model with real file systems. A program runs on a device that logs its
 * writes, parts of that log are mounted, and the folders are looked up among the model's states.
 * Needs root. Every mount is in a mount namespace of its own.
 */
import { assertEquals, assertGreater } from "@std/assert";
import { closeSync, mkdirSync, openSync, readFileSync, writeSync } from "node:fs";
import { temporaryFolder } from "../../cli/file_system.ts";
import { FILE_SYSTEMS, type FileSystem } from "../testbed/disk.ts";
import { outputOf, straceCommand } from "../testbed/strace.ts";
import { runTool } from "../testbed/system.ts";
import { PAGE } from "./contents.ts";
import { DiskState, hashOfTree } from "./disk.ts";
import { treeOf } from "./tester.ts";
import { CRASH_KINDS, type Damage, isBinding } from "./persistence.ts";
import { readDisk } from "./real_folders.ts";
import { readCalls, Recording } from "./recording.ts";

/** `neighbour` is another program's sync, and `write_back` is the kernel's own, which promises nothing. */
const PROGRAM = `
import ctypes, os
def neighbour():
    other = os.open("../other", os.O_WRONLY | os.O_CREAT | os.O_APPEND)
    os.write(other, b"x" * 5000)
    os.fsync(other)
def write_back(file, length):
    ctypes.CDLL(None).sync_file_range(file, ctypes.c_long(0), ctypes.c_long(length), 7)
def create(name, size):
    file = os.open(name, os.O_RDWR | os.O_CREAT)
    os.write(file, os.urandom(size))
    return file

log = create("log", 1000)
os.fsync(log)
os.write(log, os.urandom(9000))
neighbour()
write_back(log, 8192)
neighbour()
os.fsync(log)

os.pwrite(log, os.urandom(8192), 0)
os.fdatasync(log)

os.write(log, os.urandom(2000))
os.pwrite(log, os.urandom(100), 0)
os.fdatasync(log)

draft = create("draft", 3000)
os.rename("draft", "snapshot")
neighbour()
os.fsync(draft)

os.unlink("snapshot")
os.pwrite(log, os.urandom(100), 0)
os.fdatasync(log)
`;

/** Runs a shell script in a folder, in a mount namespace that ends with it. */
function isolated(folder: string, script: string, ...args: string[]): Promise<string> {
  return runTool("unshare", "--mount", "sh", "-ec", `cd "$0"; ${script}`, folder, ...args);
}

const MAKE = `truncate -s 320M base; mkfs.$1 -q $2 base; mkdir disk fuse
  mount -o loop base disk; mkdir disk/data; umount disk; fallocate -d base; cp base image; : >blocks`;

const RECORD = `nbdfuse -C 1 fuse/device --socket-activation qemu-nbd --image-opts \\
    driver=blklogwrites,file.filename=image,log.filename=blocks,log-sector-size=512 &
  trap 'until umount fuse; do sleep .1; done; wait' EXIT
  timeout 20 sh -c 'until [ -e fuse/device ]; do sleep .05; done'
  mount -o loop fuse/device disk
  (cd disk/data; "$@") 0>calls/${outputOf(0)}
  cp -a disk/data end; stat -c %s blocks; umount disk`;

interface Block {
  readonly offset: number;
  readonly bytes: Uint8Array;
}

const SECTOR = 512;
const FLUSH = 1;
const DISCARD = 4;

/** The blocks between each flush and the next, from a log in the format of dm-log-writes. */
function* flushesIn(log: Uint8Array): Iterable<Block[]> {
  const view = new DataView(log.buffer, log.byteOffset);
  let cached: Block[] = [];
  for (let at = SECTOR; at < log.length;) {
    const [sector, count, flags] = [0, 8, 16].map((i) => Number(view.getBigUint64(at + i, true)));
    if (flags! & FLUSH) {
      yield cached;
      cached = [];
    }
    const data = log.subarray(at + SECTOR, at + SECTOR + (flags! & DISCARD ? 0 : count! * SECTOR));
    for (let i = 0; i < data.length; i += PAGE) {
      cached.push({ offset: sector! * SECTOR + i, bytes: data.subarray(i, i + PAGE) });
    }
    at += SECTOR + data.length;
  }
  yield cached;
}

function put(path: string, blocks: readonly Block[]): void {
  const file = openSync(path, "r+");
  for (const { offset, bytes } of blocks) writeSync(file, bytes, 0, bytes.length, offset);
  closeSync(file);
}

/** The hashes of the folders that a power cut can leave: a disk keeps any part of its cache. */
async function realFolders(folder: string, length: number): Promise<Set<string>> {
  const hashes = new Set<string>();
  for (const cached of flushesIn(readFileSync(`${folder}/blocks`).subarray(0, length))) {
    if (cached.length === 0) continue;
    const parts = cached.length > 1 ? [cached.slice(0, 1), cached.slice(1)] : [];
    for (const kept of [...parts, cached]) {
      await isolated(folder, "rm -rf try seen; cp base try");
      put(`${folder}/try`, kept);
      await isolated(folder, "mount -o loop try disk; cp -a disk/data seen; umount disk");
      hashes.add(hashOfTree(readDisk(`${folder}/seen`).tree()));
    }
    put(`${folder}/base`, cached);
  }
  return hashes;
}

/** For each real folder, the mildest damage by which the model makes it, if it does. */
async function damagesOn(fileSystem: FileSystem): Promise<(Damage | undefined)[]> {
  await using temporary = await temporaryFolder();
  const folder = temporary.path;
  mkdirSync(`${folder}/calls`);
  await isolated(
    folder,
    MAKE,
    fileSystem,
    fileSystem === "ext4" ? "-b 4096 -E lazy_itable_init=0" : "",
  );
  const length = await isolated(
    folder,
    RECORD,
    ...straceCommand(false),
    "/usr/bin/python3",
    "-c",
    PROGRAM,
  );
  const recording = new Recording(DiskState.EMPTY, {
    dir: `${folder}/disk/data`,
    calls: readCalls(`${folder}/calls`),
    events: [],
    positions: [],
    end: readDisk(`${folder}/end`),
    scratch: [],
  });
  assertEquals(recording.doubt, undefined);
  const rank = ({ kind }: Damage) => CRASH_KINDS.indexOf(kind);
  const mildestLast = recording.points.flatMap(({ states }) => states)
    .sort((a, b) => rank(a.damage) - rank(b.damage)).reverse();
  const model = new Map(mildestLast.map((state) => [hashOfTree(treeOf(state)), state.damage]));
  const real = await realFolders(folder, Number(length));
  real.delete(hashOfTree(new Map()));
  return [...real].map((hash) => model.get(hash));
}

Deno.test("ext4 or XFS produces each kind of crash state that fails a store, and the model has all their states", async () => {
  const seen: Damage[] = [];
  for (const fileSystem of FILE_SYSTEMS) {
    const damages = await damagesOn(fileSystem);
    assertGreater(damages.length, 8);
    assertEquals(damages.filter((one) => !one || !isBinding(one.kind)), [], fileSystem);
    seen.push(...damages as Damage[]);
  }
  const manners = new Set(seen.map(({ manner }) => manner.split(" ")[0]));
  for (const manner of ["kill", "data", "size", "journal", "cut", "zeros", "stale"]) {
    assertEquals([manner, manners.has(manner)], [manner, true]);
  }
});
