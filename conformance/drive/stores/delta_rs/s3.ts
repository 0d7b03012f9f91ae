// Needs `python3` with conda-forge's deltalake=1.5.0.
import { defineStore } from "@redoubt/redoubt/drive";
import { method, python } from "../helpers/python.ts";

export default defineStore({
  name: "delta-rs 1.5.0 on S3",
  ...python(new URL("s3_connection.py", import.meta.url)),
  bucket: true,
  // Each of the two processes has a Python of its own, so one can act while the other waits.
  connections: true,
  mark: method("mark"),
  backtrack: method("backtrack"),
  maintenance: { compact: method("compact"), checkpoint: method("checkpoint") },
});
