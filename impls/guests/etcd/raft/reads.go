package raft

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/etcd/raft"
)

// ReadIndex is the adapter's. Without this method the name is ambiguous, because RawNode has it, too.
func (rf *Raft) ReadIndex() (int, bool) { return rf.Adapter.ReadIndex() }

// BeginRead works at a follower, too: the library asks the leader.
func (rf *Raft) BeginRead(token uint64) {
	rf.RawNode.ReadIndex(binary.BigEndian.AppendUint64(nil, token))
}

// endReads serves each read whose index in the library's log is applied.
func (rf *Raft) endReads(confirmed []raft.ReadState) {
	rf.reads = slices.DeleteFunc(append(rf.reads, confirmed...), func(read raft.ReadState) bool {
		isApplied := read.Index <= rf.BasicStatus().Applied
		if isApplied {
			rf.ReadDone(binary.BigEndian.Uint64(read.RequestCtx), rf.Applied())
		}
		return isApplied
	})
}
