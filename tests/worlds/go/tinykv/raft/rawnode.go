package raft

import pb "example.org/course/tinykv/proto/pkg/eraftpb"

type Ready struct {
	pb.HardState
	Entries, CommittedEntries []pb.Entry
	Snapshot                  pb.Snapshot
	Messages                  []pb.Message
}

type RawNode struct{ Raft *Raft }

func NewRawNode(config *Config) (*RawNode, error) {
	return &RawNode{newRaft(config)}, nil
}

func (rn *RawNode) Tick()                     { rn.Raft.tick() }
func (rn *RawNode) Step(m pb.Message) error   { return rn.Raft.Step(m) }
func (rn *RawNode) Propose(data []byte) error { return rn.Raft.propose(data) }
func (rn *RawNode) HasReady() bool            { return true }

func (rn *RawNode) Ready() Ready {
	r := rn.Raft
	return Ready{
		HardState: pb.HardState{Term: r.Term, Vote: r.Vote, Commit: r.committed}, Snapshot: r.pending, Messages: r.msgs,
		Entries: r.between(r.stabled, r.last()), CommittedEntries: r.between(r.applied, r.committed),
	}
}

func (rn *RawNode) Advance(Ready) {
	r := rn.Raft
	r.msgs, r.pending, r.stabled, r.applied = nil, pb.Snapshot{}, r.last(), r.committed
	if first, _ := r.storage.FirstIndex(); first-1 > r.entries[0].Index {
		r.entries = r.between(first-2, r.last())
	}
}
