// Beside the files of raftkit's correct Raft: what lets it run below a user's service, of any edition.

package raft

import (
	"reflect"

	"6.5840/labrpc"
	"6.5840/raftapi"
)

// A Persister is the lab's, which may be in the user's package raft.
type Persister interface {
	Save(state []byte, snapshot []byte)
	ReadRaftState() []byte
	ReadSnapshot() []byte
	RaftStateSize() int
}

// MakeBelow starts a Raft that sends the user's own kind of ApplyMsg. _service.py writes the constants.
func MakeBelow[M any](peers []*labrpc.ClientEnd, me int, persister Persister, applyCh chan<- M) *Raft {
	own := make(chan raftapi.ApplyMsg)
	rf := Make(peers, me, persister, own).(*Raft)
	saved := raftapi.ApplyMsg{
		SnapshotValid: true, Snapshot: rf.snapshot, SnapshotTerm: rf.log.term(rf.log.base()), SnapshotIndex: rf.log.base(),
	}
	go func() {
		if sendsSavedSnapshot && saved.SnapshotIndex > 0 {
			applyCh <- converted[M](saved)
		}
		for message := range own {
			applyCh <- converted[M](message)
		}
		if closesAtKill {
			close(applyCh)
		}
	}()
	return rf
}

func converted[M any](message raftapi.ApplyMsg) (theirs M) {
	source, target := reflect.ValueOf(message), reflect.ValueOf(&theirs).Elem()
	set := func(name string, value reflect.Value) {
		if field := target.FieldByName(name); field.CanSet() {
			field.Set(value.Convert(field.Type()))
		}
	}
	for i := 0; i < source.NumField(); i++ {
		set(source.Type().Field(i).Name, source.Field(i))
	}
	for _, name := range termFields {
		set(name, reflect.ValueOf(max(message.CommandTerm, message.SnapshotTerm)))
	}
	return theirs
}
