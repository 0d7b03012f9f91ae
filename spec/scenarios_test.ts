import { describe } from "@std/testing/bdd";
import { judgeScenarios } from "./testing/scenarios.ts";

const ACKED = `commit 1 0 t; hold a,b 1; acked t 1`;
const ON_THREE = `commit 1 0 t; hold a,b,c 1; acked t 1`;
const SEEN = `commit 1 0 t page=x; hold a 1; read page=x at=1 instance=w txn=u lsn=1`;
const WAITS = `sees commit-acked,crash; commit-requested txn=t by=c1; commit 1 0 t; hold a,b 1`;
const PAGES = `record 20 0 page=f; record 30 20 page=g; hold a,b 30; vdl lsn=30`;
const OPENED =
  `open instance=w role=writer; open instance=r role=replica; open instance=s role=replica`;
const FORK = `commit 20 0 t; hold a,b 20; acked t 20; commit 40 20 u; hold c 40`;
const FIGURE_8 =
  `members a,b,c,d,e 3/all 3/all; record 1/1 0; hold a,b,c,d,e 1/1; recover a,b,c 2 1/1 2/0
  commit 2/2 1/1 t; hold a,b 2/2; recover c,d,e 3 1/1 3/0; commit 3/2 1/1 u; hold e 3/2
  recover a,b,c 4 2/2 4/0; record 4/3 2/2; hold c 2/2`;

describe("an acknowledged commit is lost", () => {
  judgeScenarios(`
    by a truncation: D1 violated
      members a,b,c 2/all 2/all; ${ACKED}; annul a,b 2 0 10

    by a truncation after a recovery: D1 violated
      ${ON_THREE}; recover a,b 2 1 10; annul a,b,c 2 0 10

    by a truncation under a new leader: D1 violated
      terms; ${ON_THREE}; recover a,b 2 1 1; annul a,b,c 2 0 1

    by a truncation of its last copy: D1 violated
      ${ON_THREE}; disk-loss node=a; restart node=a; disk-loss node=b; restart node=b
      annul c 2 0 10

    by a truncation long after it was written: D1 violated
      ${ON_THREE}; record 2 1; record 3 2; record 4 3; annul a,b,c 2 0 10

    by a truncation in the middle of the log: D1 violated
      ${ON_THREE}; record 2 1; hold a,b,c 2; annul a,b,c 2 0 1

    by a truncation before the answer: D1 violated
      commit 1 0 t; hold a,b,c 1; annul a,b 2 0 10; acked t 1

    by a recovery before the answer: D1 violated
      commit 1 0 t; hold a 1; recover b,c 2 0 10; acked t 1

    by an election before the answer: D1 violated
      ${FORK}; recover a,b 2 20 40; commit 40 20 v; hold a,b 40; acked u 40

    with its disks, after an election: D1 violated
      terms; ${ACKED}; recover a,b 2 1 1; disk-loss node=a,b

    with its disks, after a recovery: D1 violated: scl store
      ${ACKED}; recover a,b 2 1 10; disk-loss node=a,b

    with its disks, long after it was written: D1 violated
      ${ON_THREE}; record 2 1; hold a,b,c 2; record 3 2; record 4 3; record 5 4
      disk-loss node=a,b,c

    with the AZ that has both named copies: D1 violated, Q5 violated
      members a@A,b@A,c@B,d@B,e@C,f@C 2/{a,b} 1/{a,b}; ${ACKED}

    to a leader that no line tells of: D1 violated
      commit 1/1 0 t; hold a,b 1/1; acked t 1/1; record 2/1 0; hold b,c 2/1

    to a writer that goes on from between two records: D1 violated
      record 10 0; commit 20 10 t; hold a,b 20; acked t 20; record 30 15

    to a leader with another branch of the log: D1 violated
      ${FIGURE_8}; acked t 2/2; record 5/3 3/2; hold b,d,e 5/3

    by an election that is told after the first record: D1 violated
      ${FORK}; epoch a,b 2; commit 40 20 v; recover a,b 2 0 40

    where a copy of the old term is counted: D1 violated: scl
      terms; epoch a,b,c 1; ${FORK}; epoch a,b 2; commit 40 20 v; hold a,c 40; acked v 40
  `);
});

describe("what was seen is lost", () => {
  judgeScenarios(`
    by a recovery: R7 violated
      ${SEEN}; recover b,c 2 0 10

    long after it was written: R7 violated
      commit 1 0 t page=x; hold a,b,c 1; record 2 1; record 3 2
      read page=x at=1 instance=w txn=u lsn=1; disk-loss node=a,b,c

    under a change of the reader: R7 violated
      commit 1 0 t page=x; record 2 1 page=x txn=u; hold a 2
      read page=x at=2 instance=w txn=u lsn=2; recover b,c 2 0 10

    though a later commit promised nothing: R7 violated
      ${SEEN}; commit 2 1 v page=y; read page=y at=2 instance=w txn=u lsn=2; acked v 2 async
      recover b,c 2 0 10

    though no record is shown: R7 violated
      read page=x at=1 seg=a lsn=1; recover b,c 2 0 10
  `);
});

describe("a commit is told as failed", () => {
  judgeScenarios(`
    though it is durable: C6 violated
      commit 1 0 t; hold a,b 1; commit-failed txn=t

    rightly, two leaders after it was cut off: no violation
      commit 1 0 t; recover b,c 2 0 1; record 2 0; hold b,c 2; record 3 2; recover b,c 3 2 3
      record 3 2; commit-failed txn=t

    though it was seen: C6 violated
      ${SEEN}; commit-failed txn=t

    long after it was written: C6 violated
      commit 1 0 t; hold a,b,c 1; record 2 1; record 3 2; record 4 3; commit-failed txn=t

    though VDL has passed the SCN of its request: C6 violated
      commit-requested txn=t scn=5; vdl lsn=5; commit-failed txn=t
  `);
});

describe("an answer", () => {
  judgeScenarios(`
    is required though another client crashed: C4 violated
      begin txn=t by=c1; begin txn=u by=c2; ${WAITS}; crash node=c2; end

    is required though a copy learns the epoch late: C4 violated
      epoch a,b 2; ${WAITS}; epoch c 2; end

    is not missed where clients may be gone unseen: no violation, C4 unjudged
      sees commit-acked; commit-requested txn=t; commit 1 0 t; hold a,b 1; end

    is not early if it waits for nobody by design: no violation, C1 unjudged, D1 unjudged
      commit 1 0 t; acked t 1 async; hold a 1

    is not required where the disks are lost: no violation: store scl
      ${WAITS}; disk-loss node=a,b; end

    is not required of a member that led and crashed: no violation
      sees commit-acked; commit-requested txn=t by=c1
      write lsn=1 pg=p prev=0 txn=t cpl commit by=a; hold a,b 1; crash node=a; end

    is not required of the leader of a later term: no violation
      sees commit-acked; commit-requested txn=t by=c1; commit 1/1 0 t; hold a,b 1/1
      crash node=a; record 2/2 1/1; hold b,c 2/2; end

    is not required of a writer that is fenced: no violation
      ${WAITS}; epoch b,c 2; end
  `);
});

describe("a copy that comes back", () => {
  judgeScenarios(`
    empty proves nothing, though other commits passed: no violation, C1 unjudged, D1 unjudged: scl ack
      ${ON_THREE}; commit 2 1 u; record 3 2; disk-loss node=a,b; hold a,b 3; acked u 2

    empty keeps no commit alive by its word: no violation, D1 unjudged: scl ack
      commit 1 0 t; hold a,b 1; disk-loss node=a,b; hold a,b 1; acked t 1

    empty may not report what it had: L2 violated
      record 1 0; store seg=a lsn=1; disk-loss node=a; restart node=a; scl seg=a lsn=1

    empty may have an older epoch: no violation, L8 holds
      epoch a 2; disk-loss node=a; restart node=a; epoch a 1

    empty had installed the epoch of a recovery all the same: no violation
      record 1 0; recover a,b 2 0 9; disk-loss node=a; open instance=w role=writer vepoch=2

    with its disk may report less: no violation, L8 holds: scl
      record 1 0; record 2 1; hold a 2; restart node=a; hold a 1
  `);
});

describe("a new leader may go on from an earlier record", () => {
  judgeScenarios(`
    and give an LSN again: no violation, D1 holds, L1 holds, R1 holds
      terms; ${FORK}; recover a,b 2 20 40; commit 40 20 v; hold a,b 40; acked v 40

    after a recovery that annuls nothing: no violation, D1 holds
      ${FORK}; recover a,b 2 20 20; commit 40 20 v; hold a,b 40; acked v 40

    after a recovery that annuls all LSNs: no violation
      ${FORK}; recover a,b 2 20 FFFFFFFF/FFFFFFFF; commit 40 20 v; hold a,b 40; acked v 40

    and lose one disk with the new record: no violation
      terms; ${FORK}; recover a,b 2 20 40; annul a,b 2 20 40; commit 40 20 v; hold a,b 40
      disk-loss node=a; acked v 40

    after a new epoch alone: no violation
      ${FORK}; epoch a,b 2; commit 40 20 v; hold a,b 40; acked v 40

    after a truncation alone: no violation
      ${FORK}; annul c 2 20 40; commit 40 20 v; hold a,c 40; acked v 40

    after a promotion, with a higher LSN: no violation
      ${FORK}; crash node=w; promote instance=r; commit 50 20 v; hold a,b 50; acked v 50

    where no line can tell of it: no violation
      terms; ${FORK}; commit 40 20 v; hold a,b 40; acked v 40

    as in Figure 8 of the Raft paper: no violation, R7 holds
      ${FIGURE_8}

    that the leader before it lacked: no violation
      commit 1/1 0 t; hold a 1/1; recover b,c 2 0 1/FFFF; recover a,c 3 1/1 2/FFFF
      record 3/2 1/1; hold a,c 3/2; acked t 1/1

    that it holds itself, though the leader before it gave that LSN again: no violation
      terms; commit 1 0 t by=a; hold a 1; epoch b,c 2; commit 1 0 u by=c; hold c 1; epoch a,b 3
      commit 2 1 v by=a; hold a,b 2; acked t 1; acked v 2

    before anybody truncates: no violation
      sees truncate; record 1/1 0; hold a,b 1/1; recover a,b 2 1/1 2/1; record 2/2 1/1
      hold a,b 2/2

    before its election is told: no violation
      record 1/1 0; hold a,b 1/1; record 1/2 1/1; hold c 1/2; epoch a,b 2; record 2/2 1/1
      hold a,b 2/2; recovery vepoch=2 responders=a,b vcl=1/1 vdl=1/1 from=1/1 to=2/0
      commit 2/3 2/2 t; hold a,b 2/3; acked t 2/3

    or from the last, before its election is told: no violation
      record 1/1 0; hold a,b 1/1; epoch a,b 2; record 2/2 1/1; hold a,b 2/2
      recovery vepoch=2 responders=a,b vcl=1/1 vdl=1/1 from=1/1 to=2/0; commit 2/3 2/2 t
      hold a,b 2/3; acked t 2/3
  `);
});

describe("a reader", () => {
  judgeScenarios(`
    may ask for the same page at an older point: no violation, P4 holds
      ${PAGES}; read-view instance=w view=v at=30
      read page=f at=20 seg=a instance=w view=v lsn=20

    may do so within a mini-transaction: no violation
      write lsn=20 pg=p prev=0 page=f; record 30 20 page=g; store seg=a lsn=20
      store seg=a lsn=30; store seg=b lsn=20; store seg=b lsn=30; vdl lsn=30
      read-view instance=w view=v at=30; read page=f at=20 seg=a instance=w view=v lsn=20

    opens no view at a point that it gave up: P6 violated
      ${PAGES}; pgmrpl pg=p lsn=30 instance=w; read-view instance=w view=v at=20

    is not promoted while it is frozen: E2 violated
      ${OPENED}; freeze node=r; freeze node=w; promote instance=r

    is not promoted while it is down, even on request: E2 violated
      ${OPENED}; crash node=r; promote instance=r asked
  `);
});

describe("a volume", () => {
  judgeScenarios(`
    without AZs promises nothing of them: no violation, Q4 unjudged, Q5 unjudged, D1 holds
      members a@x,b@x,c@x 2/all 2/all; ${ACKED}

    that waits for four named copies stops with an AZ: Q5 violated
      members a@A,b@A,c@B,d@B,e@C,f@C 4/{a,b,c,d} 1/{a,b,c,d}; record 1 0

    of seventeen copies has no quorum of two: Q1 violated, Q2 violated
      members a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q 2/all 2/all; record 1 0

    undoes backwards, whether or not the records name their transaction: U1 violated
      sees store,rolled-back; record 1 0 page=x txn=t; record 2 1 page=x txn=t
      record 3 2 page=x undoes=1

    loses nothing where an old truncation is told again: no violation
      members a,b,c 3/all 1/all; ${ON_THREE}; annul a,b,c 2 1 10; recover a,b,c 2 1 10
      commit 11 1 u; hold a,b,c 11; acked u 11; record 12 11; record 13 12; annul a 2 1 10

    may be cut at an LSN of another group: no violation, L2 holds: store
      members a,b,c 2/all 2/all; group pg=q members=d write=1/all read=1/all; record 1 0
      write lsn=2 pg=q prev=0 cpl; record 3 1; hold c 3; scl seg=c lsn=3; recover a,c,d 2 2 9
      end
  `);
});

describe("where a trace leaves kinds of lines out", () => {
  judgeScenarios(`
    what a recovery kept goes with all disks: D1 violated
      commit 1 0 t; hold a 1; recover a,b 2 1 10; disk-loss node=a,b,c; acked t 1

    acks do not tell what newcomers have: D1 unjudged: ack
      members a,b,c 2/all 2/all; ${ACKED}; members d,e,c 2/all 2/all

    nor do those of a later commit: D1 unjudged: ack
      members a,b,c 2/all 2/all; ${ACKED}; members d,e,c 2/all 2/all; commit 2 1 u; hold d,e 2
      acked u 2

    SCLs alone show that a commit survives: D1 holds: scl
      hold a,b 5; acked t 5; disk-loss node=a

    or goes with its disks: D1 violated: scl
      hold a,b 5; acked t 5; disk-loss node=a,b

    or is truncated: D1 violated: scl
      hold a,b 5; acked t 5; annul a,b 2 0 9

    or is not in the log of a later leader: D1 violated: scl
      terms; recover a,b 2 0 0; hold a,b 5; acked t 5; recover b,c 3 2 5

    or that an LSN is given again: no violation: scl
      hold a 5; recover b,c 2 0 5; hold b,c 5; acked t 5

    SCLs that are all taken back prove nothing: no violation, D1 unjudged: scl
      record 1 0; commit 2 1 t; hold a,b 2; acked t 2; restart node=a,b; hold a,b 1

    records alone show that a commit is written over: D1 violated
      commit 1 0 t; acked t 1; record 2 0

    or truncated on a read quorum: D1 violated
      commit 1 0 t; acked t 1; annul a,b 2 0 9

    a reader may have lost a change of its own or of another: R7 unjudged
      read page=x at=1 instance=w txn=u lsn=1; recover b,c 2 0 10

    a crashed node may be the client of a request that names none: no violation
      sees commit-acked; ${OPENED}; commit-requested txn=t; commit 1 0 t; hold a,b 1
      crash node=client; end

    a client that was cut off may have lost its connection: no violation
      ${WAITS}; partition nodes=c1; heal; end

    a copy may drop the records of an old leader unseen: no violation: scl
      ${FORK}; epoch a,b,c 2; hold c 20

    but none that were acknowledged: L8 violated: scl
      ${FORK}; hold a 40; acked u 40; epoch a,b,c 2; hold c 20

    a discarded copy begins again with its epochs: L8 holds
      epoch a 2; discard seg=a; epoch a 1
  `);
});

describe("an undo", () => {
  const changes = "sees store; record 1 0 page=x txn=t; record 2 1 page=x txn=t";
  const undone = `${changes}; record 3 2 page=x undoes=2; record 4 3 page=x undoes=1`;
  judgeScenarios(`
    goes backwards though its end is not shown: U1 violated
      ${changes}; record 3 2 page=x undoes=1

    is not done twice: U1 violated
      ${undone}; record 5 4 page=x undoes=2; rolled-back txn=t

    may be begun again by the next writer: no violation, U1 holds
      ${undone}; recover a,b 2 4 9; record 10 4 page=x undoes=2; record 11 10 page=x undoes=1; end

    spares what was acknowledged: D1 violated
      ${ACKED}; rolled-back txn=t
  `);
});

describe("after a change of leaders", () => {
  const first = "open instance=a role=writer; commit 1 0 t by=a; hold a,b,c 1; acked t 1";
  const promoted = `terms; ${first}; promote instance=c; commit 2 1 u by=a`;
  const recovered = `${first}; recover b,c 2 1 1; open instance=c role=writer; commit 2 1 u by=a`;
  const diverged =
    `terms; sees truncate; ${FORK}; recover a,b,c 2 20 40; record 40 20; record 50 40`;
  judgeScenarios(`
    the old one may write on: no violation, D1 holds
      ${promoted}; hold a 2; commit 2 1 v by=c; hold b,c 2; acked v 2

    but not acknowledge it: D1 violated
      ${promoted}; hold a,b 2; acked u 2

    it may write beyond what was annulled: no violation
      ${recovered}; hold a 2

    but not acknowledge that either: D1 violated
      ${recovered}; hold a,b 2; acked u 2

    a copy truncates before it follows: no violation, R1 holds: scl
      ${diverged}; annul c 2 20 40; hold c 50

    or else its log differs for ever: R1 violated: scl
      ${diverged}; hold c 50

    no page holds a record of another branch: R1 violated
      record 1/1 0; record 1/2 1/1 page=x; hold a 1/2; recover b,c 2 1/1 2/0; record 2/1 1/1
      hold a,b 2/1; read page=x at=2/1 seg=a lsn=1/2

    a majority does not secure a record of an old term: D1 unjudged
      ${FIGURE_8}; acked t 2/2

    until it has one of the new term: no violation, D1 holds
      ${FIGURE_8}; hold a,b,c 4/3; acked t 2/2

    one copy fences a writer that waits for all: no violation, R4 holds
      members a,b,c 3/all 1/all; ${ON_THREE}; recover b 2 1 1

    but none that waits for two: R4 violated
      ${ON_THREE}; recover b 2 1 1

    the next may lack what the last had and never announced: no violation
      sees vdl; record 1 0; hold a 1; recover a,b 2 1 1; record 2 1; recover b,c 3 0 2

    but nothing that it announced: R7 violated
      record 1 0; hold a,b 1; recover a,b 2 1 1; vdl lsn=1; recover b,c 3 0 1

    an annulled record may come back, if leaders are elected: no violation, R6 unjudged
      commit 1 0 t; hold a 1; recover b,c 2 0 100; recover a,c 3 1 200; record 201 1
      hold a,c 201; acked t 1

    but not in a store with a LAL: R6 violated
      lal records=100; record 1 0; hold a 1; recover b,c 2 0 100; recover a,c 3 1 200

    a record may come back before its leader writes: no violation: store
      record 30 0; hold a 30; open instance=v role=writer; record 10 0
      open instance=w role=writer; hold c 30; store seg=b lsn=30 vepoch=3

    the epoch may be above the term in the LSNs: no violation, D1 holds
      record 1/1 0; hold a,b 1/1; recover a,b 7 1/1 2/0; commit 2/2 1/1 t; hold a,b 2/2; acked t 2/2

    the upper half of an LSN that is given again is no term: no violation, D1 holds
      record 1/30 0; record 1/50 1/30; recover b,c 2 1/30 1/FFFFFFFF; commit 1/50 1/30 t
      hold b,c 1/50; acked t 1/50
  `);
});
