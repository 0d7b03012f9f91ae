/**
 * A claim about the storage, its formal readings, and the evidence that decides each of them. No
 * verdict is written down here: `trial.ts` computes it.
 *
 * @module
 */
import type { EventKind, EventOf } from "../../traces/mod.ts";
import type { Figures } from "../comparison/compare.ts";
import type { Facts, Finding } from "../monitor/mod.ts";
import type { Witness } from "../catalogue/witness.ts";

/** An event in a situation: a witness by its id, or one that is described on the spot. */
export type Situation = string | Pick<Witness, "on" | "seen">;

/** A condition on a state: a refuted claim by its id, or a function that says what is wrong. */
export type Condition = string | ((facts: Facts) => Finding);

/** What was found, and whether that bears the reading out; null where nothing can tell. */
export type Count = readonly [isTrue: boolean | null, found: string];

/** The figures of the comparison for the design with a name. */
export type Measured = (design: string) => Required<Figures>;

/** One statement that is true or false, and the evidence that decides it. */
export type Reading =
  & { readonly says: string }
  & Readonly<
    | { kind: "holds" | "breaks"; scope: string; code: string; mutant: string | undefined }
    | { kind: "sometimes" | "never"; scope: string; situation: Situation }
    | { kind: "always"; scope: string; condition: Condition }
    | { kind: "enumeration" | "measurement" | "source"; count: (measured: Measured) => Count }
  >;

/** What somebody has said, or a point on which the sources disagree or are silent. */
export interface Claim {
  /** The number of its document and its number there, such as `1-7`; `c-7` for a design choice. */
  readonly id: string;
  /** In a few words of our own. */
  readonly says: string;
  /** Who says so. */
  readonly source: string;
  /** All that it says. Of a design choice: the reading that the model takes, then the other. */
  readonly readings: readonly Reading[];
  /** What is exactly true, with its source, where the claim is not. */
  readonly instead?: string;
}

/** The id and the words of a head such as `1-7 Writes go on.` */
export function headOf(head: string): Pick<Claim, "id" | "says"> {
  const [id, ...words] = head.split(" ");
  return { id: id!, says: words.join(" ") };
}

/** The claims of one document, by their heads. A text after the readings is what is true instead. */
export function claimsOf(source: string, claims: Record<string, (Reading | string)[]>): Claim[] {
  return Object.entries(claims).map(([head, parts]) => {
    const readings = parts.filter((part) => typeof part !== "string");
    const instead = parts.find((part) => typeof part === "string");
    return { ...headOf(head), source, readings, ...instead && { instead } };
  });
}

/** A statement, and the ways to decide it. */
export const that = (says: string) => ({
  /** Invariants (`C2`, the family `D1`, or `K1 and P1a`) hold in a scope, or for a mutant. */
  holds(code: string, scope: string, mutant?: string): Reading {
    return { kind: "holds", says, code, scope, mutant };
  },
  /** A mutant violates an invariant: the rule that it replaces is needed. */
  breaks(code: string, scope: string, mutant: string): Reading {
    return { kind: "breaks", says, code, scope, mutant };
  },
  sometimes(scope: string, situation: Situation): Reading {
    return { kind: "sometimes", says, scope, situation };
  },
  never(scope: string, situation: Situation): Reading {
    return { kind: "never", says, scope, situation };
  },
  always(scope: string, condition: Condition): Reading {
    return { kind: "always", says, scope, condition };
  },
  /** All cases are listed, or figures are worked out. */
  counted: (count: () => Count): Reading => ({ kind: "enumeration", says, count }),
  /** The comparison of the designs decides. */
  measured: (count: (of: Measured) => Count): Reading => ({ kind: "measurement", says, count }),
  /** There, a figure of one design is below that of another. */
  less(one: string, other: string, figure: (of: Required<Figures>) => number): Reading {
    return this.measured((of) => {
      const [ours, theirs] = [figure(of(one)), figure(of(other))];
      return [ours < theirs, `${ours} for ${one}, ${theirs} for ${other}`];
    });
  },
  /** Nothing can be run: a source confirms it, contradicts it or, for null, none can tell. */
  bySource: (...found: Count): Reading => ({ kind: "source", says, count: () => found }),
});

/** An event of a kind; `facts` are as of the moment before it. */
export function on<Kind extends EventKind>(
  kind: Kind,
  seen: (facts: Facts, event: EventOf<Kind>) => Finding = () => true,
): Situation {
  return { on: kind, seen: seen as Witness["seen"] };
}
