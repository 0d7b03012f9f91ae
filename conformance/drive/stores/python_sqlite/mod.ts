import { defineStore } from "@redoubt/redoubt/drive";
import { method, python } from "./python.ts";

export default defineStore({
  name: "SQLite in Python",
  ...python(new URL("python_sqlite.py", import.meta.url)),
  maintenance: { vacuum: method("vacuum") },
});
