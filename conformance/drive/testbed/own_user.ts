/**
 * Lets a program of Redoubt take the user of its node by itself. Root without namespaces cannot show
 * that user a folder such as `/root`, where the runtime, its cache and the store's file often are.
 * So the program starts as root, loads its modules, and gives up root before it opens the store.
 *
 * @module
 */

/**
 * The word in a command which says that the program calls {@link setOwnUser}. If the program starts as
 * root, the testbed appends `=` and the id of the user.
 */
export const SETS_OWN_USER = "--sets-own-user";

/** Switches permanently to the user that the program's arguments name, if any. */
export async function setOwnUser(args: readonly string[]): Promise<void> {
  const user = args.find((word) => word.startsWith(`${SETS_OWN_USER}=`))?.split("=")[1];
  if (user === undefined) return;
  const { default: process } = await import("node:process");
  process.setuid!(Number(user));
}
