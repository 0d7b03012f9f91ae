/**
 * Witnesses of clones.
 *
 * @module
 */
import { NO_LSN, type PageId, type PhysicalId } from "../../model/basics.ts";
import { FAMILY_SEGMENT } from "../../model/mod.ts";
import type { Volume } from "../monitor/facts/catalog.ts";
import type { Placement } from "../monitor/facts/physical.ts";
import { each, type Facts, type Finding, given, isFalse, type Known } from "../monitor/mod.ts";
import type { RefutedClaim, WitnessDefinition } from "./witness.ts";

function placementOf(
  { catalog, physical }: Facts,
  page: PageId,
  volume = catalog.current,
): Known<Placement | undefined> {
  return physical.placementOf(volume, page, FAMILY_SEGMENT);
}

/** Does a volume other than the current one point at a physical page? */
function isShared({ catalog, physical }: Facts, name: PhysicalId): boolean {
  return isFalse(physical.eachNeed(name, ({ volume }) => volume === catalog.current));
}

/** The root of a family and all its copy-on-write descendants, including deleted volumes. */
function familyOf({ catalog }: Facts, family = catalog.current.family): Volume[] {
  const volumes = [catalog.entryOf(family.root)];
  for (const { clones } of volumes) volumes.push(...clones);
  return volumes;
}

export const cloneWitnesses: readonly WitnessDefinition[] = [
  {
    id: "page-copied-on-write",
    summary: "A volume gets a page of its own where it shared one.",
    scopes: ["clone", "clone-of-clone"],
    on: "page",
    seen: (facts, { page, physical }) =>
      given(
        placementOf(facts, page),
        (old) =>
          old !== undefined && isShared(facts, old.physical.name) &&
          facts.physical.contentOf(physical, page) === undefined,
      ),
  },
  {
    id: "source-goes-on-with-a-long-mini-transaction",
    summary: "A volume that was cloned begins a mini-transaction of several records.",
    scopes: ["clone"],
    on: "write",
    seen: ({ catalog }, { cpl }) => !cpl && catalog.current.clones.length > 0,
  },
  {
    id: "last-sharer-writes-in-place",
    summary: "A clone changes an inherited page in place, since no other volume points at it.",
    scopes: ["clone-of-clone"],
    on: "page",
    seen: (facts, { page, physical, lsn }) =>
      given(placementOf(facts, page), (old) => {
        const { origin } = facts.log;
        return old?.physical.name === physical && origin !== undefined &&
          old.version.lsn <= origin.lsn && lsn! > origin.lsn;
      }),
  },
  {
    id: "clone-reads-what-a-deleted-source-wrote",
    summary: "A clone reads what its source wrote, after that was deleted.",
    scopes: ["clone", "clone-of-clone"],
    on: "read",
    seen: ({ catalog, log }, { lsn }) =>
      catalog.current.parent?.deleted !== undefined && lsn! > NO_LSN && lsn! <= log.origin!.lsn,
  },
  {
    id: "volume-cloned-twice",
    summary: "A volume that has a clone gets another.",
    scopes: ["clone-limit"],
    on: "clone",
    seen: ({ catalog }) => given(catalog.current.family.clones.get(), (count) => count > 0),
  },
  {
    id: "page-freed-with-the-last-of-two-volumes",
    summary: "A page is freed when two volumes are deleted, and no sooner.",
    scopes: ["clone", "clone-of-clone"],
    on: "free",
    seen: (facts) =>
      familyOf(facts, facts.catalog.familyNamed("v1")).filter(({ deleted }) => deleted).length > 1,
  },
  {
    id: "source-rewound-behind-its-clone",
    summary: "A volume goes back to before another was cloned from it.",
    scopes: ["clone-rewound"],
    on: "backtrack",
    seen: ({ catalog }, { actual }) =>
      catalog.current.clones.some(({ naming }) => actual < naming.origin!.lsn),
  },
  {
    id: "clone-rewound-to-its-fork",
    summary: "A clone goes back to the point at which it was made.",
    scopes: ["clone-rewound"],
    on: "backtrack",
    seen: ({ log }, { actual }) => log.origin?.lsn === actual,
  },
  {
    id: "family-charged-for-a-copied-page",
    summary: "A family is charged for more than one version of its pages.",
    scopes: ["clone-of-clone"],
    on: "usage",
    seen: (_, { pages }) => pages > 1,
  },
];

export const refutedAboutClones: readonly RefutedClaim[] = [
  {
    id: "updates-of-the-source-appear-in-the-clone",
    summary: "What is updated in a volume later appears in its clone, too; what is added does not.",
    claimedBy: "notes on two talks about Aurora",
    instead:
      "Neither does: each side gets a page of its own where it writes (User Guide, Cloning).",
    scope: "clone-of-clone",
    path: ["v1.is.created", "v1.writes", "v2.clones.v1", "v1.writes", "v1.collects"],
    holds: (facts) =>
      each(
        familyOf(facts, facts.catalog.familyNamed("v1")),
        (volume) => followsItsSource(facts, volume),
      ) ?? true,
  },
];

/** Whether every page that a clone has not written has the source's current version. */
function followsItsSource(facts: Facts, clone: Volume): Finding {
  const { parent, naming: { origin } } = clone;
  return parent &&
    facts.log.each(
      NO_LSN,
      origin!,
      ({ write: { page } }) =>
        given(
          placementOf(facts, page!, clone),
          (own) =>
            given(
              placementOf(facts, page!, parent),
              (now) =>
                !own || !now || own.version.lsn > origin!.lsn || now.version.lsn <= origin!.lsn,
            ),
        ),
    );
}
