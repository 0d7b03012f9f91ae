/**
 * Lets a program of Redoubt take the user of its node by itself. Root without namespaces cannot show
 * that user a folder such as `/root`, where the runtime, its cache and the store's file often are.
 * So the program starts as root, loads its modules, and gives up root before it opens the store.
 *
 * @module
 */
import process from "node:process";

/** The word in a command which says that the program calls {@link setOwnUser}. */
export const SETS_OWN_USER = "--sets-own-user";

/** Takes the user of the node for good, unless the testbed has done so. */
export function setOwnUser(): void {
  const user = process.env.REDOUBT_USER;
  if (user !== undefined) process.setuid!(Number(user));
}
