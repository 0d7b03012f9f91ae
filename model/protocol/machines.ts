/**
 * One instance of each machine of the protocol, for reading its chart and the names of its rules.
 * Neither depends on the machine's configuration.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { archiver } from "./archiver.ts";
import { clone } from "./clone.ts";
import { controlPlane } from "./control_plane.ts";
import { failover } from "./failover.ts";
import { layers } from "./layers.ts";
import { membership } from "./membership.ts";
import { recovery } from "./recovery.ts";
import { replica } from "./replica.ts";
import { restore } from "./restore.ts";
import { segment } from "./segment.ts";
import { volume } from "./volume.ts";
import { watchdog } from "./watchdog.ts";
import { writer } from "./writer.ts";

/** The machines of the protocol, by name. */
export const protocolMachines = () =>
  ({
    volume,
    segment,
    layers,
    writer: writer({ groups: {}, workload: [], lal: 0n }),
    recovery: recovery({ groups: {}, lal: 0n }),
    watchdog: watchdog({ groups: {} }),
    failover: failover({ instances: {}, writer: "" }),
    clone,
    archiver: archiver({ groups: {}, retention: 1, grace: 1, mostMarks: 1, mostManifests: 1 }),
    restore,
    replica,
    controlPlane: controlPlane({ pg: "p1", members: [], placement: {} }),
    membership: membership({ pg: "p1", members: [], placement: {} }),
  }) satisfies Record<string, AnyStateMachine>;
