import { assertEquals, assertMatch } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { NEEDS_ROOT } from "../api/adapter.ts";
import { type MountFacts, type OwnMount, whyUnsafe } from "./shutdown.ts";
import { missingTools } from "./system.ts";
import { drawFirstPort, missingFeatures } from "./testbed.ts";

// These tests only describe mounts. No test calls a shutdown on anything but a disk of a testbed.
describe("the safety check before a simulated power cut accepts only a disk that the run itself created", () => {
  const own: OwnMount = {
    home: "/tmp/a bed",
    outerNamespace: "mnt:[1]",
    mountPoint: "/tmp/a bed/disks/1",
    image: "/tmp/a bed/1.img",
  };
  const mountInfo = "90 80 7:3 / /tmp/a\\040bed/disks/1 rw - ext4 /dev/loop3 rw";
  const facts: MountFacts = { namespace: "mnt:[2]", mountInfo, backingFile: own.image };
  const mounted = (from: string, to: string) => ({ mountInfo: mountInfo.replace(from, to) });

  it("a simulated power cut is allowed on a private mount of the run's own disk image", () => {
    assertEquals(whyUnsafe(own, facts), undefined);
  });

  const CASES: readonly (readonly [string, Partial<OwnMount & MountFacts>, RegExp])[] = [
    ["a path outside the testbed's folder", { mountPoint: "/" }, /outside/],
    ["a path that climbs out of the folder", { mountPoint: "/tmp/a bed/../x" }, /outside/],
    ["an image outside the testbed's folder", { image: "/tmp/a bedroom/1.img" }, /outside/],
    ["the mount namespace of `drive` itself", { namespace: "mnt:[1]" }, /namespace/],
    ["an unknown outer mount namespace", { outerNamespace: "" }, /namespace/],
    ["a folder on which no disk is mounted", mounted("/disks/1", "/disks"), /no disk/],
    ["a folder that the kernel lists in no mount", { mountInfo: "" }, /no disk/],
    ["a bind mount of a part of a file system", mounted(" / ", " /data "), /no disk/],
    ["a mount that other namespaces share", mounted(" - ", " shared:4 - "), /shared/],
    ["a real disk", mounted("7:3", "254:0"), /not on a loop device/],
    ["a loop device over another file", { backingFile: "/var/other.img" }, /another file/],
    ["a loop device that is detached", { backingFile: undefined }, /another file/],
  ];
  for (const [what, change, why] of CASES) {
    it(`the safety check before a simulated power cut rejects ${what}`, () => {
      assertMatch(whyUnsafe({ ...own, ...change }, { ...facts, ...change }) ?? "accepted", why);
    });
  }
});

describe("`drive` says which faults it cannot inject on this machine, and why", () => {
  const user = {
    outerNamespace: "",
    fileSystem: "ext4",
    isRoot: false,
    readable: { files: [], folders: [] },
    launcher: [],
  } as const;

  it("`drive` tells a non-root user that power cuts and disk faults need root", () => {
    const { loop, strict } = missingFeatures({ ...user, isolation: "user" });
    assertEquals([loop, strict], [NEEDS_ROOT, NEEDS_ROOT]);
  });

  it("`drive` does not advise becoming root to a user who is already root in a container", () => {
    const { loop } = missingFeatures({ ...user, isolation: "user", isRoot: true });
    assertMatch(loop!, /does not allow/);
  });

  it("if a tool needed to inject faults is missing, the message names its Debian package", () => {
    assertEquals(
      missingTools(["nbdfuse", "xfs_io", "mkfs.xfs"], "/nowhere"),
      "needs nbdfuse, xfs_io, mkfs.xfs (on Debian: apt-get install libnbd-bin xfsprogs)",
    );
  });
});

Deno.test("no node gets the port 10080, to which `fetch` refuses to connect", () => {
  const ports = Array.from({ length: 20_000 }, drawFirstPort);
  assertEquals(ports.filter((port) => port <= 10_080), []);
});
