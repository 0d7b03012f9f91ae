/**
 * An instance of a cluster: the statuses through which its cluster leads it. Source: User Guide
 * (Viewing DB instance status; Stopping and starting).
 *
 * @module
 */
import { setup } from "xstate";
import { ignoring } from "../ignored_events.ts";

export type InstanceEvent = {
  readonly type: "add" | "settle" | "modify" | "reboot" | "stop" | "start" | "delete";
};

/** The machine of an instance. Its cluster knows what it may do. */
export const instance = setup({
  types: { events: {} as InstanceEvent },
}).createMachine({
  id: "instance",
  initial: "absent",
  on: ignoring("add settle modify reboot stop start delete"),
  states: {
    absent: { on: { add: "creating" } },
    creating: { on: { settle: "available", delete: "deleting" } },
    available: {
      on: { modify: "modifying", reboot: "rebooting", stop: "stopping", delete: "deleting" },
    },
    modifying: { on: { settle: "available" } },
    rebooting: { on: { settle: "available" } },
    stopping: { on: { settle: "stopped" } },
    stopped: { on: { start: "starting" } },
    starting: { on: { settle: "available" } },
    deleting: { on: { settle: "deleted" } },
    // Its name is free again.
    deleted: { on: { add: "creating" } },
  },
});
