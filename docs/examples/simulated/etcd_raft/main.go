// Nodes on etcd's Raft library, with snapshots, leadership transfers and changes of members.
// The program reads one JSON line for each step, and writes one line with the step's effects.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
)

const (
	electionMs    = 150
	heartbeatMs   = 40
	snapshotEvery = 20
	entriesKept   = 5
)

type message struct {
	Type string `json:"type"`
	Data []byte `json:"data"`
}

type request struct {
	ID         int
	Op, Node   string
	Operations [][]any
}

// record is one write to the log file.
type record struct {
	Snapshot *pb.Snapshot  `json:",omitempty"`
	State    *pb.HardState `json:",omitempty"`
	Entries  []pb.Entry    `json:",omitempty"`
}

type place struct{ Name string }

type input struct {
	Slot     int
	Kind, ID string
	Seed     uint64
	Node     place
	Nodes    []place
	Files    map[string][]record
	Message  message
	Request  request
}

type effect struct {
	Kind    string   `json:"kind"`
	ID      any      `json:"id,omitempty"`
	To      string   `json:"to,omitempty"`
	Message *message `json:"message,omitempty"`
	Ms      float64  `json:"ms,omitempty"`
	File    string   `json:"file,omitempty"`
	Records []record `json:"records,omitempty"`
	Outcome string   `json:"outcome,omitempty"`
	Reads   [][]int  `json:"reads,omitempty"`
	Error   string   `json:"error,omitempty"`
}

type node struct {
	*raft.RawNode
	id      uint64
	seed    uint64
	memory  *raft.MemoryStorage
	members pb.ConfState
	lists   map[int][]int
	applied uint64
	// The requests that this node has taken, and the reads that wait for their index.
	open    map[int]request
	reads   []raft.ReadState
	effects []effect
}

// The nodes are named n1, n2 and so on, after their Raft IDs.
func idOf(name string) uint64 {
	id, _ := strconv.ParseUint(name[1:], 10, 64)
	return id
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (n *node) emit(e effect) { n.effects = append(n.effects, e) }

func (n *node) reply(id int, outcome string, reads [][]int) {
	if _, isOpen := n.open[id]; isOpen {
		n.emit(effect{Kind: "reply", ID: id, Outcome: outcome, Reads: reads})
		delete(n.open, id)
	}
}

// The library draws its election timeouts from the wall clock. So only a leader ticks, and the other
// nodes campaign on a timer that comes from the seed.
func (n *node) resetElection() {
	n.seed = n.seed*6364136223846793005 + 1442695040888963407
	n.emit(effect{Kind: "timer", ID: "election", Ms: electionMs * (1 + float64(n.seed>>40)/(1<<24))})
}

func (n *node) start(in input) {
	*n = node{id: idOf(in.Node.Name), seed: in.Seed, memory: raft.NewMemoryStorage(), open: map[int]request{}}
	first := pb.Snapshot{Data: []byte("{}"), Metadata: pb.SnapshotMetadata{Index: 1, Term: 1}}
	for _, peer := range in.Nodes {
		first.Metadata.ConfState.Voters = append(first.Metadata.ConfState.Voters, idOf(peer.Name))
	}
	n.load(record{Snapshot: &first, State: &pb.HardState{Term: 1, Commit: 1}})
	for _, r := range in.Files["log"] {
		n.load(r)
	}
	// After a crash without a power cut, the file may have unsynced records.
	n.emit(effect{Kind: "sync", File: "log"})
	n.RawNode = must(raft.NewRawNode(&raft.Config{
		ID: n.id, ElectionTick: 10, HeartbeatTick: 1, Storage: n.memory, Applied: n.applied,
		MaxSizePerMsg: 200, MaxInflightMsgs: 16, PreVote: true, DisableProposalForwarding: true,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}))
	n.resetElection()
}

func (n *node) load(r record) {
	if r.Snapshot != nil {
		n.memory.ApplySnapshot(*r.Snapshot)
		n.lists, n.applied, n.members = nil, r.Snapshot.Metadata.Index, r.Snapshot.Metadata.ConfState
		json.Unmarshal(r.Snapshot.Data, &n.lists)
	}
	if r.State != nil {
		n.memory.SetHardState(*r.State)
	}
	n.memory.Append(r.Entries)
}

func (n *node) compact() {
	snapshot := must(n.memory.CreateSnapshot(n.applied, &n.members, must(json.Marshal(n.lists))))
	state, _, _ := n.memory.InitialState()
	r := record{Snapshot: &snapshot, State: &state}
	if last := must(n.memory.LastIndex()); last > n.applied {
		r.Entries = must(n.memory.Entries(n.applied+1, last+1, 1<<30))
	}
	n.emit(effect{Kind: "replace", File: "log", Records: []record{r}})
	n.memory.Compact(max(n.applied, entriesKept) - entriesKept)
}

func (n *node) execute(r request) {
	reads := [][]int{}
	for _, operation := range r.Operations {
		key := int(operation[1].(float64))
		if operation[0] == "append" {
			n.lists[key] = append(n.lists[key], int(operation[2].(float64)))
		} else {
			reads = append(reads, append([]int{}, n.lists[key]...))
		}
	}
	n.reply(r.ID, "ok", reads)
}

func (n *node) take(r request) {
	n.open[r.ID] = r
	isRead := true
	for _, operation := range r.Operations {
		isRead = isRead && operation[0] == "read"
	}
	var err error
	switch {
	case r.Op == "failover":
		n.TransferLeader(n.id)
	case r.Op != "transact":
		change := pb.ConfChange{ID: uint64(r.ID), Type: pb.ConfChangeAddNode, NodeID: idOf(r.Node)}
		if r.Op == "remove-member" {
			change.Type = pb.ConfChangeRemoveNode
		}
		err = n.ProposeConfChange(change)
	case isRead:
		n.ReadIndex([]byte(strconv.Itoa(r.ID)))
	default:
		err = n.Propose(must(json.Marshal(r)))
	}
	if err != nil {
		n.reply(r.ID, "failed", nil)
	}
}

func (n *node) apply(entry pb.Entry) {
	n.applied = entry.Index
	var change pb.ConfChange
	var r request
	if entry.Type == pb.EntryConfChange && change.Unmarshal(entry.Data) == nil {
		n.members = *n.ApplyConfChange(change)
		n.reply(int(change.ID), "ok", nil)
	} else if json.Unmarshal(entry.Data, &r) == nil {
		n.execute(r)
	}
}

// handle follows the library's rules: first the disk, then the messages, then the state machine.
func (n *node) handle(ready raft.Ready) {
	r := record{Entries: ready.Entries}
	if !raft.IsEmptySnap(ready.Snapshot) {
		r.Snapshot = &ready.Snapshot
	}
	if !raft.IsEmptyHardState(ready.HardState) {
		r.State = &ready.HardState
	}
	if n.load(r); r.Snapshot != nil || r.State != nil || len(r.Entries) > 0 {
		n.emit(effect{Kind: "append", File: "log", Records: []record{r}})
	}
	// A node must not forget that a change of members is committed, or it would vote as before.
	if ready.MustSync || r.Snapshot != nil || hasChange(ready.CommittedEntries) {
		n.emit(effect{Kind: "sync", File: "log"})
	}
	for _, m := range ready.Messages {
		n.emit(effect{Kind: "send", To: fmt.Sprint("n", m.To), Message: &message{m.Type.String(), must(m.Marshal())}})
	}
	for _, entry := range ready.CommittedEntries {
		n.apply(entry)
	}
	var waiting []raft.ReadState
	for _, read := range append(n.reads, ready.ReadStates...) {
		if id, _ := strconv.Atoi(string(read.RequestCtx)); read.Index > n.applied {
			waiting = append(waiting, read)
		} else if r, isOpen := n.open[id]; isOpen {
			n.execute(r)
		}
	}
	n.reads = waiting
	n.Advance(ready)
	for _, m := range ready.Messages {
		if m.Type == pb.MsgSnap {
			n.ReportSnapshot(m.To, raft.SnapshotFinish)
		}
	}
	if ready.SoftState != nil && ready.RaftState == raft.StateLeader {
		n.emit(effect{Kind: "timer", ID: "heartbeat", Ms: heartbeatMs})
		n.finishFailovers()
	}
	// A node ignores a snapshot whose members it is not among, so a change of members needs a new one.
	if hasChange(ready.CommittedEntries) || n.applied >= must(n.memory.Snapshot()).Metadata.Index+snapshotEvery {
		n.compact()
	}
}

func hasChange(entries []pb.Entry) bool {
	for _, entry := range entries {
		if entry.Type == pb.EntryConfChange {
			return true
		}
	}
	return false
}

// finishFailovers answers the latest request for a failover. Go's maps have no fixed order.
func (n *node) finishFailovers() {
	latest := 0
	for id, r := range n.open {
		if r.Op == "failover" {
			latest = max(latest, id)
		}
	}
	n.reply(latest, "ok", nil)
}

func (n *node) isMember() bool {
	for _, id := range n.members.Voters {
		if id == n.id {
			return true
		}
	}
	return false
}

func (n *node) step(in input) {
	n.effects = []effect{}
	defer func() {
		if err := recover(); err != nil {
			n.emit(effect{Kind: "throw", Error: fmt.Sprint(err)})
		}
	}()
	switch in.Kind {
	case "start":
		n.start(in)
	case "request":
		n.take(in.Request)
	case "message":
		var m pb.Message
		m.Unmarshal(in.Message.Data)
		if n.Step(m); n.BasicStatus().Lead == m.From {
			n.resetElection()
		}
	case "timer":
		// A leader that has been removed stops its heartbeats, so that the members elect another.
		isLeader := n.BasicStatus().RaftState == raft.StateLeader
		if in.ID == "election" {
			if n.resetElection(); !isLeader && n.isMember() {
				n.Campaign()
			}
		} else if isLeader && n.isMember() {
			n.Tick()
			n.emit(effect{Kind: "timer", ID: "heartbeat", Ms: heartbeatMs})
		}
	}
	for n.HasReady() {
		n.handle(n.Ready())
	}
}

func main() {
	nodes := map[int]*node{}
	reader, writer := bufio.NewReaderSize(os.Stdin, 1<<16), bufio.NewWriterSize(os.Stdout, 1<<16)
	encoder := json.NewEncoder(writer)
	for {
		line, err := reader.ReadBytes('\n')
		if err != nil {
			return
		}
		var in input
		if err := json.Unmarshal(line, &in); err != nil {
			log.Fatal(err)
		}
		if in.Kind == "start" {
			nodes[in.Slot] = &node{}
		}
		nodes[in.Slot].step(in)
		encoder.Encode(nodes[in.Slot].effects)
		// Lines of several runs arrive together, so their answers can leave together.
		if reader.Buffered() == 0 {
			writer.Flush()
		}
	}
}
