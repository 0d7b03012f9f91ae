/**
 * SQLite, whose file does not say that the index of its log is a scratch file.
 *
 * @module
 */
import { open } from "../mod.ts";
import type { StoreDefinition } from "../../../api/define_store.ts";

export const undeclared: StoreDefinition = { ...open({}), scratch: [] };
