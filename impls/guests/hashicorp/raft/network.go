package raft

import (
	"bytes"
	"errors"
	"io"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
)

const timeout = time.Second

// A network sends the library's own messages. What they have in common with the Raft paper has other names:
//
//raftkit:names PrevLogEntry=PrevLogIndex Data=Command
type network struct {
	raft.Transport // not the InmemTransport itself: in newer versions, it would take the PreVotes
	rf             *Raft
}

func (n network) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (n network) AppendEntries(_ raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) error {
	return n.call(to, "Raft.AppendEntries", (*AppendEntriesRequest)(args), reply)
}

func (n network) RequestVote(_ raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, reply *raft.RequestVoteResponse) error {
	return n.call(to, "Raft.RequestVote", args, reply)
}

// TimeoutNow is sent as plain numbers. The checks give up at an unknown message that might contain entries.
func (n network) TimeoutNow(_ raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, _ *raft.TimeoutNowResponse) error {
	return n.call(to, "Raft.TimeoutNow", &raft.RPCHeader{ProtocolVersion: args.ProtocolVersion}, &struct{}{})
}

// A Snapshot is a message of the library's with what goes behind it.
type Snapshot struct {
	Term, LastIncludedIndex, LastIncludedTerm uint64
	Request                                   raft.InstallSnapshotRequest
	Image                                     []byte
}

func (n network) InstallSnapshot(_ raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, reply *raft.InstallSnapshotResponse, data io.Reader) error {
	image, _ := io.ReadAll(data)
	return n.call(to, "Raft.InstallSnapshot", &Snapshot{args.Term, args.LastLogIndex, args.LastLogTerm, *args, image}, reply)
}

func (n network) call(to raft.ServerAddress, method string, args, reply interface{}) error {
	n.rf.save()
	peer, _ := strconv.Atoi(string(to))
	if !n.rf.peers[peer].CallWithin(timeout, method, args, reply) {
		return errors.New("no answer")
	}
	return nil
}

// newTransport returns the way into a server, over which its own handlers hand it what has arrived.
func newTransport(me int) *raft.InmemTransport {
	_, transport := raft.NewInmemTransportWithTimeout(raft.ServerAddress(strconv.Itoa(me)), timeout)
	transport.Connect("", transport)
	return transport
}

func (rf *Raft) AppendEntries(args *raft.AppendEntriesRequest, reply *raft.AppendEntriesResponse) {
	defer rf.save()
	rf.requests.AppendEntries("", "", args, reply)
}

func (rf *Raft) RequestVote(args *raft.RequestVoteRequest, reply *raft.RequestVoteResponse) {
	defer rf.save()
	rf.requests.RequestVote("", "", args, reply)
}

func (rf *Raft) TimeoutNow(header *raft.RPCHeader, _ *struct{}) {
	rf.requests.TimeoutNow("", "", &raft.TimeoutNowRequest{RPCHeader: *header}, &raft.TimeoutNowResponse{})
}

func (rf *Raft) InstallSnapshot(args *Snapshot, reply *raft.InstallSnapshotResponse) {
	defer rf.save()
	rf.requests.InstallSnapshot("", "", &args.Request, reply, bytes.NewReader(args.Image))
}
