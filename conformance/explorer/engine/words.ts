/**
 * The moves of the model, and what they change, in plain words.
 *
 * @module
 */
import type { EventKind, EventOf, TraceEvent } from "../../../traces/mod.ts";
import type { ActorFrame, Choice } from "../frame.ts";

/** Rewrites for move names that are not readable once their dots are replaced by spaces. */
const WORDINGS: readonly (readonly [RegExp, string])[] = [
  [
    /^(stores|receives|learns|acks|takes back|goes back to|backtracks to|goes forward to|starts the window at) (\d)/,
    "$1 LSN $2",
  ],
  [/^acks/, "acknowledges"],
  [/^learns (LSN \d+) from/, "gets $1 sent by"],
  [/^takes back LSN (\d+)/, "gets LSN $1 from the recovery"],
  [/^(p\d+) (\d+) is freed$/, "has physical page $1.$2 freed"],
  [/^points (\w+) endpoint$/, "moves the $1 endpoint"],
  [/^completes$/, "has its next record stored"],
  [/^applies$/, "applies its next record to a page"],
  [/^allocates$/, "writes its next change"],
  [/^creates$/, "is created"],
  [/^answers$/, "reports what it has"],
  [/^computes$/, "decides where the log ends"],
  [/^opens$/, "opens the volume"],
];

export function wordsOf(move: string): Pick<Choice, "who" | "what"> {
  const [who, ...words] = move.replace("seven.days", "seven days").split(".");
  return {
    who: who!.replace(/^[A-Z]$/, "AZ $&"),
    what: WORDINGS.reduce((text, [from, to]) => text.replace(from, to), words.join(" ")),
  };
}

export function sentenceOf(move: string): string {
  const { who, what } = wordsOf(move);
  return `${who} ${what}`;
}

const PHRASES: { readonly [K in EventKind]?: (event: EventOf<K>) => string } = {
  write: ({ lsn }) => `record ${lsn} is written`,
  receive: ({ seg, lsn }) => `${seg} has record ${lsn} in memory`,
  store: ({ seg, lsn }) => `${seg} has record ${lsn} on disk`,
  gossip: ({ seg, lsn, from }) => `${seg} has record ${lsn} from ${from}`,
  ack: ({ seg, lsn }) => `the writer knows that ${seg} has record ${lsn}`,
  scl: ({ seg, lsn }) => `${seg} is complete up to ${lsn} (SCL)`,
  vdl: ({ lsn }) => `the log counts as durable up to ${lsn} (VDL)`,
  "commit-requested": ({ txn }) => `${txn} waits`,
  "commit-acked": ({ txn }) => `${txn} is committed`,
  crash: ({ node }) => `${node} is down`,
  restart: ({ node }) => `${node} is up`,
  partition: ({ nodes }) => `${nodes.join(", ")} is cut off`,
  "az-down": ({ az }) => `AZ ${az} is down`,
  "az-up": ({ az }) => `AZ ${az} is up`,
  "volume-epoch": ({ seg, vepoch }) => `${seg ?? "the volume"} is in epoch ${vepoch}`,
  "membership-epoch": ({ seg, instance, mepoch }) =>
    `${seg ?? instance ?? "the group"} is in membership ${mepoch}`,
  group: ({ members }) => `the segments are ${members.map(({ segment }) => segment).join(", ")}`,
  truncate: ({ seg, from, to }) => `${seg} knows that LSNs ${from + 1n} to ${to} are annulled`,
  recovery: ({ vdl }) => vdl ? `the log ends at record ${vdl}` : "the log is empty",
  open: ({ instance, role }) => `${instance} ${role === "writer" ? "writes" : "reads"} the volume`,
  endpoint: ({ role, instances }) =>
    `the ${role} endpoint leads to ${instances?.join(", ") || "nobody"}`,
  read: ({ page, lsn }) => `page ${page} is read${lsn ? ` as of record ${lsn}` : ""}`,
  backtrack: ({ actual }) => `the volume is as of LSN ${actual}`,
  page: ({ volume, page }) => `page ${page} of ${volume} is stored`,
  clone: ({ of, as }) => `${as} is a clone of ${of}`,
  "commit-failed": ({ txn }) => `${txn} has failed`,
  "log-append": ({ lsn, txn, page, image, commit }) =>
    `record ${lsn} is in the log: ${txn} ${
      [page && `changes ${page}`, commit && "commits"].filter(Boolean).join(" and ")
    }${image ? ", with the whole page" : ""}`,
  "disk-write": ({ node, what, lsn, page }) =>
    `${node} has written ${what}${page ? ` ${page}` : ""} up to LSN ${lsn}`,
  "page-torn": ({ page }) => `page ${page} is half written`,
  checkpoint: ({ redo }) => `redo will begin above LSN ${redo}`,
  "crash-redo": ({ from, to }) => `the log is redone above LSN ${from} up to ${to}`,
  "page-redone": ({ page, lsn, damaged }) =>
    `page ${page} is ${damaged ? "damaged" : `as of LSN ${lsn}`}`,
  "txn-snapshot": ({ txn, at }) => `${txn} sees the commits up to LSN ${at}`,
  "row-read": ({ txn, page, lsn }) => `${txn} finds ${lsn ? `version ${lsn}` : "none"} of ${page}`,
  vacuum: ({ page, lsn }) => `version ${lsn} of ${page} is gone`,
  vote: ({ node, txn }) => `${node} is prepared to commit ${txn}`,
  decide: ({ node, txn, abort }) =>
    `${node} ${abort ? "aborts" : "commits"}${node === txn ? "" : ` ${txn}`}`,
  "txn-replay": ({ node, txn }) => `${node} has applied ${txn}`,
  takeover: ({ node }) => `${node} is the primary`,
  rebuild: ({ node }) => `${node} has dropped all that it had`,
  "commit-held": ({ txn }) => `${txn} is held back`,
  query: ({ session }) => `${session} waits for an answer`,
  "query-answered": ({ node, session }) => `${node} answers ${session}`,
  capacity: ({ instance, halves }) => `${instance} has a capacity of ${halves / 2} ACU`,
  connection: ({ instance, closed }) => `a connection to ${instance} ${closed ? "ends" : "begins"}`,
  key: ({ name, state }) => `key ${name} is ${state}`,
  encrypt: ({ name, key }) => `${name} is ${key ? `encrypted with ${key}` : "not encrypted"}`,
  decrypt: ({ key }) => `data are decrypted with ${key}`,
};

const LIST = new Intl.ListFormat("en-GB");

/** Matches the phrase for an epoch change, which can affect many nodes in one step. */
const EPOCH = / is (in (?:epoch|membership) \d+)$/;

/** Describes the events of a step. Events without a phrase are omitted. */
export function changesBy(events: readonly TraceEvent[]): string[] {
  const phrases = events.flatMap((event) =>
    PHRASES[event.kind as EventKind]?.(event as never) ?? []
  );
  return [...Map.groupBy(new Set(phrases), (one) => EPOCH.exec(one)?.[1] ?? one)].map((
    [news, all],
  ) =>
    all.length === 1
      ? all[0]!
      : `${LIST.format(all.map((one) => one.replace(EPOCH, "")))} are ${news}`
  );
}

/** Describes how a step changed an actor, for steps that emit no trace events. */
export function changeIn(
  { name, active, before, context }: ActorFrame,
  earlier: ActorFrame["context"],
): string[] {
  const state = active.findLast((id) => !before.includes(id));
  if (state) return [`${name} is in state ${state.split(".").at(-1)}`];
  const fields = Object.keys(context).filter((field) => context[field] !== earlier[field]);
  return fields.length > 0 ? [`${name} updates its ${LIST.format(fields)}`] : [];
}
