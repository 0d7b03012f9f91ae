/**
 * Two connections of a library, of which one may act on what it last saw.
 *
 * @module
 */
import type { Episode } from "./draft.ts";
import { type Subject, verb } from "./subject.ts";
import { commitStep } from "./walk.ts";

const use = verb({
  name: "use",
  takes: ["connection"],
  example: "use c1",
  meaning: "the next requests go to this connection: `c1`, `c2` or `any`",
  title: "stale connection",
  move: {
    kind: "load",
    weight: 3,
    draw: (draft) => ({ connection: draft.pick(["c1", "c2", "any"])! }),
  },
  whyUnavailable: ({ connections }) =>
    connections ? undefined : "the store does not declare `connections`",
  inWords: ({ connection }) =>
    `Use ${connection === "any" ? "both connections" : `the connection ${connection}`}.`,
  take({ connection }, { session, session: { clients } }) {
    if (connection === clients.connections.inUse) return;
    session.count("use");
    clients.workload.wake();
    clients.connections.inUse = connection;
  },
});

const IDLE_CONNECTION: Episode = {
  name: "idle-connection",
  summary:
    "One connection sits idle while the other commits or runs an operation, and then acts itself.",
  weight: 3,
  draw(draft) {
    const commit = () => commitStep(draft.upTo(3));
    const act = () => draft.add(draft.chance(0.6) && draft.propose("operation") || commit());
    // Without clients, the step alone decides what the stale connection does first.
    draft.withoutClients(() => {
      draft.add({ do: "use", connection: "c2" }, commit(), { do: "use", connection: "c1" });
      for (let left = draft.upTo(3); left > 0; left--) act();
      draft.add({ do: "use", connection: "c2" });
      act();
    });
  },
};

export const CONNECTIONS: Subject = {
  name: "stale-connections",
  summary: "two connections, of which one sits idle",
  mechanism: "ordered commit",
  about: [use.name],
  verbs: [use],
  episodes: [IDLE_CONNECTION],
};
