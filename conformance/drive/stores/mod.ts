/**
 * The adapters that ship, by name. Each is loaded only when it is used.
 *
 * @module
 */
import type { Adapter } from "../api/adapter.ts";
import { EMBEDDED } from "./embedded.ts";
import { SERVERS } from "./servers.ts";
import type { ShippedAdapters } from "./shipped.ts";

/** All adapters that ship. */
export const ADAPTERS: ShippedAdapters = {
  model: {
    summary: "The simulated cluster of the model, in virtual time; needs nothing installed",
    load: () => import("./model/mod.ts"),
  },
  ...EMBEDDED,
  ...SERVERS,
};

/** Opens a shipped adapter. A store for the testbed is only named, since another process runs it. */
export async function openShipped(
  shipped: string,
  misconfig?: string,
): Promise<Adapter | { readonly shipped: string; readonly misconfig?: string }> {
  const setting = misconfig === undefined ? {} : { misconfig };
  const opened = await (await ADAPTERS[shipped]!.load()).open(setting);
  return "hello" in opened ? opened : { shipped, ...setting };
}
