// A key-value server that replicates with Raft, and reads by its ReadIndex rule.
//
// usage: server DIRECTORY NAME PEERS. client.c describes the protocol.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"log"
	"maps"
	"math/rand"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	heartbeat    = 200 * time.Millisecond
	compactEvery = 10

	noEffect, unknown, mismatch = 11, 13, 22
)

type request struct {
	Type, Key       string
	Value, Expected int
}

type result struct {
	code, value int
	leader      string
}

type entry struct {
	Index, Term int
	Request     request
}

type snapshot struct {
	Index, Term int
	Values      map[string]int
}

type message struct {
	Kind, From                   string
	Term, Prev, PrevTerm, Commit int
	Round                        int // of the leader's confirmations for reads
	OK                           bool
	Entries                      []entry   `json:",omitempty"`
	Snapshot                     *snapshot `json:",omitempty"`
}

type waiter struct {
	term int
	done chan result
}

type peer struct {
	outbox             chan message
	next, match, round int
}

// The exported fields are durable.
type node struct {
	Term     int
	Vote     string
	Snapshot snapshot
	Log      []entry

	mutex                  sync.Mutex
	changed                *sync.Cond
	name, leader           string
	peers                  map[string]*peer
	votes                  map[string]bool // nil unless the node is a candidate
	commit, applied, round int
	deadline               time.Time
	waiters                map[int]waiter
	values                 map[string]int
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func (n *node) persist() {
	file, err := os.Create("state.new")
	check(err)
	defer file.Close()
	check(json.NewEncoder(file).Encode(n))
	check(file.Sync())
	check(os.Rename("state.new", "state"))
	directory, err := os.Open(".")
	check(err)
	defer directory.Close()
	check(directory.Sync())
}

func (n *node) last() int { return n.Snapshot.Index + len(n.Log) }

func (n *node) after(index int) []entry { return n.Log[index-n.Snapshot.Index:] }

func (n *node) termAt(index int) int {
	if index <= n.Snapshot.Index {
		return n.Snapshot.Term
	}
	return n.after(index - 1)[0].Term
}

func (n *node) has(index, term int) bool {
	return index <= n.Snapshot.Index || index <= n.last() && n.termAt(index) == term
}

func (n *node) resetTimer() {
	n.deadline = time.Now().Add(time.Duration(500+rand.Intn(500)) * time.Millisecond)
}

func (n *node) send(to *peer, m message) {
	m.From, m.Term = n.name, n.Term
	select {
	case to.outbox <- m:
	default:
	}
}

// Without this limit, a connection that has fallen silent would block its peer for a quarter of an hour.
func limitSilence(_, _ string, raw syscall.RawConn) error {
	const tcpUserTimeout, milliseconds = 18, 5000
	return raw.Control(func(socket uintptr) {
		check(syscall.SetsockoptInt(int(socket), syscall.IPPROTO_TCP, tcpUserTimeout, milliseconds))
	})
}

func deliver(host string, outbox chan message) {
	dialer := net.Dialer{Timeout: 300 * time.Millisecond, Control: limitSilence}
	var connection net.Conn
	for m := range outbox {
		if connection == nil {
			var err error
			if connection, err = dialer.Dial("tcp", host+":7001"); err != nil {
				for len(outbox) > 0 {
					<-outbox
				}
				continue
			}
		}
		check(connection.SetWriteDeadline(time.Now().Add(time.Second)))
		if json.NewEncoder(connection).Encode(m) != nil {
			connection.Close()
			connection = nil
		}
	}
}

func (n *node) broadcast() {
	for _, p := range n.peers {
		if s, prev := n.Snapshot, p.next-1; prev < s.Index {
			n.send(p, message{Kind: "append", Prev: s.Index, Snapshot: &s, Round: n.round})
		} else {
			n.send(p, message{Kind: "append", Prev: prev, PrevTerm: n.termAt(prev), Commit: n.commit,
				Round: n.round, Entries: slices.Clone(n.after(prev))})
		}
	}
}

func (n *node) propose(r request) {
	n.Log = append(n.Log, entry{n.last() + 1, n.Term, r})
	n.persist()
	n.broadcast()
}

func (n *node) quorum(agrees func(*peer) bool) bool {
	count := 1
	for _, p := range n.peers {
		if agrees(p) {
			count++
		}
	}
	return 2*count > len(n.peers)+1
}

// tick returns the time until its next call.
func (n *node) tick() time.Duration {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.changed.Broadcast()
	if n.leader == n.name {
		n.broadcast()
	} else if !time.Now().Before(n.deadline) {
		n.Term++
		n.Vote, n.leader, n.votes = n.name, "", map[string]bool{n.name: true}
		n.persist()
		n.resetTimer()
		for _, p := range n.peers {
			n.send(p, message{Kind: "vote", Prev: n.last(), PrevTerm: n.termAt(n.last())})
		}
	} else if n.votes == nil {
		return time.Until(n.deadline)
	}
	return heartbeat
}

func (n *node) step(m message) {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if m.Term > n.Term {
		n.Term, n.Vote, n.leader, n.votes = m.Term, "", "", nil
		n.persist()
	}
	switch from := n.peers[m.From]; {
	case m.Term < n.Term:
		n.send(from, message{Kind: "stale"})
	case m.Kind == "vote":
		n.onVote(from, m)
	case m.Kind == "voted" && n.votes != nil:
		n.onVoted(m)
	case m.Kind == "append":
		n.onAppend(from, m)
	case m.Kind == "ack" && n.leader == n.name:
		n.onAck(from, m)
	}
	for n.applied < n.commit {
		n.apply(n.after(n.applied)[0])
	}
	n.changed.Broadcast()
}

func (n *node) onVote(from *peer, m message) {
	term := n.termAt(n.last())
	if (n.Vote == "" || n.Vote == m.From) && (m.PrevTerm > term || m.PrevTerm == term && m.Prev >= n.last()) {
		n.Vote = m.From
		n.persist()
		n.resetTimer()
		n.send(from, message{Kind: "voted"})
	}
}

func (n *node) onVoted(m message) {
	if n.votes[m.From] = true; 2*len(n.votes) > len(n.peers)+1 {
		n.leader, n.votes = n.name, nil
		log.Print("became leader in term ", n.Term)
		for _, p := range n.peers {
			p.next, p.match, p.round = n.last()+1, 0, 0
		}
		n.propose(request{Type: "noop"})
	}
}

func (n *node) onAppend(from *peer, m message) {
	n.leader, n.votes = m.From, nil
	n.resetTimer()
	if m.Snapshot != nil && m.Snapshot.Index > n.commit {
		n.install(*m.Snapshot)
	}
	if m.Snapshot == nil && !n.has(m.Prev, m.PrevTerm) {
		n.send(from, message{Kind: "ack", Prev: n.commit, Round: m.Round})
		return
	}
	for i, e := range m.Entries {
		if !n.has(e.Index, e.Term) {
			n.Log = append(n.Log[:e.Index-n.Snapshot.Index-1], m.Entries[i:]...)
			n.persist()
			break
		}
	}
	n.commit = max(n.commit, min(m.Commit, m.Prev+len(m.Entries)))
	n.send(from, message{Kind: "ack", OK: true, Prev: m.Prev + len(m.Entries), Round: m.Round})
}

func (n *node) onAck(from *peer, m message) {
	from.round = max(from.round, m.Round)
	from.next = max(from.match, m.Prev) + 1
	if !m.OK {
		return
	}
	from.match = from.next - 1
	if m.Prev > n.commit && n.termAt(m.Prev) == n.Term && n.quorum(func(p *peer) bool { return p.match >= m.Prev }) {
		n.commit = m.Prev
	}
}

func (n *node) install(s snapshot) {
	log.Print("installing the snapshot of index ", s.Index)
	if n.has(s.Index, s.Term) {
		n.Log = n.after(s.Index)
	} else {
		n.Log = nil
	}
	n.Snapshot = s
	n.persist()
	n.restore()
}

func (n *node) restore() {
	n.commit, n.applied = n.Snapshot.Index, n.Snapshot.Index
	maps.Copy(n.values, n.Snapshot.Values)
}

func (n *node) apply(e entry) {
	r := e.Request
	outcome := result{value: n.values[r.Key]}
	if r.Type == "cas" && outcome.value != r.Expected {
		outcome.code = mismatch
	} else if r.Type != "noop" {
		n.values[r.Key] = r.Value
	}
	if w, waits := n.waiters[e.Index]; waits {
		if w.term != e.Term {
			outcome = result{code: unknown}
		}
		w.done <- outcome
		delete(n.waiters, e.Index)
	}
	if n.applied++; n.applied-n.Snapshot.Index >= compactEvery {
		n.Log, n.Snapshot = n.after(e.Index), snapshot{e.Index, e.Term, maps.Clone(n.values)}
	}
}

func (n *node) write(r request) result {
	n.propose(r)
	done := make(chan result, 1)
	n.waiters[n.last()] = waiter{n.Term, done}
	n.mutex.Unlock()
	defer n.mutex.Lock()
	select {
	case outcome := <-done:
		return outcome
	case <-time.After(2 * time.Second):
		return result{code: unknown}
	}
}

func (n *node) confirmLeadership() bool {
	n.round++
	term, round, end := n.Term, n.round, time.Now().Add(time.Second)
	n.broadcast()
	for n.Term == term && time.Now().Before(end) {
		if n.quorum(func(p *peer) bool { return p.round >= round }) {
			return true
		}
		n.changed.Wait()
	}
	return false
}

func (n *node) execute(r request) result {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	if n.leader != n.name {
		return result{code: noEffect, leader: n.leader}
	}
	if r.Type != "read" {
		return n.write(r)
	}
	value, current := n.values[r.Key], n.termAt(n.commit) == n.Term
	if current && n.confirmLeadership() {
		return result{value: value}
	}
	return result{code: noEffect}
}

func serve(address string, handle func(net.Conn, []byte)) {
	listener, err := net.Listen("tcp4", address)
	check(err)
	for {
		connection, err := listener.Accept()
		check(err)
		go func() {
			defer connection.Close()
			for reader := bufio.NewReader(connection); ; {
				line, err := reader.ReadBytes('\n')
				if err != nil {
					return
				}
				handle(connection, line)
			}
		}()
	}
}

func main() {
	check(os.Chdir(os.Args[1]))
	n := &node{name: os.Args[2], peers: map[string]*peer{}, waiters: map[int]waiter{}, values: map[string]int{}}
	n.changed = sync.NewCond(&n.mutex)
	if state, err := os.ReadFile("state"); !os.IsNotExist(err) {
		check(err)
		check(json.Unmarshal(state, n))
		n.persist() // After a kill, the last rename may not be durable yet.
		n.restore()
	}
	for _, name := range strings.Split(os.Args[3], ",") {
		if name != n.name {
			n.peers[name] = &peer{outbox: make(chan message, 64)}
			go deliver(name, n.peers[name].outbox)
		}
	}
	n.resetTimer()
	go serve(":7001", func(_ net.Conn, line []byte) {
		var m message
		check(json.Unmarshal(line, &m))
		n.step(m)
	})
	go serve(":7000", func(client net.Conn, line []byte) {
		var r request
		_, err := fmt.Sscan(string(line), &r.Type, &r.Key, &r.Value, &r.Expected)
		check(err)
		outcome := n.execute(r)
		fmt.Fprintln(client, outcome.code, outcome.value, outcome.leader)
	})
	for {
		time.Sleep(n.tick())
	}
}
