/**
 * How long `check` takes for traces with an eventful history: recoveries, elections, lost disks,
 * backtracks, snapshots, clones, and replaced members. Each kind is checked at one length and
 * at three times that, which should take three times as long, beside another revision where one is
 * given.
 *
 *     deno run -A bench/histories_bench.ts [EVENTS] [FOLDER] [--only=TEXT]...
 *
 * `--only` picks the histories whose names contain the text, such as `--only=lags --only=member`.
 *
 * @module
 */
import { parseArgs } from "node:util";
import { formatUsages, HERE, measureCheck, type Usage } from "./revisions.ts";

type Emit = (line: string) => void;

/** A volume with one group that commits one transaction after the other. */
class Volume {
  /** The LSN at the end of the log. It is below `highest` after a backtrack or a recovery. */
  last = 0;
  /** The highest LSN ever allocated. LSNs are not reused. */
  highest = 0;
  readonly #emit: Emit;
  readonly #copies: readonly string[];
  #transactions = 0;

  constructor(emit: Emit, copies: readonly string[]) {
    this.#emit = emit;
    this.#copies = copies;
  }

  /**
   * Writes a one-record transaction. `epoch` is appended to the segments' lines, and `page` and
   * `time` to the `write` line. `answer` is what the client learns: "acked", "unknown" or "none".
   */
  commit({ epoch = "", page = "", time = "", answer = "acked" } = {}): void {
    const txn = `t${++this.#transactions}`;
    const lsn = ++this.highest;
    const prev = this.last;
    this.last = lsn;
    this.#emit(`commit-requested txn=${txn}`);
    this.#emit(`write lsn=${lsn} pg=p0 prev=${prev}${page} txn=${txn} cpl commit${time}`);
    for (const copy of this.#copies) this.#emit(`store seg=${copy} lsn=${lsn}${epoch}`);
    for (const copy of this.#copies) this.#emit(`ack seg=${copy} lsn=${lsn} scl=${lsn}${epoch}`);
    for (const point of ["pgcl pg=p0", "vcl", "vdl"]) this.#emit(`${point} lsn=${lsn}`);
    if (answer === "acked") this.#emit(`commit-acked txn=${txn} scn=${lsn}`);
    else if (answer === "unknown") this.#emit(`commit-unknown txn=${txn}`);
  }

  /** Writes a record of the next transaction, to a new page. */
  change(epoch: string): void {
    const txn = `t${this.#transactions + 1}`;
    const lsn = ++this.highest;
    const prev = this.last;
    this.last = lsn;
    this.#emit(`write lsn=${lsn} pg=p0 prev=${prev} page=${lsn} txn=${txn} cpl`);
    for (const copy of this.#copies) this.#emit(`store seg=${copy} lsn=${lsn}${epoch}`);
    for (const copy of this.#copies) this.#emit(`ack seg=${copy} lsn=${lsn} scl=${lsn}${epoch}`);
  }
}

const COPIES = ["a1", "a2", "b1", "b2", "c1", "c2"];
const GROUP = "group pg=p0 members=a1@A,a2@A,b1@B,b2@B,c1@C,c2@C write=4/all read=3/all";
const STORES = "write,store,commit-requested,commit-acked";
const COMMITS = `${STORES},ack,pgcl,vcl,vdl`;

/** A kind of history: its declared kinds, its `trace` fields, its first lines and one round. */
type History = (
  emit: Emit,
) => { readonly kinds: string; readonly header?: string; begin(): void; round(nth: number): void };

// In these histories only `copies` receive records, with `commits` commits between faults. The
// monitor must keep the records that other segments lack, so a fault that costs a pass over the log
// is slow only while a segment lags.

/** A history of repeated recoveries. `more` declares further kinds, which adds monitor state. */
function recoveries(
  copies: readonly string[],
  commits: number,
  commit = (volume: Volume, epoch: string) => volume.commit({ epoch }),
  more = "",
): History {
  return (emit) => {
    const volume = new Volume(emit, copies);
    return {
      kinds: `${COMMITS},crash,volume-epoch,recovery,open${more}`,
      begin() {
        for (const line of [GROUP, "lal records=10", "open instance=w1 role=writer vepoch=1"]) {
          emit(line);
        }
      },
      round(nth) {
        for (let i = 0; i < commits; i++) commit(volume, ` vepoch=${nth}`);
        const vdl = volume.last;
        const next = nth + 1;
        emit(`crash node=w${nth}`);
        for (const copy of copies) {
          emit(`volume-epoch vepoch=${next} seg=${copy} instance=w${next}`);
        }
        const range = `vcl=${vdl} vdl=${vdl} from=${vdl} to=${vdl + 10}`;
        emit(`recovery vepoch=${next} responders=a1,a2,b1,b2 ${range}`);
        emit(`open instance=w${next} role=writer vepoch=${next}`);
        volume.highest = vdl + 10;
      },
    };
  };
}

/** Raft: each leader is deposed with a record that it alone has. LSNs are a term and an index. */
const elections: History = (emit) => {
  const up = ["m1", "m2", "m3", "m4"];
  let last = "0/0";
  let index = 0;
  return {
    kinds: `${STORES},recovery,truncate`,
    header: "",
    begin: () => emit(`group pg=p0 members=${up},m5 write=3/all read=3/all`),
    round(nth) {
      const term = nth + 1;
      const leader = up[nth % 4];
      const deposed = up[(nth + 3) % 4];
      const lsn = (index: number, of = term) => `${of.toString(16)}/${index.toString(16)}`;
      const voters = up.filter((member) => member !== deposed);
      const range = `vcl=${last} vdl=${last} from=${last} to=${lsn(0)}`;
      emit(`recovery vepoch=${term} responders=${voters} ${range} by=${leader}`);
      emit(`truncate seg=${deposed} vepoch=${term} from=${last} to=${lsn(index + 1, nth)}`);
      for (let i = 0; i < 18; i++, last = lsn(index)) {
        emit(`commit-requested txn=t${++index}`);
        emit(`write lsn=${lsn(index)} pg=p0 prev=${last} txn=t${index} cpl commit`);
        for (const member of up) emit(`store seg=${member} lsn=${lsn(index)}`);
        emit(`commit-acked txn=t${index} scn=${lsn(index)}`);
      }
      emit(`write lsn=${lsn(index + 1)} pg=p0 prev=${last} cpl`);
      emit(`store seg=${leader} lsn=${lsn(index + 1)}`);
    },
  };
};

/** Paxos: each leader is deposed with two undecided values, which the next one proposes again. */
const proposals: History = (emit) => ({
  kinds: "write,store,commit-acked",
  header: "terms",
  begin: () => emit("group pg=p0 members=a,b,c write=2/all read=2/all"),
  round(nth) {
    const lsns = [2 * nth - 1, 2 * nth];
    for (const vepoch of [nth, nth + 1]) {
      const isDecided = vepoch > nth;
      for (const lsn of lsns) {
        const pterm = isDecided && lsn === lsns[0] && nth > 1 ? ` pterm=${nth}` : "";
        const fields = `txn=t${lsn} cpl commit vepoch=${vepoch}${pterm}`;
        emit(`write lsn=${lsn} pg=p0 prev=${lsn - 1} ${fields}`);
        for (const seg of isDecided ? "abc" : "a") {
          emit(`store seg=${seg} lsn=${lsn} vepoch=${vepoch}`);
        }
        if (isDecided) emit(`commit-acked txn=t${lsn} scn=${lsn} term=${vepoch}`);
      }
    }
  },
});

function lostDisks(copies: readonly string[], commits: number, kinds = COMMITS): History {
  return (emit) => {
    const volume = new Volume(emit, copies);
    return {
      kinds: `${kinds},baseline,crash,restart,disk-loss`,
      begin: () => emit(GROUP),
      round(nth) {
        for (let i = 0; i < commits; i++) volume.commit();
        const lost = copies[nth % copies.length];
        const peer = copies[(nth + 1) % copies.length];
        for (const what of ["crash", "disk-loss", "restart"]) emit(`${what} node=${lost}`);
        emit(`baseline seg=${lost} from=${peer} upto=${volume.last}`);
      },
    };
  };
}

function backtracks(copies: readonly string[], commits: number): History {
  return (emit) => {
    const volume = new Volume(emit, copies);
    return {
      kinds: `${COMMITS},backtrack,read`,
      begin() {
        emit(GROUP);
        emit("backtrack-window keeps=259200000000");
      },
      round(nth) {
        for (let i = 0; i < commits; i++) {
          volume.commit({ page: ` page=${i}`, time: ` time=${nth * commits + i}` });
        }
        volume.last -= 2;
        const page = commits - 3;
        emit(`backtrack target=${volume.last} actual=${volume.last} time=${nth * commits + page}`);
        emit(`read page=${page} at=${volume.last} lsn=${volume.last}`);
      },
    };
  };
}

/** Each round backtracks to the first commit and then forward to the last, reading after each. */
const backAndForth: History = (emit) => {
  const volume = new Volume(emit, LAGGING);
  return {
    kinds: `${COMMITS},backtrack,read`,
    begin() {
      emit(GROUP);
      emit("backtrack-window keeps=259200000000");
    },
    round() {
      for (let i = 0; i < 9; i++) volume.commit({ page: ` page=${i}` });
      for (const point of [1, volume.last]) {
        emit(`backtrack target=${point} actual=${point}`);
        emit("read page=0 at=1 lsn=1");
      }
    },
  };
};

/** Each commit writes a new page. Each round restores a snapshot and the oldest restorable time. */
const snapshots: History = (emit) => {
  const volume = new Volume(emit, LAGGING);
  return {
    kinds: "write,commit-acked,read,restorable,snapshot,restore,delete-volume",
    begin() {},
    round(nth) {
      for (let i = 0; i < 16; i++) {
        volume.commit({ page: ` page=${volume.last + 1}`, time: ` time=${volume.last + 1}` });
      }
      const last = volume.last;
      const earliest = Math.max(1, volume.last - 10_000);
      emit(`restorable earliest=${earliest} latest=${last}`);
      emit(`snapshot name=s${nth} at=${last}`);
      for (const [at, how] of [[last, `snapshot=s${nth}`], [earliest, `time=${earliest}`]]) {
        emit(`restore of=db as=r${nth} at=${at} ${how}`);
        emit(`read page=${at} at=${at} lsn=${at} volume=r${nth}`);
        emit(`delete-volume name=r${nth}`);
      }
    },
  };
};

/** A history of clones. Between two clones, the source writes four records over `pages` pages. */
function clonesOfMany(pages: number): History {
  return (emit) => {
    let last = 0;
    const write = () => {
      const page = ++last % pages;
      emit(`write lsn=${last} pg=p0 prev=${last - 1} page=${page} cpl volume=v0`);
      emit(`vdl lsn=${last} volume=v0`);
      emit(`page page=${page} physical=x${last} lsn=${last} volume=v0`);
    };
    return {
      kinds: "write,vdl,read,clone,page,delete-volume",
      begin: write,
      round(nth) {
        for (let i = 0; i < 4; i++) write();
        emit(`clone of=v0 as=v${nth} at=${last}`);
        emit(`read page=${last % pages} at=${last} lsn=${last} volume=v${nth}`);
        emit(`delete-volume name=v${nth}`);
      },
    };
  };
}

const LAGGING = COPIES.slice(0, 4);

const histories: Readonly<Record<string, History>> = {
  "commits alone"(emit) {
    const volume = new Volume(emit, COPIES);
    return { kinds: COMMITS, begin: () => emit(GROUP), round: () => volume.commit() };
  },

  "a recovery every 117 events": recoveries(COPIES, 6),
  "a recovery every 133, an AZ lags": recoveries(LAGGING, 9),
  "recoveries, no commit is answered": recoveries(
    LAGGING,
    4,
    (volume, epoch) => volume.commit({ epoch, answer: "none" }),
  ),
  "recoveries, outcomes are unknown": recoveries(
    LAGGING,
    4,
    (volume, epoch) => volume.commit({ epoch, answer: "unknown" }),
    ",commit-unknown",
  ),
  "recoveries, with undo and backups": recoveries(LAGGING, 2, (volume, epoch) => {
    volume.change(epoch);
    volume.commit({ epoch });
  }, ",rolled-back,snapshot"),
  "elections, a member lags": elections,
  "values that are proposed again": proposals,
  "a lost disk every 130 events": lostDisks(COPIES, 7),
  "a lost disk every 132, a copy lags": lostDisks(COPIES.slice(0, 5), 16, STORES),
  "a backtrack every 128 events": backtracks(COPIES, 7),
  "a backtrack every 128, an AZ lags": backtracks(LAGGING, 9),

  "far back and forth, an AZ lags": backAndForth,
  "far backtracks, ever more pages"(emit) {
    let last = 0;
    let highest = 0;
    return {
      kinds: "write,backtrack",
      begin: () => emit("backtrack-window keeps=259200000000"),
      round() {
        for (let i = 0; i < 130; i++, last = highest) {
          emit(`write lsn=${++highest} pg=p0 prev=${last} page=${highest} cpl`);
        }
        last -= 66;
        emit(`backtrack target=${last} actual=${last}`);
      },
    };
  },

  "snapshots of ever more pages": snapshots,
  "clones of 1,000 pages": clonesOfMany(1000),
  "clones of ever more pages": clonesOfMany(Infinity),
  "a clone every 13 events"(emit) {
    let last = 0;
    const write = (volume: string, page: number, physical: string) => {
      emit(`write lsn=${last + 1} pg=p0 prev=${last} page=${page} cpl volume=${volume}`);
      emit(`vdl lsn=${last + 1} volume=${volume}`);
      emit(`page page=${page} physical=${physical} lsn=${last + 1} volume=${volume}`);
    };
    return {
      kinds: "write,vdl,read,clone,page,free,usage,delete-volume",
      begin() {
        emit("clone-limit clones=15");
        for (; last < 2; last++) write("v0", last + 1, `${last + 1}`);
      },
      round(nth) {
        emit(`clone of=v0 as=v${nth} at=${last}`);
        emit(`read page=2 at=${last} lsn=2 volume=v${nth}`);
        write(`v${nth}`, 2, `${nth}b`);
        write("v0", 1, `${nth}a`);
        last++;
        emit("usage of=v0 pages=4");
        emit(`delete-volume name=v${nth}`);
        emit(`free physical=${nth}b`);
        emit(`free physical=${nth === 1 ? "1" : `${nth - 1}a`}`);
        emit("usage of=v0 pages=2");
      },
    };
  },

  "a member replaced, with epochs"(emit) {
    const volume = new Volume(emit, ["a", "b"]);
    const enter = (epoch: number, newcomer: string, members: string) => {
      for (const copy of ["a", "b", newcomer]) {
        emit(`membership-epoch pg=p0 mepoch=${epoch} seg=${copy}`);
      }
      emit(`membership-epoch pg=p0 mepoch=${epoch}`);
      emit(`group pg=p0 members=a@A,b@B,${members}`);
      emit(`membership-epoch pg=p0 mepoch=${epoch} instance=writer`);
    };
    return {
      kinds: `${COMMITS},baseline,membership-epoch,discard`,
      begin() {
        emit("membership-epoch pg=p0 mepoch=1");
        emit("group pg=p0 members=a@A,b@B,c1@C write=2/all read=2/all");
      },
      round(nth) {
        volume.commit({ epoch: ` mepoch=${2 * nth - 1}` });
        const old = `c${nth}`;
        const newcomer = `c${nth + 1}`;
        enter(2 * nth, newcomer, bothMembers(old, newcomer));
        emit(`baseline seg=${newcomer} from=a upto=${volume.last} mepoch=${2 * nth}`);
        enter(2 * nth + 1, newcomer, `${newcomer}@C write=2/all read=2/all`);
        emit(`discard seg=${old}`);
      },
    };
  },

  "a member replaced every 14 events"(emit) {
    const volume = new Volume(emit, ["a", "b"]);
    return {
      kinds: `${COMMITS},baseline,discard`,
      begin: () => emit("group pg=p0 members=a@A,b@B,c1@C write=2/all read=2/all"),
      round(nth) {
        volume.commit();
        const old = `c${nth}`;
        const newcomer = `c${nth + 1}`;
        emit(`group pg=p0 members=a@A,b@B,${bothMembers(old, newcomer)}`);
        emit(`baseline seg=${newcomer} from=a upto=${volume.last}`);
        emit(`group pg=p0 members=a@A,b@B,${newcomer}@C write=2/all read=2/all`);
        emit(`discard seg=${old}`);
      },
    };
  },
};

/** The last members and the joint quorums of a `group` line while `newcomer` replaces `old`. */
function bothMembers(old: string, newcomer: string): string {
  const both = [`2/{a,b,${old}}`, `2/{a,b,${newcomer}}`];
  return `${old}@C,${newcomer}@C write=${both.join("&")} read=${both.join("|")}`;
}

/** Measures `check` of each revision on a history of at least `events` events. */
function measureHistory(history: History, events: number, folders: string[]): Promise<Usage[]> {
  const lines: string[] = [];
  const { kinds, header = "profile=aurora", begin, round } = history((line) => {
    if (!undeclared.includes(line.split(" ")[0]!)) lines.push(line);
  });
  const undeclared: string[] = COMMITS.split(",").filter((it) => !kinds.split(",").includes(it));
  lines.push(`declares kinds=${kinds}`);
  begin();
  for (let nth = 1; lines.length < events; nth++) round(nth);
  return measureCheck(folders, `clock=order ${header}`, lines);
}

async function main(only: readonly string[], events: number, other?: string): Promise<void> {
  const names = Object.keys(histories);
  const unknown = only.find((text) => !names.some((name) => name.includes(text)));
  if (unknown !== undefined) {
    console.error(`--only=${unknown}: expected a part of one of\n  ${names.join("\n  ")}`);
    Deno.exit(2);
  }
  console.log(`${3 * events} events, and the growth in time from ${events} events`);
  const folders = other === undefined ? [HERE] : [HERE, other];
  for (const [name, history] of Object.entries(histories)) {
    if (!only.some((text) => name.includes(text))) continue;
    const [short] = await measureHistory(history, events, [HERE]);
    const long = await measureHistory(history, 3 * events, folders);
    const growth = (long[0]!.seconds / short!.seconds).toFixed(1);
    console.log(`${name.padEnd(34)}  x ${growth}  ${formatUsages(long)}`);
  }
}

if (import.meta.main) {
  const { values: { only = [""] }, positionals: [events = 100_000, other] } = parseArgs({
    options: { only: { type: "string", multiple: true } },
    allowPositionals: true,
  });
  await main(only, Number(events), other);
}
