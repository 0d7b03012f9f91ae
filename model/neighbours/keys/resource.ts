/**
 * A resource that may be encrypted. Source: User Guide (Encrypting Aurora resources).
 *
 * @module
 */
import { and, assign, emit, setup } from "xstate";
import { guardsSay, ignoring } from "../../protocol/chart.ts";
import { show, typed } from "../design.ts";
import type { Request } from "./key.ts";

const SOURCE = "(User Guide: Encrypting Aurora resources)";

/** A cluster, replica or snapshot. A resource keeps the same key for its whole lifetime. */
export const resource = rules().createMachine({
  id: "resource",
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
  meta: guardsSay({
    isSameKey: `Encryption is neither switched on or off nor given another key in place ${SOURCE}.`,
    staysEncrypted: `An encrypted resource has no unencrypted copy ${SOURCE}.`,
    suitsReplica: `A replica is encrypted as its cluster is ${SOURCE}.`,
    addsKeyOnlyByRestore: `An unencrypted resource gets a key only by a restore ${SOURCE}.`,
    areKeysEnabled: `Nothing is made or copied under a key that is disabled or deleted ${SOURCE}.`,
    isLocalKey: `A key serves only its own Region ${SOURCE}.`,
    isEncrypted: "Only an encrypted resource asks for a key (a choice of the model).",
  }),
});

function rules() {
  return setup({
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
  });
}
