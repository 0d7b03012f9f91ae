// Needs `python3` with conda-forge's pyiceberg=0.11.1, pyarrow and sqlalchemy.
import { defineStore } from "@redoubt/redoubt/drive";
import { method, python } from "../helpers/python.ts";

export default defineStore({
  name: "PyIceberg 0.11.1",
  ...python(new URL("connection.py", import.meta.url)),
  // On a local disk, only the catalog is synced.
  survivesPowerCuts: false,
  reusesNames: true,
  mark: method("mark"),
  backtrack: method("backtrack"),
  clone: method("clone"),
  delete: method("delete"),
  maintenance: { expire: method("expire"), rewrite: method("rewrite") },
});
