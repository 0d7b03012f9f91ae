/**
 * The vocabulary of a trace: every kind of event, its fields and what they mean. The types, the
 * JSON Schema, `docs/reference/events.md`, the printers and the scanner are made from this table,
 * and a test keeps the grammar `trace.ohm` equal to it.
 *
 * Events are judged in file order. An event says what became true at that moment, at the place that
 * it names. A kind that the recorder cannot see is left out of `declares`, so that its absence
 * means nothing.
 *
 * @module
 */
import { NEIGHBOUR_EVENTS } from "./neighbour_events.ts";

/** The statuses of a cluster: the words of the service, and `deleted` once it no longer exists. */
export const CLUSTER_STATUSES = [
  "available",
  "backing-up",
  "backtracking",
  "cloning-failed",
  "creating",
  "deleted",
  "deleting",
  "failing-over",
  "inaccessible-encryption-credentials-recoverable",
  "inaccessible-encryption-credentials",
  "maintenance",
  "migrating",
  "migration-failed",
  "modifying",
  "promoting",
  "renaming",
  "resetting-master-credentials",
  "starting",
  "stopped",
  "stopping",
  "storage-optimization",
  "update-iam-db-auth",
  "upgrading",
] as const;

/** The statuses of an instance: the words of the service, and `deleted` once it no longer exists. */
export const INSTANCE_STATUSES = [
  "available",
  "backing-up",
  "backtracking",
  "configuring-enhanced-monitoring",
  "configuring-iam-database-auth",
  "configuring-log-exports",
  "converting-to-vpc",
  "creating",
  "deleted",
  "deleting",
  "failed",
  "inaccessible-encryption-credentials-recoverable",
  "inaccessible-encryption-credentials",
  "incompatible-network",
  "incompatible-option-group",
  "incompatible-parameters",
  "incompatible-restore",
  "maintenance",
  "modifying",
  "moving-to-vpc",
  "rebooting",
  "renaming",
  "resetting-master-credentials",
  "restore-error",
  "starting",
  "stopped",
  "stopping",
  "storage-full",
  "storage-optimization",
  "upgrading",
] as const;

const REQUESTS = [
  "create-cluster",
  "modify-cluster",
  "start-cluster",
  "stop-cluster",
  "failover-cluster",
  "delete-cluster",
  "create-instance",
  "modify-instance",
  "reboot-instance",
  "stop-instance",
  "delete-instance",
] as const;

/** What a field holds: a `name` is never empty, a `text` may be; `micros` are microseconds. */
export type ValueType =
  | "lsn"
  | "number"
  | "micros"
  | "name"
  | "text"
  | "names"
  | "members"
  | "quorum"
  | "flag";

/** A field: its type (with `?` if optional) or its allowed values, and its meaning. */
export type Cell = readonly [
  holds: ValueType | `${ValueType}?` | readonly string[],
  summary: string,
];

/** The fields of an event, in the order in which a line has them. */
export type Row = Readonly<Record<string, Cell>>;

const SEGMENT = ["name", "The copy."] as const;
const RECORD = ["lsn", "The record."] as const;
const UP_TO = ["lsn", "The last LSN, inclusive."] as const;
const TRANSACTION = ["name", "The transaction."] as const;
const SCN = ["lsn?", "The LSN of its commit record."] as const;
const NODE = ["name", "The node: a copy or an instance."] as const;
const INSTANCE = ["name", "The instance."] as const;
const REPLICA = ["name", "The replica."] as const;
const EPOCHS = {
  vepoch: ["number?", "The volume epoch of the request."],
  mepoch: ["number?", "The membership epoch of the request."],
} as const;

/** Each kind of event: what it says, and its fields in the order in which a line has them. */
export const EVENTS = {
  // Header: what was recorded, and which events the recorder can see.
  trace: [
    "The first line of a trace. With `clock=order`, no line precedes one that caused it.",
    {
      version: ["number", "Version of this vocabulary: 1."],
      clock: [["order", "wall", "logical"], "What the order of the lines is based on."],
      error: [
        "micros?",
        "With `clock=wall`: the largest difference between the clocks of any two nodes, at any " +
        "time. In microseconds.",
      ],
      system: ["text?", "The recorded system and its version, in words."],
      terms: [
        "flag",
        "A record is named by its term and LSN: a new leader may reuse LSNs, and its election " +
        "annuls nothing (Raft, timelines of PostgreSQL).",
      ],
    },
  ],
  declares: [
    "The event kinds that the recorder can see.",
    {
      kinds: ["names", "The kinds. Those of the header need no mention."],
      except: [
        "names?",
        "The copies of which it cannot see what they hold, or which epochs they know.",
      ],
    },
  ],
  setting: [
    "A setting of the recorded system, for information only.",
    { name: ["name", "Its name."], value: ["text", "Its value."] },
  ],
  group: [
    "A protection group: its members, each in its AZ (`a1@A`; `a1` where no AZs are known), and its two quorum rules.",
    {
      pg: ["name", "The group."],
      members: ["members", "The segments, each with its AZ where one is known."],
      write: ["quorum", "The write quorum."],
      read: ["quorum", "The read quorum, which recovery and repair need."],
    },
  ],
  lal: [
    "How many LSNs may be allocated above VDL (S17 §4.2.1).",
    { records: ["lsn", "How many."] },
  ],
  instance: [
    "An instance of the cluster and its priority in a failover; repeated when that changes.",
    {
      name: ["name", "The instance."],
      az: ["name?", "The AZ in which it runs."],
      tier: ["number?", "Its promotion tier: the lowest is promoted first. From 0 to 15."],
      size: ["number?", "Its size, in one unit for all: the largest of a tier is promoted first."],
    },
  ],
  "size-limit": [
    "How many protection groups the volume may have: 6400 of 10 GB make 64 TB.",
    { groups: ["number", "How many."] },
  ],
  "clone-limit": [
    "How many clones of a family of volumes may share pages; the next clone is a full copy.",
    { clones: ["number", "How many."] },
  ],
  "backtrack-window": [
    "How long changes are kept, so that the volume can be rewound.",
    { keeps: ["micros", "How long, in microseconds."] },
  ],

  // Log: a record on its way from the writer to the copies, and what a copy does with it.
  write: ["The writer allocated an LSN to a record. `prev` is the back-link within the group.", {
    lsn: ["lsn", "Its LSN."],
    pg: ["name", "The group that owns the block."],
    prev: ["lsn", "The record before it in the same group."],
    vprev: ["lsn?", "Back-link of the volume chain."],
    page: ["name?", "The block it changes."],
    pprev: ["lsn?", "Back-link of the block chain."],
    mtr: ["name?", "The mini-transaction it belongs to."],
    txn: ["name?", "The user transaction it belongs to."],
    undoes: [
      "lsn?",
      "The record of `txn` whose change it takes back: it is a compensation record.",
    ],
    cpl: ["flag", "Last record of its mini-transaction."],
    commit: ["flag", "The commit record of `txn`: its LSN is the SCN."],
    time: [
      "micros?",
      "When `txn` committed, by its commit record; restores to a time use it. In microseconds.",
    ],
    vepoch: ["number?", "The volume epoch of its writer: in a log with `terms`, its term."],
  }],
  ship: ["An instance sent a record to a copy.", { seg: SEGMENT, lsn: RECORD, ...EPOCHS }],
  receive: [
    "A record reached the incoming queue of a copy: in memory, not durable.",
    { seg: SEGMENT, lsn: RECORD, ...EPOCHS },
  ],
  store: ["A record is durable on a copy.", { seg: SEGMENT, lsn: RECORD, ...EPOCHS }],
  ack: [
    "The writer learned that a copy holds a record, and the SCL that the copy reported with it.",
    { seg: SEGMENT, lsn: RECORD, scl: ["lsn", "The SCL that came with it."], ...EPOCHS },
  ],
  gossip: [
    "A copy fetched a record from a peer; it is durable there now.",
    { seg: SEGMENT, from: ["name", "The peer."], lsn: RECORD, ...EPOCHS },
  ],
  baseline: [
    "A copy took the blocks of its group from a peer instead of the log up to `upto`. It cannot serve reads at earlier points.",
    { seg: SEGMENT, from: ["name", "The peer."], upto: UP_TO, ...EPOCHS },
  ],
  coalesce: ["A copy applied one record to its block.", { seg: SEGMENT, lsn: RECORD }],
  stage: [
    "A copy has sent its log up to `upto` to the backup store.",
    { seg: SEGMENT, upto: UP_TO },
  ],
  collect: ["A copy garbage-collected its log up to `upto`.", { seg: SEGMENT, upto: UP_TO }],
  scrub: ["A copy checked a block, or repaired it from a good one.", {
    seg: SEGMENT,
    page: ["name", "The block."],
    result: [["ok", "bad", "repaired"], "What it found."],
    from: ["name?", "The copy whose block it was repaired from."],
  }],

  // Points: what a node announces.
  scl: [
    "A copy announces its SCL (Segment Complete LSN): it holds every record of its group up to it.",
    { seg: SEGMENT, lsn: ["lsn", "The SCL."] },
  ],
  pgcl: [
    "The writer announces the PGCL (Protection Group Complete LSN) of a group.",
    { pg: ["name", "The group."], lsn: ["lsn", "The PGCL."] },
  ],
  vcl: ["The writer announces VCL (Volume Complete LSN).", { lsn: ["lsn", "VCL."] }],
  vdl: ["The writer announces VDL (Volume Durable LSN).", { lsn: ["lsn", "VDL."] }],
  pgmrpl: ["An instance announces the lowest read point it may still use in a group.", {
    pg: ["name", "The group."],
    lsn: ["lsn", "The lowest read point."],
    instance: ["name?", "The instance that may still read there."],
  }],
  "replica-vdl": [
    "A replica was told VDL: it may apply the records up to there and show them to its readers.",
    { instance: REPLICA, lsn: ["lsn", "The VDL that it was told."] },
  ],

  // Client: what was asked and what was promised.
  begin: ["A client opened a transaction.", { txn: TRANSACTION }],
  "commit-requested": ["A client asked for a commit.", { txn: TRANSACTION, scn: SCN }],
  "commit-acked": [
    "A client was told that its commit is durable; with `async`, only that it is done.",
    {
      txn: TRANSACTION,
      scn: SCN,
      async: ["flag", "By design it waited for no copy, as an asynchronous commit does."],
    },
  ],
  "commit-failed": [
    "A client was told that its transaction did not commit.",
    { txn: TRANSACTION, why: ["text?", "What the client was told, in words."] },
  ],
  "commit-unknown": [
    "A client cannot know what became of its commit: it lost its connection or timed out.",
    { txn: TRANSACTION, why: ["text?", "What ended its wait, in words."] },
  ],
  "rolled-back": ["A transaction was rolled back: none of its changes is visible any more.", {
    txn: TRANSACTION,
    lsn: ["lsn?", "The record that ends the transaction; by default the last one written."],
  }],
  read: ["A client read a page (or key) at a read point, from a copy or from a cache.", {
    page: ["name", "The page or key."],
    at: ["lsn", "The read point."],
    seg: ["name?", "The copy that served it."],
    instance: ["name?", "The instance that read."],
    view: ["name?", "The read view of that instance through which it was read."],
    txn: ["name?", "The transaction that read."],
    lsn: ["lsn?", "The page LSN: the last record applied to the page that was read, or 0."],
    value: ["text?", "What was read, or a digest of it."],
    vepoch: ["number?", "The volume epoch of the request."],
  }],

  // Faults.
  crash: [
    "A node went down and lost what it had in memory.",
    { node: NODE },
  ],
  restart: ["A node is back with what it had on disk.", { node: NODE }],
  freeze: ["A node stops answering and keeps its memory.", { node: NODE }],
  thaw: ["A frozen node answers again.", { node: NODE }],
  "az-down": ["No node of an AZ can be reached.", { az: ["name", "The AZ."] }],
  "az-up": ["An AZ is back.", { az: ["name", "The AZ."] }],
  partition: [
    "These nodes can no longer reach the others.",
    { nodes: ["names", "The nodes: copies and instances."] },
  ],
  heal: ["Every network partition is over.", {}],
  "disk-loss": ["A copy lost all it had on disk.", { node: ["name", "The copy."] }],
  damage: [
    "A block of a copy was corrupted on disk.",
    { seg: SEGMENT, page: ["name", "The block."] },
  ],

  // Epochs, and the recovery that opens one.
  "volume-epoch": ["A volume epoch was raised in the metadata service, or installed on a copy.", {
    vepoch: ["number", "The epoch."],
    seg: ["name?", "The copy that installed it; absent for the metadata service."],
    instance: ["name?", "The instance that asked for it."],
  }],
  "membership-epoch": [
    "A membership epoch was raised (the `group` line after it lists the new members), or installed.",
    {
      pg: ["name", "The group."],
      mepoch: ["number", "The epoch."],
      seg: ["name?", "The copy that installed it; absent for the metadata service."],
      instance: [
        "name?",
        "The instance that was told of it and uses it in its requests from now on.",
      ],
    },
  ],
  "geometry-epoch": [
    "A geometry epoch was raised: the volume grows by the group in the `group` line after it, or changes its quorum model. Or an instance was told of it.",
    {
      gepoch: ["number", "The epoch."],
      instance: ["name?", "The instance that was told of it; absent for the metadata service."],
    },
  ],
  "out-of-space": [
    "The volume could not grow: it has reached its `size-limit`.",
    { instance: ["name?", "The instance that was refused."] },
  ],
  discard: [
    "A copy that is no longer a member was deleted, with all it had on disk.",
    { seg: SEGMENT },
  ],
  recovery: [
    "A recovery computed its points and annulled the LSNs above `from` up to `to`, inclusive.",
    {
      vepoch: ["number", "The volume epoch that the recovery opens."],
      responders: ["names", "The copies that answered."],
      vcl: ["lsn", "The VCL that it computed."],
      vdl: ["lsn", "The VDL that it computed."],
      from: ["lsn", "The annulled LSNs are above this."],
      to: ["lsn", "The last annulled LSN."],
    },
  ],
  truncate: [
    "A copy dropped its records above `from` up to `to`, inclusive: a recovery annulled them.",
    {
      seg: SEGMENT,
      vepoch: ["number", "The volume epoch of the recovery that annulled them."],
      from: ["lsn", "The annulled LSNs are above this."],
      to: ["lsn", "The last annulled LSN."],
    },
  ],
  fence: ["A copy refused a request made in an older epoch.", {
    seg: SEGMENT,
    vepoch: ["number", "The volume epoch of the request."],
    lsn: ["lsn?", "The record that was refused."],
  }],

  // Instances.
  open: ["An instance opened the volume.", {
    instance: INSTANCE,
    role: [["writer", "replica"], "What it may do."],
    vepoch: ["number?", "The volume epoch."],
  }],
  apply: ["A replica applied a record to a cached page.", { instance: INSTANCE, lsn: RECORD }],
  "commit-noted": [
    "A replica learned of a commit: read views that it opens from now on show it.",
    { instance: REPLICA, txn: TRANSACTION, scn: SCN },
  ],
  "read-view": ["An instance opened or closed a read view.", {
    instance: INSTANCE,
    view: ["name", "The read view."],
    at: ["lsn", "Its read point."],
    closed: ["flag", "It was closed; otherwise opened."],
  }],
  promote: ["A replica became the writer.", {
    instance: INSTANCE,
    asked: ["flag", "A user asked for this instance; otherwise the cluster chose it."],
  }],
  endpoint: [
    "An endpoint leads to exactly these instances from now on; to none if `instances` is absent.",
    {
      name: ["name", "The endpoint."],
      role: [
        ["writer", "reader", "custom", "instance"],
        "The kind of endpoint: for the writer, for readers, chosen by a user, or of one instance.",
      ],
      instances: ["names?", "The instances."],
    },
  ],
  "custom-endpoint": [
    "A user created or changed a custom endpoint: for a list of instances, for all but some, or all.",
    {
      name: ["name", "The endpoint."],
      type: [["reader", "any"], "Whether it leads to readers only, or to any instance."],
      members: ["names?", "The instances that it is for; new instances do not join."],
      excluded: ["names?", "The instances that it is not for, if there is no list of members."],
    },
  ],
  cache: ["An instance kept or dropped a cached page.", {
    instance: INSTANCE,
    page: ["name", "The page."],
    lsn: ["lsn", "The page holds what was written up to this LSN."],
    result: [["kept", "dropped"], "What happened to the page."],
  }],

  // The life of a cluster.
  cluster: [
    "Settings that keep a cluster from being deleted or stopped; repeated when they change.",
    {
      protected: ["flag", "Deletion protection is on."],
      global: ["flag", "It is part of a global database."],
      replicates: ["flag", "It replicates to another cluster, or from one."],
      serverless: ["flag", "It is a cluster of Serverless v1."],
    },
  ],
  "cluster-status": [
    "The cluster has this status from now on.",
    { status: [CLUSTER_STATUSES, "The status."] },
  ],
  "instance-status": ["An instance has this status from now on.", {
    instance: INSTANCE,
    status: [INSTANCE_STATUSES, "The status."],
    writer: ["flag", "It is the one that writes."],
  }],
  admin: ["A user sent a request to the service, which accepted or refused it.", {
    request: [REQUESTS, "The request."],
    instance: ["name?", "The instance that it is about."],
    snapshot: ["name?", "The final snapshot, where a cluster is to be deleted with one."],
    refused: ["flag", "It was refused."],
  }],

  // Volumes and their history.
  backtrack: [
    "The volume was rewound, back or forward, to its state at `actual`, and is in use again.",
    {
      target: ["lsn?", "The LSN that was asked for."],
      actual: ["lsn", "The LSN that was reached."],
      time: [
        "micros?",
        "The time that was asked for. In microseconds, by the clock of the commit records.",
      ],
    },
  ],
  rewindable: ["How far the volume can be rewound from now on; not at all if no field is given.", {
    earliest: [
      "micros?",
      "EarliestBacktrackTime. In microseconds, by the clock of the commit records.",
    ],
    latest: ["micros?", "The current time, by the same clock."],
    at: ["lsn?", "The LSN of the earliest state that is kept."],
  }],
  clone: [
    "A volume was cloned at an LSN: it shares pages from then on, unless it is a full copy.",
    {
      of: ["name", "The source volume."],
      as: ["name", "The new volume."],
      at: ["lsn", "The clone holds what was written up to this LSN."],
      full: ["flag", "It has a copy of every page, and shares none."],
    },
  ],
  page: ["A page of a volume is stored in this physical page, or that page got a new version.", {
    page: ["name", "The page."],
    physical: ["name", "The physical page, which volumes may share."],
    lsn: ["lsn?", "The last record applied to the page, or 0."],
  }],
  free: [
    "A physical page was freed; its contents are gone.",
    { physical: ["name", "The physical page."] },
  ],
  usage: [
    "How many physical pages a family of volumes is charged for, all together.",
    { of: ["name", "A volume of the family."], pages: ["number", "How many physical pages."] },
  ],
  "delete-volume": ["A volume was deleted.", { name: ["name", "The volume."] }],
  restorable: [
    "The times to which the volume can be restored from now on; to none if no field is given.",
    {
      earliest: [
        "micros?",
        "EarliestRestorableTime. In microseconds, by the clock of the commit records.",
      ],
      latest: ["micros?", "LatestRestorableTime."],
    },
  ],
  snapshot: [
    "A snapshot of the volume at an LSN.",
    { name: ["name", "The snapshot."], at: ["lsn", "It holds what was written up to this LSN."] },
  ],
  restore: ["A new volume was restored from another, to a time or from a snapshot.", {
    of: ["name", "The source volume."],
    as: ["name", "The new volume."],
    at: ["lsn", "The new volume holds what was written up to this LSN."],
    time: [
      "micros?",
      "The time that was asked for. In microseconds, by the clock of the commit records.",
    ],
    snapshot: ["name?", "The snapshot that it was restored from."],
  }],
  ...NEIGHBOUR_EVENTS,
  end: ["The last line, if the recorder knows that no message is in flight any more.", {}],
} as const satisfies Readonly<Record<string, readonly [summary: string, fields: Row]>>;

/** The optional fields that every event has after its own, and before vendor fields. */
export const TAIL_FIELDS = {
  volume: ["name?", "The volume, where a trace tells of more than one."],
  by: ["name?", "The node that recorded the event. Events of one node stand in their true order."],
  t: ["micros?", "When it was recorded, by the clock of that node. In microseconds."],
} as const satisfies Row;

/** The name of a vendor event or field: passed through, never judged. */
export const VENDOR_NAME: RegExp = /^x-[A-Za-z0-9_.-]+$/;

/** The kinds of header lines. */
export const HEADER_KINDS: ReadonlySet<string> = new Set<keyof typeof EVENTS>([
  "trace",
  "declares",
  "setting",
  "group",
  "lal",
  "instance",
  "size-limit",
  "clone-limit",
  "backtrack-window",
  "cluster",
  "disks",
  "lag-limit",
  "capacity-range",
]);

/** Deprecated aliases of kinds: still read, no longer written. */
export const FORMER_KINDS: ReadonlyMap<string, keyof typeof EVENTS> = new Map([
  ["sees", "declares"],
]);

/** The version of this vocabulary. */
export const VERSION = 1;
