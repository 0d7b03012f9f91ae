/**
 * The bucket of the scopes of backups, and the faults of that bucket and of the archiver.
 *
 * @module
 */
import { and, assign, setup } from "xstate";
import type { LocalState, Move } from "../checker/mod.ts";
import { answerOf, type BucketObjects, objectsAfter } from "../hosting/bucket.ts";
import { emitAll, guardsSay } from "../protocol/chart.ts";
import {
  ARCHIVER,
  BUCKET,
  type BucketRequest,
  type Emitted,
  senderOf,
} from "../protocol/messages.ts";
import { to } from "./bounded_system.ts";
import { give } from "./deliveries.ts";

/** The objects of later attempts are never lost or damaged. */
const MOST_ATTEMPTS = 16;

/** `stored` is an answer that comes back to the bucket, and so never reaches the archiver. */
interface BucketFault {
  readonly type: "lose" | "damage" | "stored";
  readonly attempt?: number;
}

interface BucketContext {
  /** All objects that are written and not removed, also one that a fault has hit. */
  readonly objects: BucketObjects;
  readonly fault?: BucketFault;
}

/** The objects as a request finds them. */
function objectsLeft({ objects, fault }: BucketContext): BucketObjects {
  return Object.fromEntries(
    Object.entries(objects).flatMap(([name, object]) => {
      if (object.key.attempt !== fault?.attempt) return [[name, object]];
      return fault.type === "damage" ? [[name, { ...object, isDamaged: true }]] : [];
    }),
  );
}

const HARM = { guard: and(["isFirstFault", "hasObject"]), actions: "noteFault" } as const;

/** A bucket that carries out each request at once, and fails at most once. */
export const bucket = setup({
  types: {
    context: {} as BucketContext,
    events: {} as BucketRequest | BucketFault,
    emitted: {} as Emitted,
  },
  guards: {
    isFirstFault: ({ context }) => context.fault === undefined,
    hasObject: ({ context, event }) =>
      Object.values(context.objects).some(({ key }) =>
        key.attempt === (event as BucketFault).attempt
      ),
  },
  actions: {
    answer: emitAll(({ context, event }): Emitted[] => {
      const request = event as BucketRequest;
      return [{ ...answerOf(objectsLeft(context), request), address: senderOf(request) }];
    }),
    apply: assign(({ context, event }) => (
      { objects: objectsAfter(context.objects, event as BucketRequest) }
    )),
    noteFault: assign(({ event }) => {
      const { type, attempt } = event as BucketFault;
      return { fault: { type, ...attempt && { attempt } } };
    }),
  },
}).createMachine({
  id: "bucket",
  context: { objects: {} },
  on: {
    put: { actions: ["apply", "answer"] },
    remove: { actions: ["apply", "answer"] },
    get: { actions: "answer" },
    list: { actions: "answer" },
    find: { actions: "answer" },
    lose: HARM,
    damage: HARM,
    stored: { guard: "isFirstFault", actions: "noteFault" },
  },
  meta: guardsSay({
    isFirstFault: "A bucket fails at most once (a bound of the model).",
    hasObject: "Only an object that exists is lost or damaged (a choice of the model).",
  }),
});

const isIdle = (archiver: LocalState) => archiver.matches("idle");

const isInFirstLife = ({ context }: LocalState) => context.life === "first";

const hasAllObjects = ({ context }: LocalState) => context.fault?.attempt === undefined;

/**
 * The faults of a backup. Either the bucket loses or damages an object, and audits may follow, or the
 * archiver restarts, before or after a write without an answer. `archiving` has the archiver's moves.
 */
export function backupFaults(archiving: readonly Move[]): Move[] {
  const harms = Array.from({ length: MOST_ATTEMPTS }, (_, nth) => nth + 1).flatMap((attempt) =>
    ["lose", "damage"].map((type): Move => ({
      name: `bucket.${type}s.object.${attempt}`,
      plan: (state) =>
        state.part(ARCHIVER, isInFirstLife) ? [to(BUCKET, type, { attempt })] : undefined,
    }))
  );
  const unanswered = archiving.map(({ name, plan }): Move => ({
    name: `${name}.and.the.answer.is.lost`,
    plan: (state) =>
      plan(state)?.filter(({ routes }) => routes?.["stored"])
        .map((delivery) => ({ ...delivery, routes: { ...delivery.routes, stored: BUCKET } })),
  }));
  const restart: Move = {
    name: "archiver.restarts",
    plan: (state) =>
      state.part(ARCHIVER, isInFirstLife) && state.part(BUCKET, hasAllObjects)
        ? [give(ARCHIVER, { type: "mount", disk: "second" })]
        : undefined,
  };
  const audit: Move = {
    name: "operator.asks.for.an.audit",
    plan: (state) =>
      state.part(ARCHIVER, isIdle) && !state.part(BUCKET, hasAllObjects)
        ? [give(ARCHIVER, { type: "audit" })]
        : undefined,
  };
  return [...[...harms, ...unanswered, restart].map((move) => ({ ...move, fault: true })), audit];
}
