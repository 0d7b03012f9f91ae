/**
 * The reference page of steps. Every verb of the simulator needs an entry here, and every example must parse.
 *
 * @module
 */
import { stepText } from "../../conformance/drive/schedule/step.ts";
import { parseStep, STEPS } from "../../conformance/drive/steps/mod.ts";
import { page, table } from "./markdown.ts";
import { StepTable } from "../../conformance/drive/steps/table.ts";
import * as simulation from "../../model/simulation/mod.ts";

type Examples<Verb extends string> = Readonly<Record<Verb, [example: string, meaning: string]>>;

const INSIDE_OPERATIONS: Examples<string> = {
  time: [
    "during mark v1 m1 at 30% crash all",
    "all nodes crash after 30% of the time that a mark last took",
  ],
  call: [
    "during heal all at read(db/*.log) 2 error-once",
    "the second such call of a recovery gets an [error](faults.md#faults-of-calls); one commit and reads follow",
  ],
  overlap: [
    "during maintain v1 compact at sync(db/*.ldb) 1 read, commit 1",
    "a second connection reads and commits, for each of which the call is held up to 200 ms",
  ],
  member: [
    "during heal node2 at write(snap/*) 1 isolate node2, wait 100",
    "a call of the node that gets the fault is held, while that node catches up",
  ],
  "call of a member": [
    "during heal node2 at read(wal/*) 1 on node2 error-once",
    "in a cluster, `on` names the node whose call gets the error, or is held for other operations",
  ],
  message: [
    "during takeover at message 3 hold-traffic caller, crash callee",
    "the third message on a link that was silent waits; `caller` has sent the first, and these faults stay",
  ],
  request: [
    "during commit 1 at write 2 lose-answer while commit 1, read",
    "the second write to the bucket gets an [error](faults.md#faults-of-requests), after a second connection has acted",
  ],
};

const OF_THE_SIMULATOR: Examples<simulation.ClusterStep["do"]> = {
  commit: ["commit v1 w1 p1.0,p2.3", "a transaction changes two pages"],
  read: ["read v1 w1 p1.0 a1", "an instance reads a page from a segment, or from `any`"],
  fetch: ["fetch v1 w1 p1.0 a1", "a writer asks for a page, and no client waits for it"],
  evict: ["evict v1 r1 p1.0", "a page leaves the cache of a replica"],
  deliver: ["deliver v1 w1>a1:store5", "a message arrives"],
  drop: ["drop v1 w1>a1:store5", "a message is lost"],
  duplicate: ["duplicate v1 w1>a1:store5", "a message is doubled"],
  delay: ["delay v1 w1>a1:store5", "a message is stuck"],
  resume: ["resume v1 w1>a1:store5", "a stuck message goes on"],
  fire: [
    "fire v1 w1 resend",
    "a timer fires: `resend`, `poll`, `compact`, `probe`, `timeout` or `lease`",
  ],
  poll: ["poll v1 a1 b1", "a segment asks this peer for what it lacks"],
  crash: ["crash a1", "a node or an availability zone (AZ) goes down"],
  restart: ["restart A", "a node or an AZ comes back"],
  destroy: ["destroy b2,c1,c2", "disks are lost permanently"],
  wipe: ["wipe b2", "disks are lost, and their nodes return with empty ones"],
  cut: [
    "cut w1>a1",
    "messages wait on a link, on the links to `storage`, or around a side such as `w1+a1`",
  ],
  heal: ["heal w1>a1", "a link carries messages again"],
  kill: ["kill v1 w1", "an instance dies"],
  "fail-over": ["fail-over v1", "the operator asks for a new instance"],
  "add-replica": ["add-replica v1", "a replica starts"],
  replace: ["replace v1 p1 c1", "a newcomer replaces a member; several at once are a repair"],
  drain: ["drain v1 p1 c1", "the control plane is asked to move a member away"],
  complete: ["complete v1 p1 c3", "the change that brings this newcomer is completed"],
  reverse: ["reverse v1 p1", "a change of members is reversed"],
  reseal: ["reseal v1 p1", "the old members report again, in a new epoch"],
  "give-up-az": ["give-up-az v1 p1 C", "a group goes on without an AZ"],
  "take-az-back": ["take-az-back v1 p1 C", "a group takes an AZ back"],
  mark: ["mark v1 w1", "the writer's durable point becomes a target for backtracks"],
  "narrow-window": ["narrow-window v1 w1 5", "the backtrack window starts at LSN 5"],
  retain: ["retain v1 5,9", "the volume keeps only these marks, and its window follows"],
  backtrack: [
    "backtrack v1 5 2",
    "a volume of epoch 2 goes back to its mark at LSN 5, or forward if that is undone",
  ],
  clone: ["clone v1", "a volume is cloned as it is"],
  "clone-at": ["clone-at v1 5", "a volume is cloned as of LSN 5"],
  delete: ["delete v1", "a volume is deleted"],
  snapshot: ["snapshot v1 s1", "the latest restorable state of a volume gets a name"],
  "delete-snapshot": ["delete-snapshot v1 s1", "a snapshot is deleted"],
  restore: ["restore v1 2500", "a new volume is made from a bucket: a time, a snapshot, or latest"],
  "lose-object": ["lose-object v1 3", "a bucket loses the object of the third attempt to write"],
  "damage-object": ["damage-object v1 3", "the object of the third attempt to write is damaged"],
  "empty-bucket": ["empty-bucket v1", "a bucket loses all objects of a backup"],
  audit: [
    "audit v1 archiver",
    "an archiver is asked to archive all marks, and to audit its bucket",
  ],
  "restart-archiver": ["restart-archiver v1 archiver", "the host of an archiver starts again"],
  "copy-archiver": ["copy-archiver v1", "the disk of an archiver is copied"],
  "start-twin": [
    "start-twin v1",
    "a second archiver starts from the last copy, on the same backup",
  ],
  "retire-twin": ["retire-twin v1", "the second archiver learns that its volume is deleted"],
  "copy-disks": ["copy-disks v1", "the disks of a volume's segments are copied"],
  "roll-back-disks": [
    "roll-back-disks v1",
    "the writer stops, and the segments go back to that copy; the metadata does not",
  ],
  "set-clock": ["set-clock v1 -5000", "the wall clock is five seconds behind from now on"],
  wait: ["wait v1 5000", "five seconds pass without a mark"],
};

function stepsTable<Verb extends string>(
  examples: Examples<Verb>,
  reformat: (example: string) => string,
): string {
  const rows = Object.values<[string, string]>(examples)
    .map(([example, meaning]) => [`\`${reformat(example)}\``, meaning]);
  return table(["Step", "What happens"], rows);
}

/** The verbs and episodes of each subject of `drive`. */
function subjectSections({ subjects, parseStep }: StepTable): string[] {
  return subjects.flatMap(({ name, summary, verbs, episodes = [] }) => [
    `### \`${name}\`: ${summary}`,
    table(
      ["Step", "What happens"],
      verbs.map((
        { name, example = name, meaning },
      ) => [`\`${stepText(parseStep(example))}\``, meaning]),
    ),
    ...episodes.length === 0
      ? []
      : [table(["Episode", "What happens"], episodes.map(({ name, summary }) => [name, summary]))],
  ]);
}

/** The text of `steps.md`. */
export function stepsPage(ofDrive: StepTable = STEPS): string {
  return page(
    "Steps",
    "The steps of a [schedule of `drive`](../drive.md#replay-it), and of a " +
      "[simulation](../proof.md#steps).",
    "## The steps of `drive`",
    "Each subject has its verbs, and the episodes that [drawn runs](../how_drive_works.md#drawn-runs) " +
      "mix with them. The sentence of a fault is about each node of its set.",
    ...subjectSections(ofDrive),
    "### Sets of nodes",
    "A set is `all`, `node2`, `az2`, `az2+3` (an availability zone and the third node after it), " +
      "`losable2` or `revertible2` (the second of the largest sets that may be wiped, or reverted). " +
      "Nodes and zones are numbered starting at the first writer.",
    "A set can also name nodes by the role that they have when the step runs: `writer`, " +
      "`former-writer`, `follower2` (the second of the other nodes in service), `faulty1` (the node " +
      "with the oldest fault), `caller` and `callee`. A `+` joins roles, as in `writer+follower1`. In " +
      "`heal`, `writer` is the node that was the writer at its fault. All sets but `all` take the " +
      "prefix `all-but-`.",
    "### Inside an operation",
    "`during OPERATION at POINT` is followed by an error, by some steps with commas between them, or " +
      "by both, as `ERROR while STEPS`. A point is a time, a system call, a message or a request to object " +
      "storage. A call, a message or a request waits while the steps run. Those steps are faults, operations " +
      "on volumes, `commit 1`, `read` and `wait`. Afterwards, their faults are healed, and an " +
      "operation that has failed is repeated. The step counts only if it came inside its operation.",
    stepsTable(INSIDE_OPERATIONS, (example) => stepText(parseStep(example))),
    "## The steps of the simulator",
    "LSN is a log sequence number, `v1` a volume, `p1` a group, `a1` a node, and `w2` the instance " +
      "of volume epoch 2.",
    stepsTable(
      OF_THE_SIMULATOR,
      (example) => simulation.formatStep(simulation.parseStep(example, simulation.FULL)),
    ),
  );
}
