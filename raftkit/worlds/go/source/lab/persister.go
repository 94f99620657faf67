package RAFTKIT_PACKAGE

import "sync"

// A Persister stands in for the lab's in a grading run, and where the lab has none that raftkit can watch. It has the
// methods of all editions, and always copies the bytes.
type Persister struct {
	// These three have the lab's names: the package raft may use them.
	mu        sync.Mutex
	raftstate []byte
	snapshot  []byte

	// with added fields: raftkitFields
}

// MakePersister returns one in which nothing has been saved.
func MakePersister() *Persister {
	ps := &Persister{}
	// with added fields: ps.raftkitFields = raftkitNewFields()
	return ps
}

func raftkitCopy(data []byte) []byte {
	// in an edition that keeps nil: if data == nil { return nil }
	return append([]byte{}, data...)
}

// Copy returns another with the same content.
func (ps *Persister) Copy() *Persister {
	other := MakePersister()
	other.raftstate, other.snapshot = ps.ReadRaftState(), ps.ReadSnapshot()
	return other
}

// SaveRaftState replaces the state.
func (ps *Persister) SaveRaftState(state []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.raftstate = raftkitCopy(state)
}

// SaveStateAndSnapshot replaces both.
func (ps *Persister) SaveStateAndSnapshot(state []byte, snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.raftstate, ps.snapshot = raftkitCopy(state), raftkitCopy(snapshot)
}

// SaveSnapshot replaces the snapshot, and keeps the state. The editions until 2017 have it.
func (ps *Persister) SaveSnapshot(snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.snapshot = raftkitCopy(snapshot)
}

// Save replaces both, in the words of newer editions.
func (ps *Persister) Save(state []byte, snapshot []byte) { ps.SaveStateAndSnapshot(state, snapshot) }

// ReadRaftState returns what was saved last.
func (ps *Persister) ReadRaftState() []byte {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return raftkitCopy(ps.raftstate)
}

// ReadSnapshot returns what was saved last.
func (ps *Persister) ReadSnapshot() []byte {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return raftkitCopy(ps.snapshot)
}

// RaftStateSize returns the size of the state in bytes.
func (ps *Persister) RaftStateSize() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return len(ps.raftstate)
}

// SnapshotSize returns the size of the snapshot in bytes.
func (ps *Persister) SnapshotSize() int {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	return len(ps.snapshot)
}
