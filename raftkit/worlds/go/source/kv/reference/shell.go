// In the user's package raft: its way to raftkit's correct Raft.

package RAFTKIT_PACKAGE

import (
	raftkitPeers "RAFTKIT_LABRPC"
	raftkitBelow "RAFTKIT_REFERENCE"
)

type raftkitReference = raftkitBelow.Raft

// RaftkitHandlers returns the Raft that handles RPCs.
func (rf *Raft) RaftkitHandlers() interface{} { return rf.raftkit }

func raftkitMake[M any](peers []*raftkitPeers.ClientEnd, me int, persister raftkitBelow.Persister, applyCh chan<- M) *raftkitReference {
	return raftkitBelow.MakeBelow(peers, me, persister, applyCh)
}
