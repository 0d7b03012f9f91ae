/**
 * Encryption keys and encrypted resources. Source: User Guide (Encrypting Aurora resources).
 *
 * @module
 */
import { actorsOf, type Design, step } from "../design.ts";
import { key } from "./key.ts";
import { resource } from "./resource.ts";

/**
 * The Region of each key. `k3` lets a replica request a key that differs from its cluster's key.
 */
const KEYS: Readonly<Record<string, string>> = { k1: "us", k2: "eu", k3: "us" };

function requestsWith(key: string | null) {
  const words = `with.${key ?? "no.key"}`;
  const asked = { key, keyRegion: KEYS[key ?? ""] ?? "", region: "us", name: "cluster" };
  const request = { type: "request", via: "k1", ...asked };
  const copy = (name: string, of: string, how: object) => {
    const event = { ...request, as: "copy", name, of, ...how };
    return step(`${name}.is.made.${words}`, "k1", event, { copy: of, create: name });
  };
  return [
    step(`cluster.is.made.${words}`, "k1", { ...request, as: "create" }, { create: "cluster" }),
    step(`cluster.is.modified.${words}`, "cluster", { type: "modify", ...asked }),
    copy("replica", "cluster", { replica: true }),
    copy("snapshot", "cluster", { region: "eu" }),
    copy("restore", "snapshot", { region: "eu", restored: true }),
  ];
}

const DATA_KEY = { unwrap: "k1", unwrapped: "cluster", refused: "cluster" };

/**
 * A design that requests each resource with each key and with no key. `k1` may be disabled or
 * deleted.
 */
export const keys = (): Design => ({
  size:
    "a cluster, a replica, a snapshot and its restore in another Region; one of three keys, or none",
  header: Object.keys(KEYS).map((name) => ({
    kind: "key",
    name,
    region: KEYS[name],
    state: "enabled",
  })),
  shows: "key encrypt decrypt",
  actors: { k1: key, ...actorsOf(["cluster", "replica", "snapshot", "restore"], resource) },
  moves: [
    ...[...Object.keys(KEYS), null].flatMap(requestsWith),
    ...["disable", "enable", "delete"].map((type) =>
      step(`k1.is.${type}d`, "k1", { type, name: "k1", region: "us" })
    ),
    step("cluster.asks.for.its.key", "cluster", "open", DATA_KEY),
    step("seven.days.pass", "cluster", "sevenDays"),
  ],
});
