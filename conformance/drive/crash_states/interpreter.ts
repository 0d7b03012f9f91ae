/**
 * Works out what system calls have done to a store's folder. It follows the file descriptors and the
 * working folder of each process, as the kernel does.
 *
 * @module
 */
import { basename, dirname, relative, resolve } from "node:path";
import type { Change, DirectoryEntry, DirectoryLink, DiskState, Write } from "./disk.ts";
import { bytesIn, numberIn, pathOfDescriptor, type SystemCall } from "./system_calls.ts";

/** An *act*: a change of the folder, with the system call that made it. */
export type Act = Change & {
  /** The call in the store's own terms, such as `write` and `["log"]`. */
  readonly verb: string;
  readonly paths: readonly string[];
  /** The size of the file before the call. Unit: bytes. */
  readonly sizeBefore: number;
  /** For the sync at the end of a write with `O_DSYNC`: the only write that the sync covers. */
  readonly only?: Write;
  readonly call: Pick<SystemCall, "program" | "position" | "began" | "ended">;
};

/** What several descriptors share after `dup` or `fork`. */
interface OpenFile {
  readonly inode: number;
  offset: number;
  appends: boolean;
  readonly syncs: boolean;
}

interface Process {
  readonly files: Map<number, OpenFile>;
  cwd: string;
}

/** A call with the process that has made it. `value` is its result as a number. */
type Context = SystemCall & { readonly process: Process; readonly value: number };

/** Inodes that a recording creates get numbers below those of any real folder. */
let lastInode = -1;

function newInode(): number {
  lastInode--;
  return lastInode;
}

/** The calls that take a folder's descriptor before each path, each with the name of its plain form. */
const WITH_FOLDERS: Readonly<Record<string, string>> = {
  openat: "open",
  openat2: "open",
  mkdirat: "mkdir",
  unlinkat: "unlink",
  renameat: "rename",
  renameat2: "rename",
  linkat: "link",
  symlinkat: "symlink",
};

const FORKS = ["clone", "clone3", "fork", "vfork"];

/** The effects of some calls on one folder. */
export class Interpreter {
  readonly acts: Act[] = [];
  /** The disk after all acts. */
  disk: DiskState;
  /** The files that a process could change through `mmap`, which no call shows. */
  readonly mapped = new Set<string>();
  /** The paths that calls were working on when their process was killed. */
  readonly unsettled = new Set<string>();
  /** The paths that were given to a file which no call has made in the folder, as by `O_TMPFILE`. */
  readonly imported = new Set<string>();
  readonly #root: string;
  readonly #processes = new Map<string, Process>();

  /** @param root The path of the folder, which is `disk` before the calls. */
  constructor(root: string, disk: DiskState, calls: readonly SystemCall[]) {
    this.#root = root;
    this.disk = disk;
    // A new process may end its first call before its parent has returned.
    const timeOf = ({ name, began, ended }: SystemCall) => FORKS.includes(name) ? began : ended;
    for (const call of calls.filter(({ result }) => result).sort((a, b) => timeOf(a) - timeOf(b))) {
      this.#follow(this.#contextOf(call));
    }
    for (const call of calls.filter(({ result }) => !result)) this.#unsettle(this.#contextOf(call));
  }

  #contextOf(call: SystemCall): Context {
    const key = `${call.program} ${call.thread}`;
    const process = this.#processes.get(key) ?? { files: new Map(), cwd: this.#root };
    this.#processes.set(key, process);
    return { ...call, process, value: numberIn(call.result ?? "") };
  }

  #follow(call: Context): void {
    const { name, args, process, value } = call;
    if (FORKS.includes(name)) return this.#fork(call);
    if (/^p?write/.test(name)) return this.#writeBuffers(call);
    switch (WITH_FOLDERS[name] ?? name) {
      case "open":
      case "creat":
        return this.#open(call);
      case "chdir":
      case "fchdir":
        process.cwd = pathOfDescriptor(args[0]!) ?? this.#absolutePaths(call)[0]!;
        return;
      case "dup":
      case "dup2":
      case "dup3":
      case "fcntl":
        return this.#control(call);
      case "read":
      case "readv":
      case "lseek": {
        const file = process.files.get(numberIn(args[0]!));
        if (file !== undefined) file.offset = name === "lseek" ? value : file.offset + value;
        return;
      }
      case "copy_file_range":
        return this.#copy(call, [args[0]!, args[1]!], [args[2]!, args[3]!]);
      case "sendfile":
        return this.#copy(call, [args[1]!, args[2]!], [args[0]!, "NULL"]);
      case "truncate":
      case "ftruncate":
      case "fallocate":
        return this.#allocate(call);
      case "fsync":
      case "fdatasync":
      case "syncfs":
      case "sync":
        return this.#sync(call);
      case "mmap":
        return this.#map(call);
      default:
        return this.#changeNames(WITH_FOLDERS[name] ?? name, call);
    }
  }

  #add(call: Context, verb: string, paths: readonly string[], change: Change, only?: Write) {
    const { program, position, began, ended } = call;
    const sizeBefore = change.kind === "sync" ? 0 : this.disk.contentsOf(change.inode).size;
    const act = { ...change, verb, paths, sizeBefore, ...only && { only } };
    this.acts.push({ ...act, call: { program, position, began, ended } });
    this.disk = this.disk.after(change);
  }

  // Paths and descriptors.

  /** A path relative to the store's folder; undefined if it is outside. */
  #inside(path: string | undefined): string | undefined {
    const isInside = path === this.#root || path?.startsWith(`${this.#root}/`);
    return isInside ? relative(this.#root, path!) : undefined;
  }

  /** The paths that are arguments of a call. Each is relative to the descriptor before it, if any. */
  #absolutePaths({ args, process }: Context): string[] {
    return args.flatMap((argument, i) => {
      if (!argument.startsWith('"')) return [];
      const folder = pathOfDescriptor(args[i - 1] ?? "") ?? process.cwd;
      return resolve(folder, bytesIn(argument).toString());
    });
  }

  /** The file behind a descriptor, with its present path, if it is the store's. */
  #fileOf({ process }: Context, descriptor: string) {
    const path = this.#inside(pathOfDescriptor(descriptor));
    const file = process.files.get(numberIn(descriptor));
    return path === undefined || file === undefined ? undefined : { file, path };
  }

  #linkAt(path: string | undefined, entry?: DirectoryEntry): DirectoryLink[] {
    const folder = path ? this.disk.find(dirname(path).replace(/^\.$/, "")) : undefined;
    return folder ? [{ folder: folder.inode, name: basename(path!), ...entry && { entry } }] : [];
  }

  #fork({ program, args, process, value }: Context): void {
    const isShared = args.some((argument) => argument.includes("CLONE_FILES"));
    const child = isShared ? process : { files: new Map(process.files), cwd: process.cwd };
    this.#processes.set(`${program} ${value}`, child);
  }

  #open(call: Context): void {
    const { name, args, result, process, value } = call;
    const flags = name === "creat" ? "O_CREAT|O_TRUNC" : args.join();
    const path = this.#inside(pathOfDescriptor(result!));
    process.files.delete(value);
    if (path === undefined) return;
    if (this.disk.find(path) === undefined && flags.includes("O_CREAT")) {
      const entry = { kind: "file", inode: newInode() } as const;
      const links = this.#linkAt(path, entry);
      this.#add(call, "create", [path], { kind: "names", inode: entry.inode, links });
    }
    const inode = this.disk.find(path)?.inode;
    if (inode === undefined) return;
    if (flags.includes("O_TRUNC")) this.#resize(call, path, inode, 0);
    const appends = flags.includes("O_APPEND");
    process.files.set(value, { inode, offset: 0, appends, syncs: /O_D?SYNC/.test(flags) });
  }

  #control({ name, args: [descriptor, command = "", flags = ""], process, value }: Context): void {
    const file = process.files.get(numberIn(descriptor!));
    if (command === "F_SETFL" && file !== undefined) file.appends = flags.includes("O_APPEND");
    if (name === "fcntl" && !command.startsWith("F_DUPFD")) return;
    if (file === undefined) process.files.delete(value);
    else process.files.set(value, file);
  }

  // Contents.

  #writeBuffers(call: Context): void {
    const { name, args: [descriptor, buffers, _count, offset = "-1", flags = ""], value } = call;
    if (this.#fileOf(call, descriptor!) === undefined) return;
    const at = name.startsWith("p") ? numberIn(offset) : -1;
    this.#write(call, descriptor!, bytesIn(buffers!).subarray(0, value), at, flags);
  }

  /** @param at The offset, or -1 for that of the descriptor. */
  #write(call: Context, descriptor: string, bytes: Uint8Array, at: number, flags = ""): void {
    const { file, path } = this.#fileOf(call, descriptor)!;
    const { inode } = file;
    // On Linux, `O_APPEND` overrides even the offset of `pwrite`.
    const appends = file.appends || flags.includes("RWF_APPEND");
    const offset = appends ? this.disk.contentsOf(inode).size : at < 0 ? file.offset : at;
    if (at < 0) file.offset = offset + bytes.length;
    if (bytes.length === 0) return;
    const write = { kind: "write", inode, offset, bytes } as const;
    this.#add(call, "write", [path], write);
    // A synchronous write is durable when it returns, and can be torn until then.
    const isSynced = file.syncs || /RWF_D?SYNC/.test(flags);
    if (isSynced) this.#add(call, "sync", [path], { kind: "sync", inode }, write);
  }

  /** Each end is a descriptor, and an offset or `NULL`. */
  #copy(call: Context, [from, fromAt]: [string, string], [to, toAt]: [string, string]): void {
    const source = this.#fileOf(call, from)?.file;
    if (source === undefined) return;
    const start = fromAt === "NULL" ? source.offset : numberIn(fromAt);
    if (fromAt === "NULL") source.offset += call.value;
    if (this.#fileOf(call, to) === undefined) return;
    const bytes = this.disk.contentsOf(source.inode).read(start, call.value);
    this.#write(call, to, bytes, toAt === "NULL" ? -1 : numberIn(toAt));
  }

  #resize(call: Context, path: string, inode: number, size: number): void {
    if (size === this.disk.contentsOf(inode).size) return;
    this.#add(call, "truncate", [path], { kind: "resize", inode, size });
  }

  #allocate(call: Context): void {
    const { name, args: [target, mode, from, length] } = call;
    const open = this.#fileOf(call, target!);
    const path = open?.path ?? this.#inside(this.#absolutePaths(call)[0]);
    const inode = open?.file.inode ?? (path && this.disk.find(path)?.inode);
    if (path === undefined || typeof inode !== "number") return;
    if (name !== "fallocate") return this.#resize(call, path, inode, numberIn(mode!));
    const { size } = this.disk.contentsOf(inode);
    const offset = numberIn(from!);
    const end = offset + numberIn(length!);
    if (/PUNCH_HOLE|ZERO_RANGE/.test(mode!) && offset < size) {
      const bytes = new Uint8Array(Math.min(end, size) - offset);
      this.#add(call, name, [path], { kind: "write", inode, offset, bytes });
    }
    if (!mode!.includes("KEEP_SIZE") && end > size) {
      this.#add(call, name, [path], { kind: "resize", inode, size: end });
    }
  }

  #sync(call: Context): void {
    const { name, args: [descriptor] } = call;
    if (!name.startsWith("f")) return this.#add(call, name, [], { kind: "sync", inode: "all" });
    const open = this.#fileOf(call, descriptor!);
    if (open) this.#add(call, name, [open.path || "."], { kind: "sync", inode: open.file.inode });
  }

  #map({ args: [_address, _length, protection, flags, descriptor] }: Context): void {
    if (!protection!.includes("PROT_WRITE") || !flags!.includes("MAP_SHARED")) return;
    const path = this.#inside(pathOfDescriptor(descriptor!));
    if (path !== undefined) this.mapped.add(path);
  }

  // Names.

  #changeNames(verb: string, call: Context): void {
    const absolute = this.#absolutePaths(call);
    const [first, second] = absolute.map((path) => this.#inside(path));
    const add = (
      paths: readonly (string | undefined)[],
      { inode }: DirectoryEntry,
      links: DirectoryLink[],
    ) => {
      const named = paths.map((path) => path ?? "elsewhere");
      if (links.length > 0) this.#add(call, verb, named, { kind: "names", inode, links });
    };
    if (verb === "mkdir" || verb === "symlink") {
      const target = bytesIn(call.args[0]!).toString();
      const entry: DirectoryEntry = verb === "mkdir"
        ? { kind: "folder", inode: newInode() }
        : { kind: "symlink", inode: newInode(), target };
      const path = this.#inside(absolute.at(-1));
      return add([path], entry, this.#linkAt(path, entry));
    }
    const entry = first ? this.disk.find(first) : undefined;
    if (entry === undefined && second) this.imported.add(second);
    if (entry === undefined) return;
    if (verb === "unlink" || verb === "rmdir") add([first], entry, this.#linkAt(first));
    if (verb === "link") add([first, second], entry, this.#linkAt(second, entry));
    if (verb !== "rename") return;
    const isExchange = call.args.at(-1)!.includes("RENAME_EXCHANGE");
    const back = isExchange && second ? this.disk.find(second) : undefined;
    add([first, second], entry, [...this.#linkAt(first, back), ...this.#linkAt(second, entry)]);
  }

  /** A call without a result may have taken effect, in whole or in part. */
  #unsettle(call: Context): void {
    const named = /^p?write/.test(call.name) ? [] : this.#absolutePaths(call);
    for (const path of [...call.args.map(pathOfDescriptor), ...named]) {
      const inside = this.#inside(path);
      if (inside) this.unsettled.add(inside);
    }
  }
}

/** An act in words, such as `write(log, 0-511)` or `rename(draft, snapshot)`. */
export function actText(act: Act): string {
  const details = [...act.paths];
  if (act.kind === "write") details.push(`${act.offset}-${act.offset + act.bytes.length - 1}`);
  if (act.kind === "resize") details.push(`${act.size}`);
  return `${act.verb}(${details.join(", ")})`;
}

/** What similar acts have in common: their call and their files, without numbers and random names. */
export function shapeOf({ verb, paths }: Act): string {
  const isVarying = (word: string) => /\d|[a-z][A-Z]|^[a-f]{4,}$/.test(word);
  return `${verb}(${paths.join(", ").replace(/[^\W_]+/g, (word) => isVarying(word) ? "N" : word)})`;
}
