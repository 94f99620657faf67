package raft

import (
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
	"guest/adapter"
)

// patience is how long the library may take to accept a change. It takes none while another one is open.
const patience = time.Millisecond

func (rf *Raft) TransferLeadership(to int) { rf.node.LeadershipTransferToServer(named(to)) }

func (rf *Raft) GetMembers() (voters, learners, oldVoters []int) {
	members := membersOf(rf.node.GetConfiguration().Configuration())
	return members.Voters, members.Learners, nil
}

// ChangeMembers returns as soon as the change is in the log. The library's future ends only when it is committed.
func (rf *Raft) ChangeMembers(voters, learners []int) bool {
	changed := rf.differing(voters, learners)
	if len(changed) != 1 {
		return false
	}
	oldVoters, _, _ := rf.GetMembers()
	id, address := named(changed[0])
	var future raft.Future
	switch {
	case slices.Contains(voters, changed[0]):
		future = rf.node.AddVoter(id, address, 0, patience)
	case !slices.Contains(learners, changed[0]):
		future = rf.node.RemoveServer(id, 0, patience)
	case slices.Contains(oldVoters, changed[0]):
		future = rf.node.DemoteVoter(id, 0, patience)
	default:
		future = rf.node.AddNonvoter(id, address, 0, patience)
	}
	ended := make(chan error, 1)
	go func() { ended <- future.Error() }()
	for len(rf.differing(voters, learners)) > 0 && !rf.isDead.Load() {
		select {
		case err := <-ended:
			return err == nil
		case <-time.After(patience / 10):
		}
	}
	return true
}

// differing returns the servers whose role in this configuration is not their present one.
func (rf *Raft) differing(voters, learners []int) (servers []int) {
	oldVoters, oldLearners, _ := rf.GetMembers()
	for i := range rf.peers {
		if slices.Contains(voters, i) != slices.Contains(oldVoters, i) || slices.Contains(learners, i) != slices.Contains(oldLearners, i) {
			servers = append(servers, i)
		}
	}
	return servers
}

func named(server int) (raft.ServerID, raft.ServerAddress) {
	return raft.ServerID(strconv.Itoa(server)), raft.ServerAddress(strconv.Itoa(server))
}

func membersOf(configuration raft.Configuration) (members adapter.Members) {
	for _, server := range configuration.Servers {
		number, _ := strconv.Atoi(string(server.ID))
		if server.Suffrage == raft.Voter {
			members.Voters = append(members.Voters, number)
		} else {
			members.Learners = append(members.Learners, number)
		}
	}
	return members
}

// An AppendEntriesRequest is the library's, which shows its configurations to raftkit's checks.
type AppendEntriesRequest raft.AppendEntriesRequest

func (request AppendEntriesRequest) RaftkitView() interface{} {
	request.Entries = slices.Clone(request.Entries)
	for i, entry := range request.Entries {
		if entry.Type == raft.LogConfiguration && entry.Index > 1 { // raftkit knows the first
			shown := *entry
			shown.Data = membersOf(raft.DecodeConfiguration(entry.Data)).Command()
			request.Entries[i] = &shown
		}
	}
	return request
}

func (snapshot Snapshot) RaftkitView() interface{} {
	if snapshot.Request.ConfigurationIndex <= 1 {
		return snapshot
	}
	return map[string]interface{}{
		"Term": snapshot.Term, "LastIncludedIndex": snapshot.LastIncludedIndex, "LastIncludedTerm": snapshot.LastIncludedTerm,
		"Members": membersOf(raft.DecodeConfiguration(snapshot.Request.Configuration)),
	}
}
