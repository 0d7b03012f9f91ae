import { open } from "npm:lmdb@3.5.9";
import { defineStore } from "@redoubt/redoubt/drive";
import { removeAll, volumesOf } from "./helpers/volume_files.ts";

/** Each volume and each mark is a database file. `backup` makes the copies. */
function openVolumes(dir: string) {
  // Without overlapping syncs, a commit returns only once it is on disk.
  const { get } = volumesOf((name) =>
    open<(number | string)[], number>({ path: `${dir}/${name}.mdb`, overlappingSync: false })
  );
  async function copy(from: string, to: string) {
    removeAll(dir, `${to}.mdb`);
    await (await get(from)).backup(`${dir}/${to}.mdb`, false);
  }
  return { get, copy };
}

export default defineStore({
  name: "lmdb 3.5.9",
  scratch: ["*-lock", "lock.mdb"],
  deletes: true,
  open: openVolumes,
  async transact({ get }, operations, { volume }) {
    const db = await get(volume);
    return db.transactionSync(() =>
      operations.flatMap(([kind, key, value, padded]) => {
        const list = db.get(key) ?? [];
        if (kind === "read") return [list];
        if (kind === "delete") db.removeSync(key);
        else db.putSync(key, [...list, padded ?? value]);
        return [];
      })
    );
  },
  mark: ({ copy }, { volume, mark }) => copy(volume, `${volume}.${mark}`),
  clone: ({ copy }, { volume, as, mark }) => copy(mark ? `${volume}.${mark}` : volume, as),
});
