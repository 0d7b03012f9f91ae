/**
 * Classic MySQL, mirrored to a standby in another AZ or followed by a binlog replica. Source: S17
 * §3.1 (Figure 2) and §6.1.4; MySQL documentation (Replication).
 *
 * @module
 */
import { actorsOf, type Design, onlyIf, step, type Workload } from "../design.ts";
import { applier } from "./applier.ts";
import { link } from "./link.ts";
import { primary } from "./primary.ts";

/**
 * The downstream links of each link, in order. `host` and `standby` are instances, the rest are
 * disks.
 */
export const CHAINS: Record<"mirrored" | "binlog", Record<string, readonly string[]>> = {
  mirrored: { host: ["ebs1", "standby"], ebs1: ["mirror1"], standby: ["ebs2"], ebs2: ["mirror2"] },
  binlog: { host: ["ebs1"] },
};

const isDisk = (name: string) => name !== "host" && name !== "standby";

export function mysql({ updates, pages, inWords }: Workload, setUp: keyof typeof CHAINS): Design {
  const chain = CHAINS[setUp];
  const hasReplica = setUp === "binlog";
  const links = [...new Set(Object.entries(chain).flat(2))];
  const nodes = links.filter(isDisk);
  const toHost = { write: "host" };
  const report = (name: string) => ({ type: "report", turn: chain[name]?.length ?? 0 });
  const writePages = (actor: string) =>
    pages.map((page) =>
      step(`${actor}.writes.page.${page}`, actor, { type: "writePage", page }, toHost)
    );
  const ofTheChain = Object.entries(chain).flatMap(([parent, children]) =>
    children.flatMap((child, turn) => {
      const as = isDisk(child) ? "store" : "write";
      return [
        step(`${child}.gets.the.write`, parent, { type: "pass", turn, as }, { [as]: child }),
        step(`${child}.is.done`, child, report(child), { done: parent }),
      ];
    })
  );
  const ofTheReplica = [
    ...writePages("replica"),
    step("replica.fetches.the.binlog", "primary", "tellBinlog", { receive: "replica" }),
    step("replica.executes.a.commit", "replica", "execute"),
    onlyIf(
      (state) => state.local("primary").matches("recovered"),
      step("replica.takes.over", "replica", "promote"),
    ),
  ];
  return {
    size: `${inWords}; ${hasReplica ? "one disk, a replica" : "four disks"}` +
      "; a crash between two writes",
    header: [{ kind: "disks", nodes, quorum: nodes.length, binlog: true, doublewrite: true }],
    shows: "log-append disk-write commit-acked crash crash-redo" +
      (hasReplica ? " txn-replay takeover" : ""),
    actors: { primary, ...actorsOf(links, link), ...hasReplica && { replica: applier } },
    moves: [
      ...updates.map((one) => step(`${one.txn}.commits`, "primary", { type: "commit", ...one })),
      step("primary.flushes.its.logs", "primary", "flush", toHost),
      ...writePages("primary"),
      step("primary.alters.a.table", "primary", "alter", toHost),
      ...ofTheChain,
      step("host.is.done", "host", report("host"), { ...toHost, done: "primary" }),
      { ...step("primary.crashes", "primary", "crash"), fault: true },
      ...hasReplica ? ofTheReplica : [],
    ],
  };
}
