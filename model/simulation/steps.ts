/**
 * The steps of a simulated cluster as text, so that a run can be written down, shortened and
 * replayed. A step is a verb and its arguments, such as `commit v1 w1 p1.0,p2.3` or `crash a1`.
 *
 * @module
 */
import type { SimulatedCluster } from "./cluster.ts";
import {
  arrive,
  askForMembers,
  coalesce,
  collect,
  gossip,
  pursueChange,
  pursueRecovery,
  sendRecords,
  stream,
} from "./retries.ts";
import { type Envelope, placement, type SimulatedVolume } from "./volume.ts";

type Verb<Subject> = (subject: Subject, ...words: string[]) => boolean;

interface InVolume {
  readonly cluster: SimulatedCluster;
  readonly volume: SimulatedVolume;
}

const isNodeOrAz = (name: string) => name in placement || /^[ABC]$/.test(name);

const CLUSTER_VERBS: Readonly<Record<string, Verb<SimulatedCluster>>> = {
  crash: (cluster, name) => isNodeOrAz(name) && cluster.setDown(name, true),
  restart: (cluster, name) => isNodeOrAz(name) && cluster.setDown(name, false),
  destroy: (cluster, nodes) => cluster.destroy(nodes.split(",").filter((one) => one in placement)),
  cut: ({ cuts }, name) => !cuts.has(name) && cuts.add(name).has(name),
  heal: ({ cuts }, name) => cuts.delete(name),
};

/** Takes a message out of the network. */
function taken({ inFlight }: SimulatedVolume, name: string): Envelope | undefined {
  const index = inFlight.findIndex((message) => message.name === name);
  return index < 0 ? undefined : inFlight.splice(index, 1)[0];
}

/** The second word of these steps is a volume. */
const VOLUME_VERBS: Readonly<Record<string, Verb<InVolume>>> = {
  deliver({ volume }, name) {
    const message = taken(volume, name);
    if (message !== undefined) arrive(volume, message);
    return message !== undefined;
  },
  drop: ({ volume }, name) => taken(volume, name) !== undefined,
  duplicate({ volume: { inFlight } }, name) {
    const message = inFlight.find((one) => one.name === name);
    return message !== undefined && inFlight.push(message) > 0;
  },
  commit: ({ cluster, volume }, writer, pages) => cluster.commit(volume, writer, pages.split(",")),
  read: ({ cluster, volume }, instance, page, segment) =>
    cluster.read(volume, instance, page, segment),
  resend: ({ volume }, writer) => sendRecords(volume, writer),
  "ask-members": ({ volume }, actor, pg) => askForMembers(volume, actor, pg),
  "fail-over": ({ cluster, volume }) => cluster.failOver(volume),
  backtrack: ({ cluster, volume }, target) => cluster.backtrack(volume, BigInt(target)),
  "narrow-window": ({ cluster, volume }, writer, kept) =>
    cluster.narrowWindow(volume, writer, Number(kept)),
  recover: ({ volume }, actor) => pursueRecovery(volume, actor),
  kill: ({ cluster, volume }, instance) => cluster.kill(volume, instance),
  gossip: ({ volume }, from, peer) => gossip(volume, from, peer),
  coalesce: ({ volume }, segment) => coalesce(volume, segment),
  collect: ({ volume }, writer) => collect(volume, writer),
  replace: ({ cluster, volume }, pg, suspects) => cluster.replace(volume, pg, suspects.split(",")),
  reverse: ({ cluster, volume }, pg) => cluster.reverse(volume, pg),
  reconfigure: ({ volume }, pg) => pursueChange(volume, pg),
  discard: ({ cluster, volume }, segment) => cluster.discard(volume, segment),
  "add-replica": ({ cluster, volume }, writer) => cluster.addReplica(volume, writer),
  stream: ({ volume }, replica) => stream(volume, replica),
  clone: ({ cluster, volume }, writer) => cluster.clone(volume, writer),
  fork: ({ cluster, volume }, segment) => cluster.fork(volume, segment),
  delete: ({ cluster, volume }) => cluster.delete(volume),
};

/**
 * Takes a step. False if it cannot happen now: then nothing that can be observed has changed.
 *
 * @throws {RangeError} If the step has no known verb, or too few words for its verb.
 */
export function takeStep(cluster: SimulatedCluster, step: string): boolean {
  const [word = "", ...words] = step.split(" ");
  const isOfVolume = Object.hasOwn(VOLUME_VERBS, word);
  const verb = isOfVolume
    ? VOLUME_VERBS[word]
    : Object.hasOwn(CLUSTER_VERBS, word) && CLUSTER_VERBS[word];
  if (!verb || words.length < verb.length - (isOfVolume ? 0 : 1)) {
    throw new RangeError(`"${step}" is not a step of the simulated cluster`);
  }
  if (!isOfVolume) return CLUSTER_VERBS[word]!(cluster, ...words);
  const volume = cluster.volumes.get(words[0]!);
  return volume !== undefined && VOLUME_VERBS[word]!({ cluster, volume }, ...words.slice(1));
}
