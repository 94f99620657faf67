package raft

import (
	"strconv"
	"time"

	"github.com/hashicorp/raft"
)

// ReadIndex does what the library's users do for a consistent read: a Barrier once in each term, and VerifyLeader.
func (rf *Raft) ReadIndex() (int, bool) {
	term, _ := rf.GetState()
	if rf.barrierTerm.Load() != int64(term) {
		if rf.node.Barrier(0).Error() != nil {
			return -1, false
		}
		rf.barrierTerm.Store(int64(term))
	}
	committed, _ := strconv.ParseUint(rf.node.Stats()["commit_index"], 10, 64)
	if rf.node.VerifyLeader().Error() != nil {
		return -1, false
	}
	for !rf.hasApplied(committed) && !rf.isDead.Load() {
		time.Sleep(time.Millisecond)
	}
	now, _ := rf.GetState()
	return rf.Applied(), now == term
}

// hasApplied says whether the service has every command up to an index of the library's log.
func (rf *Raft) hasApplied(index uint64) bool {
	for entry := (raft.Log{}); index > rf.lastApplied.Load(); index-- {
		if rf.store.GetLog(index, &entry) != nil || entry.Type == raft.LogCommand {
			return false
		}
	}
	return true
}
