/**
 * SQLite, whose file does not say that the index of its log is a scratch file.
 *
 * @module
 */
import sqlite from "../mod.ts";
import type { StoreDefinition } from "../../../api/define_store.ts";

export const undeclared: StoreDefinition = { ...sqlite, scratch: [] };
