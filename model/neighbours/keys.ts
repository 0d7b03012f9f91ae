/**
 * Encryption keys and encrypted resources. Source: User Guide (Encrypting Aurora resources).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { ignoring } from "../bounded_system.ts";
import { actorsOf, type Design, guardsSay, show, step, typed } from "./design.ts";

/** A user's request to create a named resource in a Region, with or without a key. */
interface Request {
  readonly name: string;
  readonly region: string;
  readonly key: string | null;
  readonly keyRegion: string;
  /** The source resource from which the new resource is created. */
  readonly of?: string;
  readonly replica?: true;
  readonly restored?: true;
  /**
   * The key actor that forwards the request as an event of type `as`. A disabled or deleted key
   * puts its name in `unusable`.
   */
  readonly via: string;
  readonly as: string;
  readonly unusable?: string;
}

/** An encryption key, which unwraps the data key only while enabled. */
export const key = setup({
  types: typed<object, Request>(),
  actions: {
    showState: show(
      "key",
      ({ event: { type, name, region } }) => ({ name, region, state: `${type}d` }),
    ),
    sendDataKey: emit({ type: "unwrapped" }),
    refuse: emit({ type: "refused" }),
    passOn: emit(({ event }) => ({ ...event, type: event.as })),
    passOnAsUnusable: emit(({ event }) => ({ ...event, type: event.as, unusable: event.via })),
  },
}).createMachine({
  id: "key",
  initial: "enabled",
  context: {},
  on: {
    ...ignoring("disable enable delete"),
    unwrap: { actions: "refuse" },
    request: { actions: "passOnAsUnusable" },
  },
  states: {
    enabled: {
      on: {
        disable: { target: "disabled", actions: "showState" },
        unwrap: { actions: "sendDataKey" },
        request: { actions: "passOn" },
      },
    },
    disabled: {
      on: {
        enable: { target: "enabled", actions: "showState" },
        delete: { target: "deleted", actions: "showState" },
      },
    },
    deleted: {},
  },
});

const SOURCE = "(User Guide: Encrypting Aurora resources)";

/** A cluster, replica or snapshot. A resource keeps the same key for its whole lifetime. */
export const resource = setup({
  types: typed<Pick<Request, "key">, Request>(),
  guards: {
    isSameKey: ({ context, event }) => event.key === context.key,
    staysEncrypted: ({ context, event }) => context.key === null || event.key !== null,
    suitsReplica: ({ context, event }) => !event.replica || event.key === context.key,
    addsKeyOnlyByRestore: ({ context, event }) =>
      context.key !== null || event.key === null || !!event.restored,
    areKeysEnabled: ({ context, event: { key, unusable } }) =>
      key !== unusable && context.key !== unusable,
    isLocalKey: ({ event }) => event.key === null || event.keyRegion === event.region,
    isEncrypted: ({ context }) => context.key !== null,
  },
  actions: {
    keepKey: assign(({ event: { key } }) => ({ key })),
    showKey: show("encrypt", ({ event: { name, key, region, of, replica, restored } }) => {
      return { name, region, key: key ?? undefined, of, replica, restored };
    }),
    sendContents: emit(({ event }) => ({ ...event, type: "create" })),
    askForDataKey: emit({ type: "unwrap" }),
    showDecryption: show("decrypt", ({ event }) => ({ key: event.from })),
  },
}).createMachine({
  id: "resource",
  meta: guardsSay({
    isSameKey: `Encryption is neither switched on or off nor given another key in place ${SOURCE}.`,
    staysEncrypted: `What is encrypted has no copy in the clear ${SOURCE}.`,
    suitsReplica: `A replica is encrypted as its cluster is ${SOURCE}.`,
    addsKeyOnlyByRestore: `What is in the clear gets a key only by a restore ${SOURCE}.`,
    areKeysEnabled: `Nothing is made or copied under a key that is disabled or deleted ${SOURCE}.`,
    isLocalKey: `A key serves only its own Region ${SOURCE}.`,
    isEncrypted: "Only what is encrypted asks for a key (a choice of the model).",
  }),
  initial: "absent",
  context: { key: null },
  on: ignoring("create modify copy open unwrapped refused sevenDays"),
  states: {
    absent: {
      on: {
        create: {
          guard: and(["isLocalKey", "areKeysEnabled"]),
          target: "available",
          actions: ["keepKey", "showKey"],
        },
      },
    },
    available: {
      on: {
        modify: { guard: "isSameKey", actions: ["keepKey", "showKey"] },
        copy: {
          guard: and(["staysEncrypted", "suitsReplica", "addsKeyOnlyByRestore", "areKeysEnabled"]),
          actions: "sendContents",
        },
        open: { guard: "isEncrypted", actions: "askForDataKey" },
        unwrapped: { actions: "showDecryption" },
        refused: "recoverable",
      },
    },
    recoverable: {
      on: {
        open: { actions: "askForDataKey" },
        unwrapped: { target: "available", actions: "showDecryption" },
        sevenDays: "inaccessible",
      },
    },
    inaccessible: {},
  },
});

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
