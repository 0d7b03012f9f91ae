/**
 * Checks a volume whose segments have gone back to an old copy of their disks, while its metadata has
 * not. That happens if the directory of a running cluster is copied. Commits may then be lost, but a
 * writer that opened without the last mark would give other records the LSNs of marks and backups.
 *
 * @module
 */
import { type Lsn, NO_LSN, type ProtocolStep } from "../../model/basics.ts";
import type { VolumeContext } from "../../model/mod.ts";
import {
  type ClusterEvent,
  type ClusterObserver,
  inspect,
  type SimulatedVolume,
} from "../../model/simulation/mod.ts";
import type { PageCheck } from "./page_check.ts";
import type { BrokenProperty } from "./properties.ts";

/** Follows the recovery of the volume whose disks were rolled back. */
export class OldDisksCheck implements ClusterObserver {
  /** The first writer that has opened without the last mark. */
  wrong: BrokenProperty | undefined;
  /** The volume whose disks were rolled back, if any, and its last mark at that time. */
  rolledBack: { readonly volume: SimulatedVolume; readonly mark: Lsn } | undefined;
  readonly #log: Pick<PageCheck, "isAncestor">;

  constructor(log: Pick<PageCheck, "isAncestor">) {
    this.#log = log;
  }

  onEvent(event: ClusterEvent): void {
    if (event.type !== "rollBack") return;
    const { volume } = event;
    const { backlog } = inspect(volume).context<VolumeContext>("volume");
    this.rolledBack = { volume, mark: backlog?.at(-1)?.lsn ?? NO_LSN };
  }

  onStep(volume: SimulatedVolume, { machine, event, after }: ProtocolStep): void {
    if (volume !== this.rolledBack?.volume || machine !== "writer" || event.type !== "open") return;
    const { mark } = this.rolledBack;
    const { vdl } = after.context;
    if (this.#log.isAncestor(volume, mark, vdl)) return;
    const why = `in ${volume.name}, a writer opens at LSN ${vdl}, without the mark at LSN ${mark}`;
    this.wrong ??= { property: "opens-with-its-last-mark", why };
  }
}
