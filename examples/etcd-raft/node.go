// This file drives raft: it delivers ticks and messages, and carries out each Ready.

package main

import (
	"encoding/binary"
	"io"
	"log"
	"strconv"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"terrarium.invalid/sdk/terrasim"
)

type node struct {
	*terrasim.Process
	bug       string
	raft      *raft.RawNode
	storage   *raft.MemoryStorage
	walSize   int64
	writing   bool // a write to the log is in progress, so the next Ready must wait
	store     store
	applied   uint64
	writes    map[string]terrasim.Request // the write that each client waits for
	reads     []*read
	forwarded map[string]bool // the MsgReadIndex packets that have arrived
}

// quiet discards raft's log. A panic of the library still fails the run.
type quiet struct{ raft.Logger }

func (quiet) Infof(string, ...any) {}

func (n *node) Start() {
	if n.Options.Int("tick") == 0 {
		panic("tick= must be longer than 0s")
	}
	n.replayLog()
	n.raft = must(raft.NewRawNode(&raft.Config{
		ID: must(strconv.ParseUint(n.Name[1:], 10, 64)), Storage: n.storage,
		ElectionTick: int(n.Options.Int("election")), HeartbeatTick: 1, MaxInflightMsgs: 16,
		MaxSizePerMsg: uint64(n.Options.Int("batch")), MaxCommittedSizePerReady: 1024,
		PreVote: n.Options.Text("prevote") == "on", CheckQuorum: n.Options.Text("checkquorum") == "on",
		Logger: quiet{&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}},
	}))
	if n.Buggify("campaign-at-start") {
		check(n.raft.Campaign())
	}
	n.WakeAt = n.Now + n.Options.Int("tick")
}

func (n *node) Wake() {
	n.WakeAt = n.Now + n.Options.Int("tick")
	n.raft.Tick()
	n.ageReads()
	n.advance()
}

func (n *node) Receive(packet terrasim.Packet) {
	var m pb.Message
	check(m.Unmarshal(packet.Bytes))
	if m.Type == pb.MsgReadIndex {
		// A second copy of this message would act like retry=on. etcd sends it over TCP, which makes no copies.
		if n.forwarded[string(m.Context)] {
			return
		}
		n.forwarded[string(m.Context)] = true
	}
	_ = n.raft.Step(m) // raft may drop a forwarded proposal; the client then retries
	n.advance()
}

func (n *node) send(messages []pb.Message) {
	for _, m := range messages {
		if m.Type == pb.MsgReadIndex && m.Context == nil {
			m.Context = n.unique() // raft does not use this field here, and keeps it when it forwards the message
		}
		reject := int64(0)
		if m.Reject {
			reject = 1
		}
		n.SendPacket("n"+strconv.FormatUint(m.To, 10), m.Type.String(), must(m.Marshal()),
			int64(m.Term), int64(m.Index), int64(m.Commit), int64(len(m.Entries)), reject)
		if m.Type == pb.MsgSnap {
			n.raft.ReportSnapshot(m.To, raft.SnapshotFinish) // if it is lost, the next probe finds out
		}
	}
}

// advance handles one Ready at a time: first the disk, then the messages and the state machine.
func (n *node) advance() {
	for !n.writing && n.raft.HasReady() {
		ready := n.raft.Ready()
		if ready.SoftState != nil {
			n.State([]string{"following", "campaigning", "leading", "campaigning"}[ready.RaftState])
		}
		if n.bug == "send-before-sync" {
			n.send(ready.Messages)
			ready.Messages = nil
		}
		n.persist(&ready, func() {
			n.send(ready.Messages)
			n.apply(&ready)
			n.raft.Advance(ready)
			n.compact()
		})
	}
}

func (n *node) Look(show func(group, name string, value any)) {
	status := n.raft.BasicStatus()
	show("raft", "term", status.Term)
	show("raft", "vote", status.Vote)
	show("raft", "last index", must(n.storage.LastIndex()))
	show("raft", "commit", status.Commit)
	show("store", "values", n.store.Values)
}

func (n *node) unique() []byte { return binary.BigEndian.AppendUint64(nil, n.Random.Uint64()) }

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
