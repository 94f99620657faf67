package kvraft

import (
	"testing"
	"time"

	"6.824/labrpc"
	"6.824/raft"
)

// One receiver serves both layers.
type machine struct {
	*KVServer
	*raft.Raft
}

// serve starts a group, and lets it store a value.
func serve(size int) {
	net := labrpc.NewNetwork()
	ends := func() (all []*labrpc.ClientEnd) {
		for i := 0; i < size; i++ {
			all = append(all, net.NewEnd(i))
			net.Enable(all[i], true)
		}
		return all
	}
	for i := 0; i < size; i++ {
		kv := StartKVServer(ends(), i, raft.MakePersister(), -1)
		net.Serve(i, &machine{kv, kv.rf})
	}
	ck := MakeClerk(ends())
	ck.Put("k", "v")
}

func TestSmallGroup3A(t *testing.T) { serve(3) }

func TestBothGroups3A(t *testing.T) {
	serve(3)
	serve(5)
	time.Sleep(time.Second)
}

// The heartbeats of the first group use up the calls whose fields are checked.
func TestLateGroup3A(t *testing.T) {
	serve(9)
	time.Sleep(80 * time.Second)
	serve(5)
}
