package RAFTKIT_PACKAGE

import "sync"

// RaftkitHide is the runtime's, once the driver has set it. This package must also build with an unchanged runtime.
var RaftkitHide = func() (show func()) { return func() {} }

// A Persister stands in the place of the lab's: what is saved goes to the harness, and stays here to be read.
// The lab's has a lock. This one hides from the race detector instead, once it has copied what it is given.
type Persister struct {
	// These three have the lab's names: the package raft may read them.
	mu        sync.Mutex
	raftstate []byte
	snapshot  []byte

	raftkitSaving func()
	raftkitSaved  func(state []byte, snapshot []byte, both bool)
	// with added fields: raftkitFields
}

// MakePersister returns one that is of no server.
func MakePersister() *Persister {
	return (&Persister{}).Copy()
}

// RaftkitPersister returns one with what a server had saved before; saving is called before anything is saved, and may take
// time; saved is told of all that has been.
func RaftkitPersister(state []byte, snapshot []byte, saving func(), saved func([]byte, []byte, bool)) *Persister {
	ps := &Persister{raftstate: state, snapshot: snapshot, raftkitSaving: saving, raftkitSaved: saved}
	// with added fields: ps.raftkitFields = raftkitNewFields()
	return ps
}

func raftkitCopy(data []byte) []byte { return append([]byte{}, data...) }

// Copy returns another with the same content.
func (ps *Persister) Copy() *Persister {
	return RaftkitPersister(ps.raftstate, ps.snapshot, func() {}, func([]byte, []byte, bool) {})
}

// SaveRaftState replaces the state.
func (ps *Persister) SaveRaftState(state []byte) {
	state = raftkitCopy(state)
	defer RaftkitHide()()
	ps.raftkitSaving()
	ps.raftstate = state
	ps.raftkitSaved(state, nil, false)
}

// SaveStateAndSnapshot replaces both.
func (ps *Persister) SaveStateAndSnapshot(state []byte, snapshot []byte) {
	state, snapshot = raftkitCopy(state), raftkitCopy(snapshot)
	defer RaftkitHide()()
	ps.raftkitSaving()
	ps.raftstate, ps.snapshot = state, snapshot
	ps.raftkitSaved(state, snapshot, true)
}

// SaveSnapshot replaces the snapshot, and keeps the state. The editions until 2017 have it.
func (ps *Persister) SaveSnapshot(snapshot []byte) {
	snapshot = raftkitCopy(snapshot)
	defer RaftkitHide()()
	ps.raftkitSaving()
	ps.snapshot = snapshot
	ps.raftkitSaved(ps.raftstate, snapshot, true)
}

// raftkitSave ends each method that a student has added, and that writes the fields itself.
func (ps *Persister) raftkitSave(withSnapshot bool) {
	defer RaftkitHide()()
	ps.raftkitSaving()
	ps.raftkitSaved(ps.raftstate, ps.snapshot, withSnapshot)
}

// Save replaces both, in the words of newer editions.
func (ps *Persister) Save(state []byte, snapshot []byte) { ps.SaveStateAndSnapshot(state, snapshot) }

// ReadRaftState returns what was saved last.
func (ps *Persister) ReadRaftState() []byte {
	defer RaftkitHide()()
	return raftkitCopy(ps.raftstate)
}

// ReadSnapshot returns what was saved last.
func (ps *Persister) ReadSnapshot() []byte {
	defer RaftkitHide()()
	return raftkitCopy(ps.snapshot)
}

// RaftStateSize returns the size of the state in bytes.
func (ps *Persister) RaftStateSize() int { return len(ps.raftstate) }

// SnapshotSize returns the size of the snapshot in bytes.
func (ps *Persister) SnapshotSize() int { return len(ps.snapshot) }
