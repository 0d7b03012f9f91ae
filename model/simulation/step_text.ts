/**
 * The steps of a simulated cluster as text, so that a run can be saved and replayed. A step is a
 * verb and its arguments, such as `commit v1 w1 p1.0,p2.3` or `crash a1`.
 *
 * @module
 */
import { TIMERS } from "../protocol/messages.ts";
import type { PgId } from "../protocol/terms.ts";
import { groupOfPage, STORAGE } from "./cluster.ts";
import { azOfNode } from "../hosting/nodes.ts";
import { clusterOptionsOf, type Plan } from "./plan.ts";
import type { ClusterStep } from "./steps.ts";
import { AZS } from "../protocol/layout.ts";

type Verb = ClusterStep["do"];

/** The fields of the steps with one of some verbs, other than the verb. */
type ArgumentOf<Verbs extends Verb> = Verbs extends unknown
  ? Exclude<keyof (ClusterStep & { readonly do: Verbs }), "do">
  : never;

type Argument = ArgumentOf<Verb>;

/** The arguments of each verb, in the order of its text. */
const FORMS: { readonly [Each in Verb]: readonly ArgumentOf<Each>[] } = {
  crash: ["place"],
  restart: ["place"],
  destroy: ["nodes"],
  wipe: ["nodes"],
  cut: ["link"],
  heal: ["link"],
  deliver: ["volume", "message"],
  drop: ["volume", "message"],
  duplicate: ["volume", "message"],
  delay: ["volume", "message"],
  resume: ["volume", "message"],
  fire: ["volume", "actor", "timer"],
  poll: ["volume", "node", "peer"],
  commit: ["volume", "instance", "pages"],
  read: ["volume", "instance", "page", "source"],
  fetch: ["volume", "instance", "page", "source"],
  evict: ["volume", "instance", "page"],
  kill: ["volume", "instance"],
  mark: ["volume", "instance"],
  "fail-over": ["volume"],
  "add-replica": ["volume"],
  clone: ["volume"],
  delete: ["volume"],
  backtrack: ["volume", "lsn", "epoch"],
  retain: ["volume", "marks"],
  "clone-at": ["volume", "lsn"],
  restore: ["volume", "to"],
  snapshot: ["volume", "snapshot"],
  "delete-snapshot": ["volume", "snapshot"],
  audit: ["volume", "actor"],
  "restart-archiver": ["volume", "actor"],
  "lose-object": ["volume", "attempt"],
  "damage-object": ["volume", "attempt"],
  "empty-bucket": ["volume"],
  "copy-archiver": ["volume"],
  "start-twin": ["volume"],
  "retire-twin": ["volume"],
  "copy-disks": ["volume"],
  "roll-back-disks": ["volume"],
  "set-clock": ["volume", "ms"],
  wait: ["volume", "ms"],
  "narrow-window": ["volume", "instance", "lsn"],
  replace: ["volume", "group", "nodes"],
  drain: ["volume", "group", "nodes"],
  complete: ["volume", "group", "node"],
  "give-up-az": ["volume", "group", "az"],
  "take-az-back": ["volume", "group", "az"],
  reverse: ["volume", "group"],
  reseal: ["volume", "group"],
};

/** The word for a read without a source. */
const ANY = "any";

/** The argument that may be left out, at the end of a step. */
const OPTIONAL: Argument = "epoch";

/** The text of a step. A list is joined by commas. */
export function formatStep(step: ClusterStep): string {
  const values: { readonly do: Verb } & { readonly [Name in Argument]?: unknown } = step;
  const names = FORMS[step.do].filter((name) => name !== OPTIONAL || values[name] !== undefined);
  return [step.do, ...names.map((name) => values[name] ?? ANY)].join(" ");
}

const HOST = /([a-fpwr]\d+|p\d+-control|volume|failover|clone|archiver|twin|bucket)/.source;
const ACTOR = new RegExp(`^(${HOST}|(recovery|watchdog)\\d+)$`);
const LINK = new RegExp(`^${HOST}((\\+${HOST})*|>${HOST}|>${STORAGE})$`);

const isAz = (word: string) => AZS.includes(word);
const isNode = (word: string) => Object.hasOwn(azOfNode, word);
const isPage = (word: string, groups: readonly PgId[]) =>
  /^\w+\.\d+$/.test(word) && groups.includes(groupOfPage(word));

/** Whether a word is valid as each argument, in volumes with some groups. */
const IS_VALID: Readonly<Record<Argument, (word: string, groups: readonly PgId[]) => boolean>> = {
  volume: (word) => /^v\d+$/.test(word),
  group: (word, groups) => groups.includes(word),
  az: isAz,
  node: isNode,
  peer: isNode,
  nodes: (word) => word.split(",").every(isNode),
  place: (word) => isAz(word) || isNode(word),
  source: (word) => word === ANY || isNode(word),
  instance: (word) => /^[wr]\d+$/.test(word),
  actor: (word) => ACTOR.test(word),
  link: (word) => LINK.test(word),
  timer: (word) => TIMERS.some((timer) => timer === word),
  message: (word) => /^\S+$/.test(word),
  page: isPage,
  pages: (word, groups) => word.split(",").every((page) => isPage(page, groups)),
  lsn: (word) => /^\d+$/.test(word),
  marks: (word) => /^\d+(,\d+)*$/.test(word),
  epoch: (word) => /^\d+$/.test(word),
  attempt: (word) => /^\d+$/.test(word),
  snapshot: (word) => /^s\d+$/.test(word),
  to: (word) => /^(latest|[s-]?\d+)$/.test(word),
  ms: (word) => /^-?\d+$/.test(word),
};

function valueOf(name: Argument, word: string): unknown {
  if (name === "nodes" || name === "pages") return word.split(",");
  if (name === "lsn") return BigInt(word);
  if (name === "marks") return word.split(",").map(BigInt);
  if (name === "epoch" || name === "attempt" || name === "ms") return Number(word);
  return name === "source" && word === ANY ? undefined : word;
}

const isVerb = (word: string): word is Verb => Object.hasOwn(FORMS, word);

/**
 * Parses the text of a step, for the cluster of a plan.
 *
 * @throws {RangeError} If the verb is unknown, or an argument is missing, extra or of the wrong
 * kind.
 */
export function parseStep(text: string, plan: Plan): ClusterStep {
  const groups = Object.keys(clusterOptionsOf(plan).volume.groups);
  const [verb = "", ...words] = text.split(" ");
  if (!isVerb(verb)) throw new RangeError(`"${text}" is not a step of the simulated cluster`);
  const all: readonly Argument[] = FORMS[verb];
  const names = all.filter((name, nth) => name !== OPTIONAL || nth < words.length);
  const wrong = words.find((word, nth) => !names[nth] || !IS_VALID[names[nth]](word, groups));
  if (wrong !== undefined || words.length !== names.length) {
    const form = names.map((name) => name === "peer" ? "node" : name).join(" ").toUpperCase();
    const found = wrong === undefined ? "" : `, and "${wrong}" does not fit`;
    throw new RangeError(`in "${text}": expected \`${verb} ${form}\`${found}`);
  }
  const values = names.map((name, nth) => [name, valueOf(name, words[nth]!)]);
  return { do: verb, ...Object.fromEntries(values) };
}
