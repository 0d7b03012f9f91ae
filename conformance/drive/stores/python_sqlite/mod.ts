import { defineStore } from "@redoubt/redoubt/drive";
import { method, python } from "../helpers/python.ts";

export default defineStore({
  name: "SQLite in Python",
  ...python(new URL("connection.py", import.meta.url)),
  maintenance: { vacuum: method("vacuum") },
});
