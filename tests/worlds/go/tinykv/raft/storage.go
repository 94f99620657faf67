package raft

import pb "example.org/course/tinykv/proto/pkg/eraftpb"

type Storage interface {
	InitialState() (pb.HardState, pb.ConfState, error)
	Entries(low, high uint64) ([]pb.Entry, error)
	FirstIndex() (uint64, error)
	LastIndex() (uint64, error)
	Term(index uint64) (uint64, error)
	Snapshot() (pb.Snapshot, error)
}

// MemoryStorage has the entries after its snapshot.
type MemoryStorage struct {
	state pb.HardState
	image pb.Snapshot
	rest  []pb.Entry
}

func NewMemoryStorage() *MemoryStorage {
	return &MemoryStorage{image: pb.Snapshot{Metadata: &pb.SnapshotMetadata{}}}
}

func IsEmptySnap(snapshot *pb.Snapshot) bool   { return snapshot.Metadata == nil }
func IsEmptyHardState(state pb.HardState) bool { return state == pb.HardState{} }

func (s *MemoryStorage) InitialState() (pb.HardState, pb.ConfState, error) {
	return s.state, pb.ConfState{}, nil
}

func (s *MemoryStorage) first() uint64                   { return s.image.Metadata.Index + 1 }
func (s *MemoryStorage) FirstIndex() (uint64, error)     { return s.first(), nil }
func (s *MemoryStorage) LastIndex() (uint64, error)      { return s.first() + uint64(len(s.rest)) - 1, nil }
func (s *MemoryStorage) SetHardState(state pb.HardState) { s.state = state }
func (s *MemoryStorage) Compact(uint64)                  {}

func (s *MemoryStorage) Entries(low, high uint64) ([]pb.Entry, error) {
	return s.rest[low-s.first() : high-s.first()], nil
}

func (s *MemoryStorage) Term(index uint64) (uint64, error) {
	if last, _ := s.LastIndex(); index < s.first() || index > last {
		return s.image.Metadata.Term, nil
	}
	return s.rest[index-s.first()].Term, nil
}

func (s *MemoryStorage) Append(entries []pb.Entry) {
	if len(entries) > 0 {
		s.rest = append(s.rest[:entries[0].Index-s.first()], entries...)
	}
}

func (s *MemoryStorage) ApplySnapshot(snapshot pb.Snapshot) error {
	s.image, s.rest = snapshot, nil
	return nil
}

func (s *MemoryStorage) CreateSnapshot(index uint64, _ *pb.ConfState, data []byte) {
	if index >= s.first() {
		from := s.rest[index-s.first():]
		s.image, s.rest = pb.Snapshot{Data: data, Metadata: &pb.SnapshotMetadata{Index: index, Term: from[0].Term}}, from[1:]
	}
}
