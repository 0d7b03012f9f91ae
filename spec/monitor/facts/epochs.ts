/**
 * Facts about the epochs of one segment, or of the metadata service, and about the annulled
 * ranges that the segment knows. Source: S17 §4.3, S18 §2.4.
 *
 * @module
 */
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import { Part, segmentOf } from "../part.ts";
import { given, type Known, or, type Truth, Unknown } from "../truth.ts";
import type { Annulment } from "./recoveries.ts";

type Truncations = readonly EventOf<"truncate">[];

/** The volume epoch of a segment; with the empty key, of the metadata service. */
export class Epochs extends Part {
  static readonly kinds = [
    ...["volume-epoch", "membership-epoch"] as const,
    ...["truncate", "disk-loss", "discard"] as const,
  ];
  static readonly ignores = (event: TraceEvent): boolean =>
    event.kind === "membership-epoch" && event.seg === undefined;
  static readonly keyOf = (event: TraceEvent): string => segmentOf(event) ?? "";

  private readonly installed = this.timeline(0);
  private readonly highest = this.timeline(0);
  private readonly membershipEpoch = this.timeline(0);
  /** The first epoch that the trace shows. */
  private readonly first = this.timeline(0);
  /** The truncations of the highest epoch that has any. */
  private readonly truncations = this.timeline<Truncations>([]);
  /** The truncations that were stored on the most recently lost disk. */
  private readonly lost = this.timeline<Truncations>([]);

  apply(event: TraceEvent): void {
    if (event.kind === "volume-epoch") {
      this.installed.set(event.vepoch);
      if (this.first.latest === 0) this.first.set(event.vepoch);
      if (event.vepoch > this.highest.latest) this.highest.set(event.vepoch);
    } else if (event.kind === "membership-epoch") this.membershipEpoch.set(event.mepoch);
    else if (event.kind === "truncate") {
      const known = this.truncations.latest;
      if (event.vepoch < (known[0]?.vepoch ?? 0)) return;
      const isKept = ({ vepoch, from, to }: EventOf<"truncate">) =>
        vepoch === event.vepoch && (from < event.from || to > event.to);
      this.truncations.set([event, ...known.filter(isKept)]);
    } else {
      this.installed.set(0);
      this.membershipEpoch.set(0);
      if (this.truncations.latest.length > 0) this.lost.set(this.truncations.latest);
      this.truncations.set([]);
    }
  }

  override forget(): void {
    if (this.unknownStart === undefined) this.first.set(0);
  }

  /** The last recorded epoch; 0 if none is recorded, or if the disk was lost since. */
  current(): Known<number> {
    return this.installed.get();
  }

  /** Like {@link current}, of the membership epoch. */
  membership(): Known<number> {
    return this.membershipEpoch.get();
  }

  /** Does the segment's present disk show an epoch or a higher one, as installed or in a truncation? */
  isAtLeast(vepoch: number): Truth {
    return or(
      given(this.current(), (installed) => installed >= vepoch),
      given(this.truncations.get(), ([latest]) => (latest?.vepoch ?? 0) >= vepoch),
    );
  }

  /** Has this epoch, or a higher one, ever been installed? */
  hasReached(vepoch: number): Truth {
    return given(
      this.highest.get(),
      (highest) => highest >= vepoch || this.mayBeUnrecorded("volume-epoch", vepoch),
    );
  }

  /**
   * The epoch of the latest recovery whose annulled range the segment knows; 0 if there is none.
   */
  get truncationEpoch(): number {
    return this.truncations.most[0]?.vepoch ?? 0;
  }

  /** Has the segment stored the range of a recovery, even if it has lost its disk since? */
  hasStored(recovery: Annulment): Truth {
    const isKnown = this.covers(this.truncations.get(), recovery);
    return or(isKnown, this.covers(this.lost.get(), recovery));
  }

  private covers(
    truncations: Known<Truncations>,
    { vepoch, from, to }: Annulment,
  ): Truth {
    // Compare epochs as well as ranges: an earlier recovery may have annulled the same range, and a
    // `truncate` line may list only the LSNs that the segment dropped.
    const covers = (known: EventOf<"truncate">) =>
      known.vepoch > vepoch || known.to >= to && (known.from <= from || known.vepoch === vepoch);
    return given(
      truncations,
      (known) => known.some(covers) || this.mayBeUnrecorded("truncate", vepoch),
    );
  }

  private mayBeUnrecorded(kind: "volume-epoch" | "truncate", vepoch: number): Truth {
    const { recording, key } = this.context;
    if (this.gap(kind)) return this.gap(kind)!;
    if (recording.unrecordedSegments.has(key)) return new Unknown(`record the events of ${key}`);
    // No event of an epoch can precede the line that raises the epoch.
    if (this.unknownStart === undefined) return false;
    const service = this.part(Epochs, "");
    const isRaisedInTrace = service.first.latest <= vepoch && vepoch <= service.highest.least;
    return !isRaisedInTrace && this.unknownStart;
  }
}
