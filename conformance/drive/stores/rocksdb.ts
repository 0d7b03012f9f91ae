import { backups, type RestoreMode, RocksDatabase } from "npm:@harperfast/rocksdb-js@2.15.0";
import { defineStore, type Reads, Rejected } from "@redoubt/redoubt/drive";
import { removeAll, volumesOf } from "./helpers/volume_files.ts";

/** A volume is a database, a mark is a backup, and a clone is a checkpoint or a restored backup. */
function open(dir: string) {
  const { handles, get, replaceFiles } = volumesOf((volume) =>
    RocksDatabase.open(`${dir}/${volume}.db`)
  );
  function close(volume: string) {
    handles.get(volume)?.close();
    handles.delete(volume);
  }
  async function backupsOf(volume: string, mark: string) {
    const folder = `${dir}/${volume}.backups`;
    const all = (await backups.list(folder)).filter(({ appMetadata }) => appMetadata === mark);
    return { folder, ids: all.map(({ backupId }) => backupId) };
  }
  async function restore(volume: string, mark: string, into: string, mode: RestoreMode) {
    const { folder, ids } = await backupsOf(volume, mark);
    if (ids.length === 0) throw new Rejected(`the backup of ${mark} is gone or corrupt`);
    await replaceFiles(into, async () => {
      close(into);
      await backups.restore(folder, `${dir}/${into}.db`, { backupId: ids.at(-1)!, mode });
    });
  }
  return { dir, handles, get, close, backupsOf, restore };
}

const backtrackBy =
  (mode: RestoreMode) =>
  ({ restore }: ReturnType<typeof open>, { volume, mark }: { volume: string; mark: string }) =>
    restore(volume, mark, volume, mode);

export default defineStore({
  name: "RocksDB 11.13.2 (rocksdb-js 2.15.0)",
  deletes: true,
  open,
  close: ({ handles }) => handles.forEach((db) => db.close()),
  async transact({ get }, operations, { volume }) {
    const db = await get(volume);
    const reads = db.transactionSync((transaction) =>
      operations.flatMap(([kind, key, value, padded]) => {
        const list = transaction.getSync(key) ?? [];
        if (kind === "read") return [list];
        if (kind === "delete") transaction.removeSync(key);
        else transaction.putSync(key, [...list, padded ?? value]);
        return [];
      })
    );
    // The binding has no option to sync a write.
    db.syncWalSync();
    return reads as Reads;
  },
  mark: async ({ dir, get }, { volume, mark }) =>
    (await get(volume)).backup(`${dir}/${volume}.backups`, { metadata: mark }),
  async expire({ backupsOf }, { volume, mark }) {
    const { folder, ids } = await backupsOf(volume, mark);
    for (const id of ids) await backups.delete(folder, id);
  },
  backtrack: {
    "purge-all-files": backtrackBy("purgeAllFiles"),
    "keep-files-by-session": backtrackBy("keepLatestDbSessionIdFiles"),
    "keep-files-by-checksum": backtrackBy("verifyChecksum"),
  },
  async clone({ dir, get, restore }, { volume, as, mark }) {
    removeAll(dir, `${as}.db`);
    if (mark) await restore(volume, mark, as, "purgeAllFiles");
    else await (await get(volume)).createCheckpoint(`${dir}/${as}.db`);
  },
  delete({ dir, close }, { volume }) {
    close(volume);
    removeAll(dir, `${volume}.`);
  },
  maintenance: {
    flush: async ({ get }, { volume }) => (await get(volume)).flush(),
    compact: async ({ get }, { volume }) => (await get(volume)).compact({ bottommost: true }),
  },
});
