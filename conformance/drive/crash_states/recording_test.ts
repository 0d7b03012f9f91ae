import { assert, assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import { openCall, recordingOf, sync, write } from "./testing/recordings.ts";
import { FileContents } from "./contents.ts";
import { DiskState, type Tree } from "./disk.ts";
import { treeOf } from "./tester.ts";
import type { CrashKind } from "./persistence.ts";

function textOf(tree: Tree): string {
  const files = [...tree].map(([path, { kind, contents }]) =>
    kind === "file" ? `${path}=${Buffer.from(contents.read(0, contents.size))}` : `${path}/`
  );
  return files.sort().join(" ").replaceAll("\0", "0");
}

/** The different folders of one kind at the last point. */
function foldersAfter(script: readonly string[], kind: CrashKind): string[] {
  const { states } = recordingOf(script).points.at(-1)!;
  const own = states.filter(({ damage }) => damage.kind === kind);
  return [...new Set(own.map((state) => textOf(treeOf(state))))].sort();
}

const SYNCED_LOG = [openCall("log", 3), write("log", 3, "ab"), sync("log", 3)];

Deno.test("the contents of a file equal a plain buffer after any writes and truncations", async () => {
  const place = fc.nat(10_000);
  const change = fc.oneof(
    fc.tuple(place, fc.uint8Array({ minLength: 1, maxLength: 9000, size: "max" })),
    place,
  );
  await fc.assert(
    fc.property(fc.array(change, { maxLength: 6 }), (changes) => {
      let contents = FileContents.EMPTY;
      let plain = Buffer.alloc(0);
      for (const one of changes) {
        const size = typeof one === "number" ? one : Math.max(plain.length, one[0] + one[1].length);
        plain = Buffer.concat([plain], size);
        if (typeof one !== "number") plain.set(one[1], one[0]);
        contents = typeof one === "number" ? contents.resized(one) : contents.written(...one);
      }
      assertEquals(Buffer.compare(contents.read(0, contents.size), plain), 0);
      assertEquals(contents.hash, FileContents.EMPTY.written(0, plain).hash);
    }),
    { numRuns: 30 },
  );
});

describe("a recording follows a store's system calls to the files that they make", () => {
  it("descriptors share an offset after dup and fork, and a read moves that offset", () => {
    const script = [
      ...[
        openCall("a", 3),
        write("a", 3, "one"),
        "dup2(3</d/a>, 7) = 7</d/a>",
        write("a", 7, "two"),
      ],
      ...["vfork() = 2", `2 ${write("a", 3, "x")}`, "lseek(3</d/a>, 0, SEEK_SET) = 0"],
      ...["read(0x3, 0x7ffd, 0x2) = 0x2", write("a", 3, "E")],
    ];
    assertEquals(foldersAfter(script, "kill"), ["a=onEtwox"]);
  });

  it("a file keeps its contents under a new name, and a failed call changes nothing", () => {
    const script = [
      ...['mkdir("sub", 0777) = 0', openCall("a", 3), 'rename("a", "sub/b") = 0'],
      ...[write("sub/b", 3, "x"), 'unlink("sub/b") = -1 EPERM (Operation not permitted)'],
    ];
    assertEquals(foldersAfter(script, "kill"), ["sub/ sub/b=x"]);
  });

  it("a recording that does not explain a file names that file", () => {
    const other = recordingOf([openCall("log", 3), write("log", 3, "xy")]);
    const end = other.acts.reduce((disk, act) => disk.after(act), DiskState.EMPTY);
    assertMatch(recordingOf(SYNCED_LOG, [], end).doubt!, /do not explain the file log/);
    assertEquals(recordingOf(SYNCED_LOG, ["l*"], end).doubt, undefined);
  });

  it("a file that is mapped for writing makes a recording doubtful, unless it is a scratch file", () => {
    const script = [
      openCall("db-shm", 3),
      "mmap(NULL, 8, PROT_READ|PROT_WRITE, MAP_SHARED, 3</d/db-shm>, 0) = 0x7f",
    ];
    assertMatch(recordingOf(script).doubt!, /writes db-shm through mmap/);
    assertEquals(recordingOf(script, ["*-shm"]).doubt, undefined);
  });

  it("an acknowledgement is a point of its own, after the calls that had ended before it", () => {
    const { points } = recordingOf([
      openCall("log", 3),
      write("log", 3, "ab"),
      "ACK",
      sync("log", 3),
    ]);
    assertEquals(
      points.map(({ text, events }) => `${text} ${events}`),
      ["create(log) 0", "write(log, 0-1) 0", "T1 was acknowledged 1", "fsync(log) 1"],
    );
  });
});

describe("the persistence model loses only what a store has not synced", () => {
  it("a synced file keeps its name on ext4 and XFS, although POSIX asks for a sync of the folder", () => {
    assertEquals(foldersAfter(SYNCED_LOG, "lost"), []);
    assertEquals(foldersAfter(SYNCED_LOG, "posix"), [""]);
  });

  it("an unsynced append is lost, or leaves zeros in the file's last block", () => {
    const script = [...SYNCED_LOG, write("log", 3, "cd")];
    assertEquals(foldersAfter(script, "lost"), ["log=ab"]);
    assertEquals(foldersAfter(script, "torn"), ["log=ab00"]);
  });

  it("a rename can be durable before the data of its file", () => {
    const script = [openCall("draft", 3), write("draft", 3, "x"), 'rename("draft", "db") = 0'];
    assertEquals(foldersAfter(script, "lost"), ["", "db=", "draft=x"]);
  });

  it("a sync does not cover a write that ends after the sync has begun", () => {
    const script = [
      ...[...SYNCED_LOG, "clone(flags=CLONE_FILES) = 2", "2 fsync(3</d/log> <unfinished ...>"],
      ...[write("log", 3, "c"), "2 <... fsync resumed>) = 0"],
    ];
    assertEquals(foldersAfter(script, "lost"), ["log=ab"]);
  });

  it("a write to a header can be durable before the append that precedes it", () => {
    const script = [...SYNCED_LOG, write("log", 3, "cd"), 'pwrite64(3</d/log>, "X", 1, 0) = 1'];
    assertEquals(foldersAfter(script, "lost"), ["log=Xb", "log=ab", "log=abcd"]);
  });

  it("a write with O_DSYNC can be torn before it returns", () => {
    const script = [
      openCall("log", 3, "O_WRONLY|O_CREAT|O_DSYNC"),
      write("log", 3, "x".repeat(5000)),
    ];
    const texts = recordingOf(script).points.at(-2)!.states.map(({ damage }) => damage.text);
    assert(texts.includes("write(log, 0-4999) was truncated at byte 4096"));
  });

  it("a write with O_DSYNC needs no sync", () => {
    const script = [openCall("log", 3, "O_WRONLY|O_CREAT|O_DSYNC"), write("log", 3, "ab")];
    assertEquals([foldersAfter(script, "lost"), foldersAfter(script, "torn")], [[], []]);
  });

  it("an overwrite is torn at a sector", () => {
    const [old, fresh] = ["o", "n"].map((letter) => letter.repeat(512));
    const script = [
      ...[openCall("db", 3), write("db", 3, old! + old), sync("db", 3)],
      `pwrite64(3</d/db>, "${fresh}${fresh}", 1024, 0) = 1024`,
    ];
    assertEquals(foldersAfter(script, "torn"), [
      `db=${fresh}${old}`,
      `db=${old}${fresh}`,
      `db=${old}${old}`,
    ]);
  });
});

Deno.test("a recording does not explain a file that was linked in from O_TMPFILE, even if it is deleted", () => {
  const { doubt } = recordingOf([
    'linkat(AT_FDCWD</d>, "/proc/self/fd/3", AT_FDCWD</d>, "snapshot", AT_SYMLINK_FOLLOW) = 0',
    'unlinkat(AT_FDCWD</d>, "snapshot", 0) = 0',
  ]);
  assertMatch(doubt!, /do not explain the file snapshot/);
});
