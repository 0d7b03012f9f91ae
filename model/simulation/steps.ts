/**
 * The steps of a simulated cluster as text, so that a run can be saved, shrunk and replayed. A step
 * is a verb and its arguments, such as `commit v1 w1 p1.0,p2.3` or `crash a1`.
 *
 * @module
 */
import { to } from "../search/bounded_system.ts";
import { groupOfPage, type SimulatedCluster } from "./cluster.ts";
import { complete, giveUpAz, replace, reseal, reverse, takeAzBack } from "./control_plane.ts";
import {
  arrive,
  askForMembers,
  coalesce,
  collect,
  gossip,
  pursueChange,
  retryRecovery,
  sendRecords,
  stream,
} from "./retries.ts";
import { type Envelope, placement, type SimulatedVolume } from "./volume.ts";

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

/** Takes a message out of the network. */
function taken({ inFlight }: SimulatedVolume, name: string): Envelope | undefined {
  const index = inFlight.findIndex((message) => message.name === name);
  return index < 0 ? undefined : inFlight.splice(index, 1)[0];
}

/** The verbs whose first argument is a volume. */
const VOLUME_VERBS: Readonly<Record<string, Verb<InVolume>>> = {
  deliver({ volume }, name) {
    const message = taken(volume, name);
    if (message !== undefined) arrive(volume, message);
    return message !== undefined;
  },
  drop: ({ volume }, name) => taken(volume, name) !== undefined,
  duplicate({ volume: { inFlight } }, name) {
    const message = inFlight.find((one) => one.name === name);
    if (message !== undefined) inFlight.push(message);
    return message !== undefined;
  },
  commit: ({ cluster, volume }, writer, pages) => cluster.commit(volume, writer, pages.split(",")),
  read: ({ cluster, volume }, instance, page, segment) =>
    cluster.read(volume, instance, page, segment),
  evict: ({ volume }, replica, page) => volume.give(to(replica, "evict", { page })),
  resend: ({ volume }, writer) => sendRecords(volume, writer),
  "ask-members": ({ volume }, actor, pg) => askForMembers(volume, actor, pg),
  "fail-over": ({ cluster, volume }) => cluster.failOver(volume),
  backtrack: ({ cluster, volume }, target) => cluster.backtrack(volume, BigInt(target)),
  forward: ({ cluster, volume }, target) => cluster.forward(volume, BigInt(target)),
  "narrow-window": ({ cluster, volume }, writer, kept) =>
    cluster.narrowWindow(volume, writer, Number(kept)),
  recover: ({ volume }, actor) => retryRecovery(volume, actor),
  kill: ({ cluster, volume }, instance) => cluster.kill(volume, instance),
  gossip: ({ volume }, from, peer) => gossip(volume, from, peer),
  coalesce: ({ volume }, segment) => coalesce(volume, segment),
  collect: ({ volume }, writer) => collect(volume, writer),
  replace: (place, pg, suspects) => replace({ ...place, pg }, suspects.split(",")),
  reverse: (place, pg) => reverse({ ...place, pg }),
  complete: (place, pg, newcomer) => complete({ ...place, pg }, newcomer),
  reseal: (place, pg) => reseal({ ...place, pg }),
  "give-up-az": (place, pg, az) => giveUpAz({ ...place, pg }, az),
  "take-az-back": (place, pg) => takeAzBack({ ...place, pg }),
  reconfigure: ({ volume }, pg) => pursueChange(volume, pg),
  discard: ({ cluster, volume }, segment) => cluster.discard(volume, segment),
  "add-replica": ({ cluster, volume }, writer) => cluster.addReplica(volume, writer),
  stream: ({ volume }, replica) => stream(volume, replica),
  clone: ({ cluster, volume }, writer) => cluster.clone(volume, writer),
  fork: ({ cluster, volume }, segment) => cluster.fork(volume, segment),
  delete: ({ cluster, volume }) => cluster.delete(volume),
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
  ["deliver drop duplicate", "VOLUME MESSAGE"],
  ["commit", "VOLUME INSTANCE PAGES"],
  ["read", "VOLUME INSTANCE PAGE NODE"],
  ["evict", "VOLUME INSTANCE PAGE"],
  ["resend kill collect add-replica stream clone", "VOLUME INSTANCE"],
  ["ask-members", "VOLUME ACTOR GROUP"],
  ["fail-over delete", "VOLUME"],
  ["backtrack forward", "VOLUME LSN"],
  ["narrow-window", "VOLUME INSTANCE COUNT"],
  ["recover", "VOLUME RECOVERY"],
  ["gossip", "VOLUME NODE NODE"],
  ["coalesce discard fork", "VOLUME NODE"],
  ["replace", "VOLUME GROUP NODES"],
  ["complete", "VOLUME GROUP NODE"],
  ["give-up-az", "VOLUME GROUP AZ"],
  ["reverse reseal take-az-back reconfigure", "VOLUME GROUP"],
];

const PATTERNS: Readonly<Record<string, RegExp>> = {
  VOLUME: /^v\d+$/,
  AZ: /^[ABC]$/,
  INSTANCE: /^[wr]\d+$/,
  RECOVERY: /^recovery\d+$/,
  ACTOR: /^(w|recovery)\d+$/,
  LINK: /^([abcpwr]\d+>)?[abcpwr]\d+$/,
  MESSAGE: /^\S+$/,
  LSN: /^\d+$/,
  COUNT: /^[1-9]\d*$/,
};

function isOfKind(word: string, kind: string, groups: readonly string[]): boolean {
  if (kind.endsWith("S")) {
    return word.split(",").every((one) => isOfKind(one, kind.slice(0, -1), groups));
  }
  if (kind === "PLACE") return isOfKind(word, "AZ", groups) || isOfKind(word, "NODE", groups);
  if (kind === "NODE") return Object.hasOwn(placement, word);
  if (kind === "PAGE") return /^\w+\.\d+$/.test(word) && groups.includes(groupOfPage(word));
  return kind === "GROUP" ? groups.includes(word) : PATTERNS[kind]!.test(word);
}

/**
 * Validates the syntax of a user-supplied step.
 *
 * @throws {RangeError} If the verb is unknown, or an argument is missing, extra or of the wrong
 * kind.
 */
export function assertWellFormed(cluster: SimulatedCluster, step: string): void {
  const [verb = "", ...words] = step.split(" ");
  const form = FORMS.find(([verbs]) => verbs.split(" ").includes(verb))?.[1];
  if (form === undefined) throw new RangeError(`"${step}" is not a step of the simulated cluster`);
  const kinds = form.split(" ");
  const { groups } = cluster.volumes.values().next().value!;
  const wrong = words.find((word, nth) => !kinds[nth] || !isOfKind(word, kinds[nth], groups));
  if (wrong === undefined && words.length === kinds.length) return;
  const found = wrong === undefined ? "" : `, and "${wrong}" does not fit`;
  throw new RangeError(`in "${step}": expected \`${verb} ${form}\`${found}`);
}
