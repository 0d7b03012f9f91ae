/**
 * The reference page of steps. Every verb needs an entry here, and every example must parse.
 *
 * @module
 */
import { type Step, stepText } from "../../conformance/drive/schedule/step.ts";
import { parseStep } from "../../conformance/drive/schedule/step_grammar.ts";
import { page, table } from "./markdown.ts";

type Examples<Verb extends string> = Readonly<Record<Verb, [example: string, meaning: string]>>;

const OF_DRIVE: Examples<Step["do"]> = {
  commit: ["commit 10", "waits for ten commits, and replaces a faulty writer"],
  outlast: ["outlast", "waits for a commit for `recoverySeconds`, even without a quorum"],
  wait: ["wait 50", "waits for 50% of `timeoutSeconds`"],
  clients: ["clients 0", "sets the number of clients"],
  idle: ["idle v2", "stops transactions on a volume"],
  "bulk-insert": ["bulk-insert 64", "writes 64 new keys"],
  "bulk-delete": ["bulk-delete", "deletes many keys"],
  "client-on": ["client-on node2", "one more client sends its transactions to this node"],
  "cross-reads": ["cross-reads", "from now on, transactions provoke write skew"],
  "full-load": [
    "full-load",
    "from now on, clients are not held to 100 transactions in each `timeoutSeconds`",
  ],
  use: ["use c1", "the next requests go to this connection: `c1`, `c2` or `any`"],
  inject: ["crash az2", "a [fault](faults.md) begins on a set of nodes"],
  heal: ["heal all", "the faults of a set end"],
  failover: ["failover node2", "the writer is replaced, by the optional node if it is eligible"],
  "remove-member": ["remove-member node2", "a set leaves the members"],
  "add-member": ["add-member all", "the removed nodes of a set join again"],
  mark: ["mark v1 m1 by dump", "names a state; `by` selects a kind, also in the next two steps"],
  backtrack: ["backtrack v1 m1", "returns a volume to a mark"],
  clone: ["clone v1 v2 m1", "clones a volume as of a mark, or without a mark as it is"],
  expire: ["expire v1 m1", "removes a mark"],
  delete: ["delete v1", "deletes a volume"],
  maintain: ["maintain v1 compact", "runs one maintenance operation, `all`, or the `next` in turn"],
  interrupt: [
    "during mark v1 m1 at 30% crash all",
    "a fault begins inside an operation and is healed; the operation is repeated",
  ],
  intercept: [
    "during commit 1 at write 2 hold while commit 1",
    "a [fault of a request](faults.md#faults-of-requests), with a second connection in its gap",
  ],
};

function stepsTable<Verb extends string>(
  examples: Examples<Verb>,
  reformat: (example: string) => string,
): string {
  const rows = Object.values<[string, string]>(examples)
    .map(([example, meaning]) => [`\`${reformat(example)}\``, meaning]);
  return table(["Step", "What happens"], rows);
}

/** The text of `steps.md`. */
export function stepsPage(): string {
  return page(
    "Steps",
    "The steps of a [schedule of `drive`](../drive.md#schedules), and of a " +
      "[simulation](../simulate.md#steps).",
    "## The steps of `drive`",
    stepsTable(OF_DRIVE, (example) => stepText(parseStep(example))),
    "A set is `writer`, `all-but-writer`, `all`, `node2`, `az2`, `az2+3` (an availability zone and " +
      "the third node after it), `losable2` or `revertible2` (the second of the largest sets that " +
      "may be wiped, or reverted). The numbered sets take the prefix `all-but-`. Nodes and zones are " +
      "numbered starting at the first writer.",
  );
}
