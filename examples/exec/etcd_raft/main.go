// A server on etcd's raft package, with snapshots, membership changes and
// ReadIndex. RawNode starts no goroutines and reads no clock.
package main

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"log"
	"math/rand"
	"os"
	"strconv"
	"sync"
	"unsafe"

	"go.etcd.io/etcd/raft"
	"go.etcd.io/etcd/raft/raftpb"
)

// The package seeds its election timeouts from the real clock, and has no
// public way to replace the generator.
//
//go:linkname raftRand go.etcd.io/etcd/raft.globalRand
var raftRand unsafe.Pointer

// The layout of what raftRand points to.
type lockedRand struct {
	mu   sync.Mutex
	rand *rand.Rand
}

var declaration = fields{
	"type":      "hello_ok",
	"workloads": []string{"kv", "log"},
	"features":  []string{"reset", "membership"},
	"options": fields{
		"compact_every": fields{"min": 1, "max": 10000, "default": 10000,
			"choices": []int{5, 50, 10000}},
		// Mistakes.
		"skip_read_index": fields{},
		"skip_fsync":      fields{},
	},
}

type node struct {
	id      uint64
	options map[string]int
	raft    *raft.RawNode
	log     *raft.MemoryStorage
	store   store
	applied uint64
	members raftpb.ConfState
	clients map[int64]string // Who waits for a request, by its msg_id.
	reads   []raft.ReadState // Confirmed reads that wait for entries.
}

func number(id string) uint64 { return must(strconv.ParseUint(id[1:], 10, 64)) }

func name(id uint64) string { return fmt.Sprint("n", id) }

func start(init body) *node {
	(*lockedRand)(raftRand).rand = rand.New(rand.NewSource(init.Seed))
	n := &node{id: number(init.NodeID), options: init.Options,
		log: raft.NewMemoryStorage(), store: newStore(), clients: map[int64]string{}}
	n.bootstrap(init.Members)
	for _, r := range recoverRecords() {
		n.load(r)
	}
	n.raft = must(raft.NewRawNode(&raft.Config{
		ID:              n.id,
		HeartbeatTick:   1,
		ElectionTick:    n.options["election_timeout_us"] / n.options["heartbeat_interval_us"],
		Storage:         n.log,
		MaxSizePerMsg:   4096,
		MaxInflightMsgs: 16,
		CheckQuorum:     true,
		PreVote:         true,
		Logger:          &raft.DefaultLogger{Logger: log.New(os.Stderr, "", 0)},
	}))
	n.report(must(n.log.FirstIndex()))
	n.setTimer()
	return n
}

// bootstrap gives the initial members the same first snapshot.
func (n *node) bootstrap(members []string) {
	for _, id := range members {
		n.members.Voters = append(n.members.Voters, number(id))
	}
	if !n.isMember() {
		return
	}
	metadata := raftpb.SnapshotMetadata{Index: 1, Term: 1, ConfState: n.members}
	n.load(record{Snapshot: raftpb.Snapshot{Data: []byte("{}"), Metadata: metadata},
		State: raftpb.HardState{Term: 1, Commit: 1}})
}

func (n *node) load(r record) {
	if !raft.IsEmptySnap(r.Snapshot) {
		check(n.log.ApplySnapshot(r.Snapshot))
		n.store = newStore()
		check(json.Unmarshal(r.Snapshot.Data, &n.store))
		n.applied, n.members = r.Snapshot.Metadata.Index, r.Snapshot.Metadata.ConfState
	}
	if !raft.IsEmptyHardState(r.State) {
		check(n.log.SetHardState(r.State))
	}
	check(n.log.Append(r.Entries))
}

func (n *node) isLeader() bool { return n.raft.BasicStatus().RaftState == raft.StateLeader }

func (n *node) isMember() bool {
	for _, id := range n.members.Voters {
		if id == n.id {
			return true
		}
	}
	return false
}

func (n *node) setTimer() {
	send("sim", fields{"type": "set_timer", "name": "tick",
		"after_us": n.options["heartbeat_interval_us"]})
}

func (n *node) handle(input message) {
	switch input.Body.Type {
	case "timer":
		n.raft.Tick()
		// This version of the package keeps a removed leader in office.
		if n.isLeader() && !n.isMember() {
			n.raft.TransferLeader(n.members.Voters[0])
		}
		n.setTimer()
	case "add_member":
		n.changeMembers(raftpb.ConfChangeAddNode, input.Body.Node)
	case "remove_member":
		n.changeMembers(raftpb.ConfChangeRemoveNode, input.Body.Node)
	case "read", "write", "cas", "send", "poll":
		n.clients[input.Body.MsgID] = input.Src
		n.serve(input.Body.request)
	default:
		var m raftpb.Message
		check(m.Unmarshal(input.Body.Data))
		_ = n.raft.Step(m) // Fails for responses from removed members.
	}
	for n.raft.HasReady() {
		n.process(n.raft.Ready())
	}
}

func (n *node) changeMembers(kind raftpb.ConfChangeType, id string) {
	if n.isLeader() && (kind == raftpb.ConfChangeAddNode || len(n.members.Voters) > 2) {
		// The change may be dropped, for example during a leadership transfer.
		_ = n.raft.ProposeConfChange(raftpb.ConfChange{Type: kind, NodeID: number(id)})
	}
}

// serve does not forward writes, because the network could duplicate them.
func (n *node) serve(r request) {
	data := must(json.Marshal(r))
	switch {
	case !n.isLeader() || !n.isMember():
		n.respond(r, failure(codeUnavailable))
	case r.Type == "poll", r.Type == "read" && n.options["skip_read_index"] == 1:
		n.respond(r, n.store.execute(r))
	case r.Type == "read":
		n.raft.ReadIndex(data)
	case n.raft.Propose(data) != nil:
		n.respond(r, failure(codeUnavailable))
	}
}

func (n *node) respond(r request, response fields) {
	if client, waits := n.clients[r.MsgID]; waits {
		delete(n.clients, r.MsgID)
		response["in_reply_to"] = r.MsgID
		send(client, response)
	}
}

func (n *node) execute(data []byte) {
	var r request
	check(json.Unmarshal(data, &r))
	n.respond(r, n.store.execute(r))
}

func (n *node) process(ready raft.Ready) {
	changed := len(ready.Entries) > 0 || !raft.IsEmptyHardState(ready.HardState)
	if changed {
		r := record{ready.Snapshot, ready.HardState, ready.Entries}
		appendRecord(r, n.options["skip_fsync"] == 0)
		n.load(r)
	}
	if changed || ready.SoftState != nil {
		n.report(must(n.log.LastIndex()) + 1 - uint64(len(ready.Entries)))
	}
	for _, m := range ready.Messages {
		send(name(m.To), fields{"type": m.Type.String(), "term": m.Term,
			"index": m.Index, "data": must(m.Marshal())})
		if m.Type == raftpb.MsgSnap {
			n.raft.ReportSnapshot(m.To, raft.SnapshotFinish)
		}
	}
	for _, entry := range ready.CommittedEntries {
		n.apply(entry)
	}
	n.reads = append(n.reads, ready.ReadStates...)
	for ; len(n.reads) > 0 && n.reads[0].Index <= n.applied; n.reads = n.reads[1:] {
		n.execute(n.reads[0].RequestCtx)
	}
	n.raft.Advance(ready)
}

func (n *node) apply(entry raftpb.Entry) {
	n.applied = entry.Index
	isChange := entry.Type == raftpb.EntryConfChange
	if isChange {
		var change raftpb.ConfChange
		check(change.Unmarshal(entry.Data))
		n.members = *n.raft.ApplyConfChange(change)
	} else if len(entry.Data) > 0 {
		n.execute(entry.Data)
	}
	// A new member accepts only a snapshot that lists it.
	if isChange || n.applied%uint64(n.options["compact_every"]) == 0 {
		must(n.log.CreateSnapshot(n.applied, &n.members, must(json.Marshal(n.store))))
		check(n.log.Compact(n.applied))
	}
}

// report shows the simulator the state and the log from index from on.
func (n *node) report(from uint64) {
	status := n.raft.BasicStatus()
	entries := [][2]uint64{}
	if last := must(n.log.LastIndex()); from <= last {
		for _, e := range must(n.log.Entries(from, last+1, 1<<62)) {
			entries = append(entries, [2]uint64{e.Term, uint64(crc32.ChecksumIEEE(e.Data))})
		}
	}
	roles := []string{"follower", "candidate", "leader", "candidate"}
	state := fields{"type": "raft_state", "role": roles[status.RaftState],
		"term": status.Term, "commit": status.Commit, "applied": n.applied,
		"snapshot_index": must(n.log.FirstIndex()) - 1, "log_from": from, "entries": entries}
	if status.Vote != raft.None {
		state["vote"] = name(status.Vote)
	}
	send("sim", state)
}

func main() {
	var n *node
	for {
		runTurn(func(input message) {
			switch input.Body.Type {
			case "hello":
				send("sim", declaration)
			case "reset":
				n = nil
			case "init":
				n = start(input.Body)
			default:
				n.handle(input)
			}
		})
	}
}
