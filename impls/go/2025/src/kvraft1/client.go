package kvraft

import (
	"time"

	"6.5840/kvsrv1/rpc"
	kvtest "6.5840/kvtest1"
	tester "6.5840/tester1"
)

// After it has asked every server in vain, a clerk waits so long for an election.
const roundPause = 50 * time.Millisecond

// A Clerk makes one call at a time.
type Clerk struct {
	clnt    *tester.Clnt
	servers []string
	leader  int // the server that answered last
}

func MakeClerk(clnt *tester.Clnt, servers []string) kvtest.IKVClerk {
	return &Clerk{clnt: clnt, servers: servers}
}

func (ck *Clerk) Get(key string) (string, rpc.Tversion, rpc.Err) {
	for tries := 1; ; tries++ {
		reply := rpc.GetReply{}
		isAnswered := ck.clnt.Call(ck.servers[ck.leader], "KVServer.Get", &rpc.GetArgs{Key: key}, &reply)
		if isAnswered && reply.Err != rpc.ErrWrongLeader {
			return reply.Value, reply.Version, reply.Err
		}
		ck.turnToNext(tries)
	}
}

func (ck *Clerk) Put(key string, value string, version rpc.Tversion) rpc.Err {
	args := rpc.PutArgs{Key: key, Value: value, Version: version}
	mayHaveWorked := false
	for tries := 1; ; tries++ {
		reply := rpc.PutReply{}
		isAnswered := ck.clnt.Call(ck.servers[ck.leader], "KVServer.Put", &args, &reply)
		if isAnswered && reply.Err == rpc.ErrVersion && mayHaveWorked {
			return rpc.ErrMaybe
		}
		if isAnswered && reply.Err != rpc.ErrWrongLeader {
			return reply.Err
		}
		// Also after ErrWrongLeader: the server may have replicated the Put before it was deposed.
		mayHaveWorked = true
		ck.turnToNext(tries)
	}
}

func (ck *Clerk) turnToNext(tries int) {
	ck.leader = (ck.leader + 1) % len(ck.servers)
	if tries%len(ck.servers) == 0 {
		time.Sleep(roundPause)
	}
}
