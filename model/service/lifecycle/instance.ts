/**
 * The statuses of an instance, whose transitions are driven by its cluster. Source: User Guide
 * (Viewing DB instance status; Stopping and starting).
 *
 * @module
 */
import { emit, setup } from "xstate";
import { ignoring } from "../../protocol/chart.ts";

const DELETE = { target: "deleting", actions: "sendLeave" } as const;

/** The machine of an instance. The guards for its transitions are in the `lifecycle` machine. */
export const instance = rules().createMachine({
  id: "instance",
  initial: "absent",
  on: ignoring("add settle modify reboot stop start delete"),
  states: {
    absent: { on: { add: "creating" } },
    creating: { on: { settle: { target: "available", actions: "sendJoin" }, delete: DELETE } },
    available: {
      on: { modify: "modifying", reboot: "rebooting", stop: "stopping", delete: DELETE },
    },
    modifying: { on: { settle: "available" } },
    rebooting: { on: { settle: "available" } },
    stopping: { on: { settle: { target: "stopped", actions: "sendHalted" } } },
    stopped: { on: { start: "starting" } },
    starting: { on: { settle: { target: "available", actions: "sendRunning" } } },
    deleting: { on: { settle: "deleted" } },
    // The name of a deleted instance can be reused.
    deleted: { on: { add: "creating" } },
  },
});

export type InstanceEvent = {
  readonly type: "add" | "settle" | "modify" | "reboot" | "stop" | "start" | "delete";
};

function rules() {
  return setup({
    types: { events: {} as InstanceEvent },
    actions: {
      sendJoin: emit({ type: "join" }),
      sendLeave: emit({ type: "leave" }),
      sendHalted: emit({ type: "halted" }),
      sendRunning: emit({ type: "running" }),
    },
  });
}
