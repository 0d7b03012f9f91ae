/**
 * A model of a volume that grows as an observer sees it, and the events that its steps show.
 *
 * @module
 */
import type { GlobalState, Transition } from "../../checker/mod.ts";
import { type Group, NO_LSN, type PgId } from "../../model/basics.ts";
import {
  describeGrowth,
  engineIn,
  geometryIn,
  groupName,
  type GrowthBounds,
  type GrowthMachines,
  growthMachines,
  type GrowthMove,
  type GrowthSystem,
  growthSystem,
  isCreated,
  lastLsnOfPage,
} from "../../model/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import {
  groupEvents,
  pageAnswerOf,
  type SystemKind,
  threeCopyGroups,
} from "../observable_system.ts";
import { EMPTY_SOURCE, type ViewSource } from "../view_parts.ts";
import { NO_POINTS } from "../writer/view.ts";

/** The first groups of a volume, by name. */
function firstGroups(count: number): Readonly<Record<PgId, Group>> {
  return threeCopyGroups(Array.from({ length: count }, (_, nth) => groupName(nth)));
}

/** The view of a state. */
function growthViewSource({ bounds }: GrowthSystem, state: GlobalState): ViewSource {
  const isThere = isCreated(state);
  const { epoch, groups } = geometryIn(state);
  const log = () => engineIn(state, "writer").log;
  return {
    ...EMPTY_SOURCE,
    config: () => ({
      groups: isThere ? firstGroups(groups) : {},
      ...isThere && { sizeLimit: bounds.limit },
      declared: GROWTH_EVENT_KINDS,
    }),
    log: () => ({ records: log() }),
    points: () => ({
      ...NO_POINTS,
      vdl: log().at(-1)?.lsn ?? NO_LSN,
      epochs: {
        ...isThere && { geometry: epoch },
        ...geometryEpochOn(state, "writer"),
        ...geometryEpochOn(state, "replica"),
      },
    }),
    geometry: () => ({
      since: isThere ? epoch : 0,
      pages: Object.fromEntries(log().map(({ page, pg }) => [page, pg])),
    }),
  };
}

function geometryEpochOn(
  state: GlobalState,
  instance: "writer" | "replica",
): Record<string, number> {
  const { epoch } = engineIn(state, instance);
  return epoch === 0 ? {} : { [`geometry on ${instance}`]: epoch };
}

/** The kinds of events that its transitions can show. */
export const GROWTH_EVENT_KINDS: readonly EventKind[] = [
  "size-limit",
  "geometry-epoch",
  "group",
  "out-of-space",
  "write",
  "vdl",
  "read",
  "end",
];

/** The events of a step, in the order in which they become true. */
function growthEvents(system: GrowthSystem, { move, before, after }: Transition): TraceEvent[] {
  const { label } = move as GrowthMove;
  const { epoch: gepoch, groups } = geometryIn(after);
  switch (label.action) {
    case "create":
      return [
        { kind: "size-limit", groups: system.bounds.limit },
        { kind: "geometry-epoch", gepoch },
        ...groupEvents(firstGroups(groups)),
      ];
    case "grow":
      return [{ kind: "geometry-epoch", gepoch }, ...groupEvents(firstGroups(groups)).slice(-1)];
    case "refuse":
      return [{ kind: "out-of-space", instance: "writer" }];
    case "open":
    case "learn": {
      const { instance } = label;
      const { epoch } = engineIn(after, instance);
      return [{ kind: "geometry-epoch", gepoch: epoch, instance }];
    }
    case "write": {
      const { lsn, pg, prev, page, cpl } = engineIn(after, "writer").log.at(-1)!;
      return [{ kind: "write", lsn, pg, prev, page, cpl }, { kind: "vdl", lsn }];
    }
    case "read": {
      const { instance, page } = label;
      const { log } = engineIn(before, "writer");
      const { isNew } = pageAnswerOf<{ readonly isNew: boolean }>({ move, before, after });
      const lsn = isNew ? NO_LSN : lastLsnOfPage(log, page);
      return [{ kind: "read", page, at: log.at(-1)?.lsn ?? NO_LSN, instance, lsn }];
    }
    case "crash":
      return [];
  }
}

/** How the scopes in which a volume grows are made into systems. */
export const growthKind: SystemKind<GrowthBounds, GrowthMachines> = {
  kind: "growth",
  machinesFor: growthMachines,
  system(name, bounds, machines) {
    const system = growthSystem(name, bounds, machines);
    return {
      ...system,
      size: describeGrowth(bounds),
      eventKinds: GROWTH_EVENT_KINDS,
      eventsOf: (step) => growthEvents(system, step),
      viewSource: (state) => growthViewSource(system, state),
    };
  },
};
