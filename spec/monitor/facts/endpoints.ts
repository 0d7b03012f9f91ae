/**
 * Facts about the endpoints of a cluster.
 *
 * @module
 */
import type { EventOf, TraceEvent } from "../../../traces/mod.ts";
import { Part } from "../part.ts";
import type { Known } from "../truth.ts";

/** The endpoints of a cluster, and the instances that they route to. */
export class Endpoints extends Part {
  static readonly kinds = ["endpoint", "custom-endpoint"] as const;
  private readonly routes = this.table<EventOf<"endpoint"> | undefined>([], undefined);
  private readonly definitions = this.table<EventOf<"custom-endpoint"> | undefined>([], undefined);
  private readonly owners = this.table<string | undefined>([], undefined);

  apply(event: TraceEvent): void {
    if (event.kind === "custom-endpoint") this.definitions.set(event.name, event);
    if (event.kind !== "endpoint") return;
    const { name, role, instances } = event;
    this.routes.set(name, event);
    if (role === "instance") this.owners.set(name, this.owners.latest(name) ?? instances?.[0]);
  }

  /** The endpoints that any line has routed. */
  names(): Iterable<string> {
    return this.routes.keys();
  }

  /** The last line that routed an endpoint. */
  routeOf(name: string): Known<EventOf<"endpoint"> | undefined> {
    return this.gap("endpoint") ?? this.routes.recorded(name);
  }

  /** The last line that defined a custom endpoint. */
  definitionOf(name: string): Known<EventOf<"custom-endpoint"> | undefined> {
    return this.gap("custom-endpoint") ?? this.definitions.recorded(name);
  }

  /** The instance that an instance endpoint belongs to: its first target. */
  ownerOf(name: string): Known<string | undefined> {
    return this.owners.recorded(name);
  }
}
