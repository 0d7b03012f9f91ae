import { assertEquals } from "@std/assert";
import { describe, it } from "@std/testing/bdd";
import { explore, type GlobalState, stateProperties } from "../../checker/mod.ts";
import { hasEveryRecord, pageLsnAt } from "../backtrack/copy.ts";
import { historyVdl, isWriteQuorum, THREE_COPIES } from "../backtrack/history.ts";
import {
  backtrackIn,
  backtrackScopes,
  backtrackSystem,
  copyIn,
  historyIn,
} from "../backtrack/system.ts";

describe("every reachable state of", () => {
  /** Who knows the epoch of now, and has all, shows each page as history has it. */
  const isShown = (state: GlobalState) => {
    if (!state.local("history").matches("available")) return true;
    const { log } = historyIn(state);
    const { epoch } = backtrackIn(state);
    return THREE_COPIES.map((segment) => copyIn(state, segment))
      .filter((one) => one.undoneEpoch === epoch && hasEveryRecord(one, log))
      .every((one) =>
        log.every(({ page }) =>
          pageLsnAt(one, page, historyVdl({ log })) ===
            log.findLast((record) => record.page === page)!.lsn
        )
      );
  };

  /** Writes are taken to be durable at once: no scope may leave too few copies for that. */
  const isDurable = (state: GlobalState) =>
    isWriteQuorum(
      THREE_COPIES.filter((segment) =>
        hasEveryRecord(copyIn(state, segment), historyIn(state).log.slice(-1))
      ),
    );

  for (const [name, { bounds }] of Object.entries(backtrackScopes)) {
    it(`${name} has copies that show its history, and a write quorum for it`, () => {
      const { complete, violation } = explore(
        backtrackSystem(name, bounds),
        { properties: stateProperties({ isShown, isDurable }) },
      );
      assertEquals([violation, complete], [undefined, true]);
    });
  }
});
