---- MODULE two_phase_commit ----
\* model/checker/examples/two_phase_commit.ts, move by move, so that TLC explores the same states.
CONSTANT Managers
VARIABLES phase, decision, noted, sent

Init == phase = [m \in Managers |-> "working"] /\ decision = "none" /\ noted = {} /\ sent = {}

Enter(m, next) == phase' = [phase EXCEPT ![m] = next] /\ UNCHANGED <<decision, noted>>
Vote(m) == [kind |-> "prepared", from |-> m]

Prepare(m) == phase[m] = "working" /\ Enter(m, "prepared") /\ sent' = sent \cup {Vote(m)}
GiveUp(m) == phase[m] = "working" /\ Enter(m, "aborted") /\ UNCHANGED sent
Learn(m, outcome) == [kind |-> outcome] \in sent /\ Enter(m, outcome) /\ UNCHANGED sent

Note(m) == /\ decision = "none" /\ Vote(m) \in sent
           /\ noted' = noted \cup {m} /\ UNCHANGED <<phase, decision, sent>>
Decide(outcome) == /\ decision = "none" /\ decision' = outcome
                   /\ sent' = sent \cup {[kind |-> outcome]} /\ UNCHANGED <<phase, noted>>

Next == \/ noted = Managers /\ Decide("committed")
        \/ Decide("aborted")
        \/ \E m \in Managers :
             Prepare(m) \/ GiveUp(m) \/ Note(m) \/ Learn(m, "committed") \/ Learn(m, "aborted")
====
