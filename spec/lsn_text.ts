/**
 * Formats LSNs in messages as the trace writes them: in decimal, or in two halves such as
 * `0/15232A8`.
 *
 * @module
 */
import type { Lsn } from "../model/basics.ts";
import { hexOf } from "../traces/mod.ts";
import { plainLsn } from "./recovery/terms.ts";

/** Marks an LSN until the message is formatted; it cannot occur in a name. */
const MARK = "\u2063";

const LSN_IN_TEXT = new RegExp(
  `(?:${MARK}|(?<=\\b(?:LSN|SCN|SCL|VDL|VCL|PGCL|PGMRPL|CPL) ))(\\d+)(?![\\w/.])`,
  "g",
);

/** An LSN in a part of a sentence that does not say `LSN 7`, `SCL 7` or the like. */
export function lsnText(lsn: Lsn): string {
  return `${MARK}${lsn}`;
}

/** A sentence with its LSNs as the trace writes them. */
export function withLsnsAsWritten(
  sentence: string,
  { writesHexLsns }: { readonly writesHexLsns: boolean },
): string {
  return sentence.replace(LSN_IN_TEXT, (_, digits) => {
    const lsn = plainLsn(BigInt(digits));
    return writesHexLsns && lsn > 0n ? hexOf(lsn) : `${lsn}`;
  });
}
