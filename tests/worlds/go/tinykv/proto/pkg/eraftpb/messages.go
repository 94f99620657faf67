// Package eraftpb stands in for TinyKV's generated code: it has the names that raftkit's adapter uses.
package eraftpb

type MessageType int32

const (
	MessageType_MsgAppend MessageType = iota + 1
	MessageType_MsgAppendResponse
	MessageType_MsgRequestVote
	MessageType_MsgRequestVoteResponse
	MessageType_MsgSnapshot
	MessageType_MsgHeartbeat
	MessageType_MsgHeartbeatResponse
)

type Entry struct {
	Term, Index uint64
	Data        []byte
}

type Message struct {
	MsgType                                MessageType
	To, From, Term, LogTerm, Index, Commit uint64
	Entries                                []*Entry
	Snapshot                               *Snapshot
	Reject                                 bool
}

type HardState struct{ Term, Vote, Commit uint64 }

type ConfState struct{ Nodes []uint64 }

type SnapshotMetadata struct {
	ConfState   *ConfState
	Index, Term uint64
}

type Snapshot struct {
	Data     []byte
	Metadata *SnapshotMetadata
}

func (s *Snapshot) GetMetadata() *SnapshotMetadata { return s.Metadata }
func (m *SnapshotMetadata) GetIndex() uint64       { return m.Index }
func (m *SnapshotMetadata) GetTerm() uint64        { return m.Term }
