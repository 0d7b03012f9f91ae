/**
 * The steps of a simulated cluster as text, so that a run can be saved, shrunk and replayed. A step
 * is a verb and its arguments, such as `commit v1 w1 p1.0,p2.3` or `crash a1`.
 *
 * @module
 */
import type { Change } from "../protocol/changes.ts";
import { controlPlaneAddress, FAILOVER_MONITOR, TIMERS, VOLUME } from "../protocol/messages.ts";
import { groupOfPage, type SimulatedCluster } from "./cluster.ts";
import { placement } from "./nodes.ts";
import type { Envelope, SimulatedVolume } from "./volume.ts";

type Verb<Subject> = (subject: Subject, ...words: string[]) => boolean;

interface InVolume {
  readonly cluster: SimulatedCluster;
  readonly volume: SimulatedVolume;
}

const CLUSTER_VERBS: Readonly<Record<string, Verb<SimulatedCluster>>> = {
  crash: (cluster, name) => cluster.setDown(name, true),
  restart: (cluster, name) => cluster.setDown(name, false),
  destroy: (cluster, nodes) => cluster.destroy(nodes.split(",")),
  cut({ cuts }, name) {
    if (cuts.has(name)) return false;
    cuts.add(name);
    return true;
  },
  heal: ({ cuts }, name) => cuts.delete(name),
};

/** Removes the oldest message with a name from a list. */
function taken(messages: Envelope[], name: string): Envelope | undefined {
  const index = messages.findIndex((message) => message.name === name);
  return index < 0 ? undefined : messages.splice(index, 1)[0];
}

function move(name: string, from: Envelope[], to: Envelope[]): boolean {
  const message = taken(from, name);
  if (message !== undefined) to.push(message);
  return message !== undefined;
}

/** The operator asks the control plane of a group for a change of members. */
function change({ cluster, volume }: InVolume, pg: string, change: Change): boolean {
  return cluster.give(volume, controlPlaneAddress(pg), { type: "change", change });
}

/** The verbs whose first argument is a volume. */
const VOLUME_VERBS: Readonly<Record<string, Verb<InVolume>>> = {
  deliver({ cluster, volume }, name) {
    const message = taken(volume.inFlight, name);
    if (message !== undefined) cluster.deliver(message);
    return message !== undefined;
  },
  drop: ({ volume }, name) => taken(volume.inFlight, name) !== undefined,
  delay: ({ volume }, name) => move(name, volume.inFlight, volume.delayed),
  resume: ({ volume }, name) => move(name, volume.delayed, volume.inFlight),
  duplicate({ volume: { inFlight } }, name) {
    const message = inFlight.find((one) => one.name === name);
    if (message !== undefined) inFlight.push(message);
    return message !== undefined;
  },
  fire: ({ cluster, volume }, actor, timer) => cluster.fire(volume, actor, timer),
  poll: ({ cluster, volume }, segment, peer) =>
    segment !== peer && cluster.fire(volume, segment, "poll", { peer }),
  commit: ({ cluster, volume }, writer, pages) => cluster.commit(volume, writer, pages.split(",")),
  read: ({ cluster, volume }, instance, page, segment) =>
    cluster.read(volume, instance, page, segment === "any" ? undefined : segment),
  evict: ({ cluster, volume }, replica, page) =>
    cluster.give(volume, replica, { type: "evict", page }),
  "add-replica": ({ cluster, volume }) => cluster.addReplica(volume),
  kill: ({ cluster, volume }, instance) => cluster.kill(volume, instance),
  "fail-over": ({ cluster, volume }) =>
    cluster.give(volume, FAILOVER_MONITOR, { type: "failOver" }),
  mark: ({ cluster, volume }, writer) => cluster.give(volume, writer, { type: "tellMark" }),
  "narrow-window": ({ cluster, volume }, writer, start) =>
    cluster.give(volume, writer, { type: "tellWindow", vdl: BigInt(start) }),
  backtrack: ({ cluster, volume }, target) =>
    cluster.give(volume, VOLUME, { type: "backtrack", target: BigInt(target) }),
  replace: (place, pg, suspects) =>
    change(place, pg, { kind: "replace", suspects: suspects.split(",") }),
  complete: (place, pg, newcomer) => change(place, pg, { kind: "complete", newcomer }),
  reverse: (place, pg) => change(place, pg, { kind: "reverse" }),
  reseal: (place, pg) => change(place, pg, { kind: "reseal" }),
  "give-up-az": (place, pg, az) => change(place, pg, { kind: "giveUpAz", az }),
  "take-az-back": (place, pg, az) => change(place, pg, { kind: "takeAzBack", az }),
  clone({ cluster, volume }) {
    cluster.clone(volume);
    return true;
  },
  "clone-at"({ cluster, volume }, mark) {
    cluster.clone(volume, BigInt(mark));
    return true;
  },
  delete: ({ cluster, volume }) => cluster.give(volume, VOLUME, { type: "delete" }),
};

/** Executes a well-formed step. Returns false if the step is not possible now. */
export function takeStep(cluster: SimulatedCluster, step: string): boolean {
  const [verb = "", ...words] = step.split(" ");
  if (verb in CLUSTER_VERBS) return CLUSTER_VERBS[verb]!(cluster, ...words);
  const volume = cluster.volumes.get(words[0]!);
  return volume !== undefined && VOLUME_VERBS[verb]!({ cluster, volume }, ...words.slice(1));
}

/** The arguments of each verb. A final `S` stands for a comma-separated list. */
const FORMS: readonly (readonly [verbs: string, words: string])[] = [
  ["crash restart", "PLACE"],
  ["destroy", "NODES"],
  ["cut heal", "LINK"],
  ["deliver drop duplicate delay resume", "VOLUME MESSAGE"],
  ["fire", "VOLUME ACTOR TIMER"],
  ["poll", "VOLUME NODE NODE"],
  ["commit", "VOLUME INSTANCE PAGES"],
  ["read", "VOLUME INSTANCE PAGE SOURCE"],
  ["evict", "VOLUME INSTANCE PAGE"],
  ["kill mark", "VOLUME INSTANCE"],
  ["fail-over add-replica clone delete", "VOLUME"],
  ["backtrack clone-at", "VOLUME LSN"],
  ["narrow-window", "VOLUME INSTANCE LSN"],
  ["replace", "VOLUME GROUP NODES"],
  ["complete", "VOLUME GROUP NODE"],
  ["give-up-az take-az-back", "VOLUME GROUP AZ"],
  ["reverse reseal", "VOLUME GROUP"],
];

const HOST = /([abcpwr]\d+|p\d+-control|volume|failover|clone)/.source;

const PATTERNS: Readonly<Record<string, RegExp>> = {
  VOLUME: /^v\d+$/,
  AZ: /^[ABC]$/,
  INSTANCE: /^[wr]\d+$/,
  ACTOR: new RegExp(`^(${HOST}|recovery\\d+)$`),
  TIMER: new RegExp(`^(${TIMERS.join("|")})$`),
  LINK: new RegExp(`^(${HOST}>)?${HOST}$`),
  MESSAGE: /^\S+$/,
  LSN: /^\d+$/,
};

function isOfKind(word: string, kind: string, groups: readonly string[]): boolean {
  if (kind.endsWith("S")) {
    return word.split(",").every((one) => isOfKind(one, kind.slice(0, -1), groups));
  }
  if (kind === "PLACE") return isOfKind(word, "AZ", groups) || isOfKind(word, "NODE", groups);
  if (kind === "SOURCE") return word === "any" || isOfKind(word, "NODE", groups);
  if (kind === "NODE") return Object.hasOwn(placement, word);
  if (kind === "PAGE") return /^\w+\.\d+$/.test(word) && groups.includes(groupOfPage(word));
  return kind === "GROUP" ? groups.includes(word) : PATTERNS[kind]!.test(word);
}

/**
 * Validates the syntax of a user-supplied step, for volumes with the given groups.
 *
 * @throws {RangeError} If the verb is unknown, or an argument is missing, extra or of the wrong
 * kind.
 */
export function assertWellFormed(step: string, groups: readonly string[]): void {
  const [verb = "", ...words] = step.split(" ");
  const form = FORMS.find(([verbs]) => verbs.split(" ").includes(verb))?.[1];
  if (form === undefined) throw new RangeError(`"${step}" is not a step of the simulated cluster`);
  const kinds = form.split(" ");
  const wrong = words.find((word, nth) => !kinds[nth] || !isOfKind(word, kinds[nth], groups));
  if (wrong === undefined && words.length === kinds.length) return;
  const found = wrong === undefined ? "" : `, and "${wrong}" does not fit`;
  throw new RangeError(`in "${step}": expected \`${verb} ${form}\`${found}`);
}
