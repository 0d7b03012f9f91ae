/**
 * Facts about faults: crashes, pauses, lost AZs and partitions.
 *
 * @module
 */
import type { EventKind, TraceEvent } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import { given, or, type Truth } from "../truth.ts";

/** The faults of all nodes. Undeclared fault kinds are assumed absent, except for crashes. */
export class Faults extends Part {
  static readonly isShared = true;
  static readonly kinds = [
    ...["crash", "restart", "freeze", "thaw", "az-down", "az-up", "partition", "heal"] as const,
    "open" as const,
  ];
  /** For each node, the volumes for which the node is down. `undefined` means all volumes. */
  private readonly crashed = this.table<readonly (string | undefined)[]>([], []);
  private readonly frozen = this.table([], false);
  private readonly lostAzs = this.table([], false);
  private readonly partitioned = this.timeline<readonly string[]>([]);

  apply(event: TraceEvent): void {
    switch (event.kind) {
      case "crash":
      case "restart": {
        const { node, volume } = event;
        const others = this.crashed.latest(node).filter((one) => one && volume && one !== volume);
        this.frozen.set(node, false);
        return this.crashed.set(node, event.kind === "crash" ? [...others, volume] : others);
      }
      case "open":
        return this.crashed.set(event.instance, []);
      case "freeze":
      case "thaw":
        return this.frozen.set(event.node, event.kind === "freeze");
      case "az-down":
      case "az-up":
        return this.lostAzs.set(event.az, event.kind === "az-down");
      case "partition":
        return this.partitioned.set([...this.partitioned.latest, ...event.nodes]);
      case "heal":
        return this.partitioned.set([]);
    }
  }

  override forget(): void {
    this.crashed.deleteWhere((volumes) => volumes.length === 0);
    for (const table of [this.frozen, this.lostAzs]) table.deleteWhere((isOn) => !isOn);
  }

  /**
   * Whether a recorded fault still lasts. Unknown unless the events that end it are recorded too.
   */
  private lasts(isRecorded: boolean, end: EventKind): Truth {
    return isRecorded && (this.gap(end) ?? true);
  }

  /** Has a node crashed, and not restarted? */
  isCrashed(node: string): Truth {
    const applies = (one?: string) => !one || one === this.line.event.volume;
    return given(
      this.crashed.recorded(node),
      (volumes) => this.lasts(volumes.some(applies), "restart") || (this.gap("crash") ?? false),
    );
  }

  /** Is a node paused? */
  isFrozen(node: string): Truth {
    return given(this.frozen.recorded(node), (isFrozen) => this.lasts(isFrozen, "thaw"));
  }

  /** Is an AZ down? */
  isAzDown(az: string): Truth {
    return given(this.lostAzs.recorded(az), (isDown) => this.lasts(isDown, "az-up"));
  }

  /** Is a node cut off by a partition that has not healed? */
  isPartitioned(node: string): Truth {
    return given(this.partitioned.get(), (nodes) => this.lasts(nodes.includes(node), "heal"));
  }

  /** Whether a node is unreachable: crashed, paused, partitioned, or in an AZ that is down. */
  isDown(node: string, az?: string): Truth {
    const isAzDown = az !== undefined && this.isAzDown(az);
    return or(this.isCrashed(node), this.isFrozen(node), this.isPartitioned(node), isAzDown);
  }
}
