// Needs `python3` with conda-forge's deltalake=1.5.0.
import { defineStore } from "@redoubt/redoubt/drive";
import { method, python } from "../helpers/python.ts";

export default defineStore({
  name: "delta-rs 1.5.0",
  ...python(new URL("connection.py", import.meta.url)),
  // On a local disk, delta-rs syncs nothing.
  survivesPowerCuts: false,
  mark: method("mark"),
  backtrack: method("backtrack"),
  maintenance: {
    compact: method("compact"),
    vacuum: method("vacuum"),
    "vacuum-full": method("vacuum_full"),
    checkpoint: method("checkpoint"),
    "compact-log": method("compact_log"),
    "clean-log": method("clean_log"),
    "z-order": method("z_order"),
    repair: method("repair"),
  },
});
