/**
 * The refinement mapping of volume growth.
 *
 * @module
 */
import type { Transition } from "../../model/checker/mod.ts";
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
  lastLsnOfPage,
} from "../../model/service/mod.ts";
import type { EventKind, TraceEvent } from "../../traces/mod.ts";
import {
  groupEvents,
  pageAnswerOf,
  type SystemKind,
  threeCopyGroups,
} from "./observable_system.ts";

/** The first groups of a volume, by name. */
function firstGroups(count: number): Readonly<Record<PgId, Group>> {
  return threeCopyGroups(Array.from({ length: count }, (_, nth) => groupName(nth)));
}

/** The events of writing a record. In this model, a record is durable as soon as it is written. */
function writeEvents(
  { lsn, pg, prev, page, cpl }: ReturnType<typeof engineIn>["log"][number],
): TraceEvent[] {
  return [{ kind: "write", lsn, pg, prev, vprev: lsn - 1n, page, cpl }, { kind: "vdl", lsn }];
}

/** The event kinds that the growth model can produce. */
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
    case "write":
      return writeEvents(engineIn(after, "writer").log.at(-1)!);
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

/** Builds the systems of the volume growth scopes. */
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
    };
  },
};
