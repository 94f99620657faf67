package kvraft

import (
	"fmt"
	"testing"

	"6.824/labrpc"
	"6.824/raft"
)

type machine struct {
	*KVServer
	*raft.Raft
}

// group starts three servers, and returns a clerk of theirs.
func group(net *labrpc.Network) *Clerk {
	ends := func() (all []*labrpc.ClientEnd) {
		for i := 0; i < 3; i++ {
			all = append(all, net.NewEnd(i))
			net.Enable(all[i], true)
		}
		return all
	}
	for i := 0; i < 3; i++ {
		kv := StartKVServer(ends(), i, raft.MakePersister(), -1)
		net.Serve(i, &machine{kv, kv.rf})
	}
	return MakeClerk(ends())
}

func TestAppend3A(t *testing.T) {
	net := labrpc.NewNetwork()
	ck, wanted := group(net), ""
	net.SetUnreliable(true)
	for i := 0; i < 60; i++ {
		wanted += fmt.Sprintf("<%d>", i)
		ck.Append("k", fmt.Sprintf("<%d>", i))
		if got := ck.Get("k"); got != wanted {
			t.Fatalf("wrong value %v", got)
		}
	}
}
