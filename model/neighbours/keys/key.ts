/**
 * An encryption key and its states. Source: User Guide (Encrypting Aurora resources).
 *
 * @module
 */
import { emit, setup } from "xstate";
import { ignoring } from "../../protocol/chart.ts";
import { show, typed } from "../design.ts";

/** An encryption key, which unwraps the data key only while enabled. */
export const key = rules().createMachine({
  id: "key",
  initial: "enabled",
  context: {},
  on: {
    ...ignoring("disable enable delete"),
    unwrap: { actions: "refuse" },
    request: { actions: "passOnAsUnusable" },
  },
  states: {
    enabled: {
      on: {
        disable: { target: "disabled", actions: "showState" },
        unwrap: { actions: "sendDataKey" },
        request: { actions: "passOn" },
      },
    },
    disabled: {
      on: {
        enable: { target: "enabled", actions: "showState" },
        delete: { target: "deleted", actions: "showState" },
      },
    },
    deleted: {},
  },
});

/** A user's request to create a named resource in a Region, with or without a key. */
export interface Request {
  readonly name: string;
  readonly region: string;
  readonly key: string | null;
  readonly keyRegion: string;
  /** The source resource from which the new resource is created. */
  readonly of?: string;
  readonly replica?: true;
  readonly restored?: true;
  /**
   * The key actor that forwards the request as an event of type `as`. A disabled or deleted key
   * puts its name in `unusable`.
   */
  readonly via: string;
  readonly as: string;
  readonly unusable?: string;
}

function rules() {
  return setup({
    types: typed<object, Request>(),
    actions: {
      showState: show(
        "key",
        ({ event: { type, name, region } }) => ({ name, region, state: `${type}d` }),
      ),
      sendDataKey: emit({ type: "unwrapped" }),
      refuse: emit({ type: "refused" }),
      passOn: emit(({ event }) => ({ ...event, type: event.as })),
      passOnAsUnusable: emit(({ event }) => ({ ...event, type: event.as, unusable: event.via })),
    },
  });
}
