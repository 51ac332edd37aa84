package main

import (
	"log"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// storage is what Raft keeps on a disk.
type storage interface {
	raft.LogStore
	raft.StableStore
}

// checkedStorage asserts four invariants of Raft whose violation a client may never notice
// (docs/your-system/properties.md). A panic is a finding.
type checkedStorage struct {
	storage
	raft        atomic.Pointer[raft.Raft]
	mutex       sync.Mutex
	commitIndex uint64
	terms       map[uint64]uint64 // of the entries that this process has stored, by index
}

func assert(holds bool, format string, values ...any) {
	if !holds {
		log.Panicf("assertion failed: "+format, values...)
	}
}

func (s *checkedStorage) checkCommitIndex() {
	node := s.raft.Load()
	if node == nil {
		return
	}
	index, err := strconv.ParseUint(node.Stats()["commit_index"], 10, 64)
	check(err)
	assert(index >= s.commitIndex, "the commit index falls from %d to %d", s.commitIndex, index)
	s.commitIndex = index
}

func (s *checkedStorage) StoreLogs(entries []*raft.Log) error {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.checkCommitIndex()
	for _, entry := range entries {
		term, known := s.terms[entry.Index]
		assert(!known || term == entry.Term || entry.Index > s.commitIndex,
			"the committed entry %d of term %d is replaced by one of term %d", entry.Index, term, entry.Term)
	}
	if err := s.storage.StoreLogs(entries); err != nil {
		return err
	}
	for _, entry := range entries {
		s.terms[entry.Index] = entry.Term
	}
	return nil
}

// SetUint64 compares with the stored value, so these two assertions also hold across restarts.
func (s *checkedStorage) SetUint64(key []byte, term uint64) error {
	if stored, err := s.GetUint64(key); err == nil {
		switch string(key) {
		case "CurrentTerm":
			assert(term >= stored, "the current term falls from %d to %d", stored, term)
		case "LastVoteTerm":
			assert(term > stored, "a vote in term %d follows one in term %d", term, stored)
		}
	}
	return s.storage.SetUint64(key, term)
}
