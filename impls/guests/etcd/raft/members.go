package raft

import (
	"encoding/json"
	"slices"

	"go.etcd.io/etcd/raft"
	pb "go.etcd.io/etcd/raft/raftpb"
	"guest/adapter"
)

func (rf *Raft) BeginTransfer(to int) { rf.TransferLeader(uint64(to) + 1) }

func (rf *Raft) CurrentMembers() adapter.Members { return membersOf(rf.members) }

// BeginChange proposes the difference. If it is more than one server, the change has a joint phase.
func (rf *Raft) BeginChange(voters, learners []int) bool {
	old, next := rf.CurrentMembers(), adapter.Members{Voters: voters, Learners: learners}
	change := pb.ConfChangeV2{}
	for server := range rf.servers {
		if role := roleIn(next, server); role != roleIn(old, server) {
			change.Changes = append(change.Changes, pb.ConfChangeSingle{Type: role, NodeID: uint64(server) + 1})
		}
	}
	if len(change.Changes) == 0 {
		return false
	}
	if len(change.Changes) > 1 {
		// Version 3.4 can leave a joint configuration by itself, but then it may panic: see docs/found.md.
		change.Transition, next.OldVoters = pb.ConfChangeTransitionJointExplicit, old.Voters
	}
	index := rf.lastIndex() + 1
	if rf.proposeChange(change, next) != nil {
		return false
	}
	rf.Flush()
	entries, _ := rf.disk.Entries(index, index+1, 1)
	return entries[0].Type == pb.EntryConfChangeV2 // the library refuses a change by making its entry empty
}

// proposeChange puts the resulting configuration into the entry, for shown.
func (rf *Raft) proposeChange(change pb.ConfChangeV2, next adapter.Members) error {
	change.Context, _ = json.Marshal(next)
	return rf.ProposeConfChange(change)
}

// shown returns entries as raftkit's checks read them: a change is the whole configuration after it.
func shown(entries []pb.Entry) []pb.Entry {
	entries = slices.Clone(entries)
	for i, entry := range entries {
		if entry.Type == pb.EntryConfChangeV2 {
			members := adapter.Members{}
			json.Unmarshal(changeIn(entry).Context, &members)
			entries[i].Data = members.Command()
		}
	}
	return entries
}

// followChange does what the library leaves to its user: a leader ends the joint phase, and steps down if it is no voter.
func (rf *Raft) followChange() {
	status, members := rf.BasicStatus(), rf.CurrentMembers()
	switch {
	case status.RaftState != raft.StateLeader:
		rf.leaveIndex = 0
	case len(members.OldVoters) > 0:
		members.OldVoters = nil
		if status.Applied >= rf.leaveIndex && rf.proposeChange(pb.ConfChangeV2{}, members) == nil {
			rf.leaveIndex = rf.lastIndex() + 1 // if the library has refused, try again after this entry
		}
	case !slices.Contains(rf.members.Voters, status.ID) && !rf.HasReady():
		rf.open(status.ID, status.Applied)
	}
}

// renewed replaces a snapshot from before the last change, as etcd does: a server refuses one in which it is no member.
func (rf *Raft) renewed(snapshot pb.Snapshot) pb.Snapshot {
	if snapshot.Metadata.Index < rf.changeIndex {
		index := rf.BasicStatus().Applied
		term, _ := rf.disk.Term(index)
		return pb.Snapshot{Data: rf.Image(), Metadata: pb.SnapshotMetadata{ConfState: rf.members, Index: index, Term: term}}
	}
	return snapshot
}

func (rf *Raft) lastIndex() uint64 {
	index, _ := rf.disk.LastIndex()
	return index
}

func changeIn(entry pb.Entry) (change pb.ConfChangeV2) {
	change.Unmarshal(entry.Data)
	return change
}

func roleIn(members adapter.Members, server int) pb.ConfChangeType {
	switch {
	case slices.Contains(members.Voters, server):
		return pb.ConfChangeAddNode
	case slices.Contains(members.Learners, server):
		return pb.ConfChangeAddLearnerNode
	}
	return pb.ConfChangeRemoveNode
}

func membersOf(state pb.ConfState) adapter.Members {
	numbers := func(ids ...[]uint64) (servers []int) {
		for _, id := range slices.Concat(ids...) {
			servers = append(servers, int(id)-1)
		}
		return servers
	}
	return adapter.Members{
		Voters: numbers(state.Voters), Learners: numbers(state.Learners, state.LearnersNext),
		OldVoters: numbers(state.VotersOutgoing),
	}
}
