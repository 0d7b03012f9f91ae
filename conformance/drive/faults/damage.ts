/**
 * A damaged file.
 *
 * @module
 */
import type { Fault } from "./fault.ts";

export const damage: Fault<{ readonly seed: number }> = {
  name: "damage",
  title: "damaged file",
  summary: "It is killed, and one of its files has a bit flipped or its tail cut off.",
  group: "damaged-files",
  effect: "damage",
  follows: ["death"],
  isOnDisk: true,
  fields: (z) => ({ seed: z.int().describe("Decides which file is damaged, and how.") }),
  fieldsFor: ({ seed }) => ({ seed }),
};
