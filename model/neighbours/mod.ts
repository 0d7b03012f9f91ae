/**
 * The designs that Aurora is compared with, and the services around an Aurora cluster.
 *
 * @module
 */
export { type Design, show, type Shown, type Update, type Workload, workloadOf } from "./design.ts";
export { adjudicator } from "./dsql/adjudicator.ts";
export { storage } from "./dsql/storage.ts";
export { dsql } from "./dsql/system.ts";
export { region, withinLimit } from "./global/region.ts";
export { session } from "./global/session.ts";
export { globalDatabase, globalForwarding, globalTakeover } from "./global/system.ts";
export { dueIn, executor, globalOrder, writerOf } from "./global_order.ts";
export { entriesOn, journal } from "./journal/journal.ts";
export { key } from "./keys/key.ts";
export { resource } from "./keys/resource.ts";
export { keys } from "./keys/system.ts";
export { manager } from "./locks/manager.ts";
export { locks } from "./locks/system.ts";
export { publisher } from "./logical/publisher.ts";
export { subscriber } from "./logical/subscriber.ts";
export { logical } from "./logical/system.ts";
export { applier } from "./mysql/applier.ts";
export { link } from "./mysql/link.ts";
export { pageWrite, primary } from "./mysql/primary.ts";
export { CHAINS, mysql } from "./mysql/system.ts";
export { server } from "./postgres/server.ts";
export { postgres } from "./postgres/system.ts";
export { heap, vacuum } from "./postgres/vacuum.ts";
export { scaler, serverless } from "./serverless.ts";
export { coordinator } from "./two_phase/coordinator.ts";
export { shard, SHARDS } from "./two_phase/shard.ts";
export { twoPhase } from "./two_phase/system.ts";
