// Package rsm replicates any state machine with Raft.
package rsm

import (
	"math/rand"
	"sync"
	"time"

	"6.5840/kvsrv1/rpc"
	"6.5840/labrpc"
	raft "6.5840/raft1"
	"6.5840/raftapi"
	tester "6.5840/tester1"
)

// How often a waiting request checks that its server still leads.
const leaderCheck = 100 * time.Millisecond

// An Op is a command in Raft's log. Its Id is random, because a counter would begin again after a restart.
type Op struct {
	Id      int64
	Request any
}

type StateMachine interface {
	DoOp(request any) any
	Snapshot() []byte
	Restore(snapshot []byte)
}

// An outcome is the command that was applied at an index, with its result.
type outcome struct {
	id     int64
	result any
}

type RSM struct {
	mu           sync.Mutex
	rf           raftapi.Raft
	sm           StateMachine
	maxraftstate int
	waiters      map[int]chan outcome // by index
	ended        chan struct{}
}

// MakeRSM starts a Raft, and the state machine from its last snapshot. It takes the next one at maxraftstate bytes; none
// at -1.
func MakeRSM(servers []*labrpc.ClientEnd, me int, persister *tester.Persister, maxraftstate int, sm StateMachine) *RSM {
	rsm := &RSM{sm: sm, maxraftstate: maxraftstate, waiters: map[int]chan outcome{}, ended: make(chan struct{})}
	if snapshot := persister.ReadSnapshot(); len(snapshot) > 0 {
		sm.Restore(snapshot)
	}
	applyCh := make(chan raftapi.ApplyMsg)
	rsm.rf = raft.Make(servers, me, persister, applyCh)
	go rsm.reader(applyCh)
	return rsm
}

func (rsm *RSM) Raft() raftapi.Raft { return rsm.rf }

// Submit returns the result of DoOp for a request. After ErrWrongLeader the request may still take effect.
func (rsm *RSM) Submit(request any) (rpc.Err, any) {
	op, applied := Op{rand.Int63(), request}, make(chan outcome, 1)
	rsm.mu.Lock() // so the command cannot be applied before its waiter is known
	index, term, leads := rsm.rf.Start(op)
	if leads {
		rsm.waiters[index] = applied
	}
	rsm.mu.Unlock()
	for now := term; leads && now == term; now, leads = rsm.rf.GetState() {
		select {
		case done := <-applied:
			if done.id != op.Id { // another leader has put another command at this index
				return rpc.ErrWrongLeader, nil
			}
			return rpc.OK, done.result
		case <-rsm.ended:
			return rpc.ErrWrongLeader, nil
		case <-time.After(leaderCheck):
		}
	}
	return rpc.ErrWrongLeader, nil
}

// reader runs until Raft closes the channel, after Kill.
func (rsm *RSM) reader(applyCh chan raftapi.ApplyMsg) {
	for message := range applyCh {
		if message.CommandValid {
			rsm.apply(message.CommandIndex, message.Command.(Op))
		} else if message.SnapshotValid {
			rsm.sm.Restore(message.Snapshot)
		}
	}
	close(rsm.ended)
}

func (rsm *RSM) apply(index int, op Op) {
	result := rsm.sm.DoOp(op.Request)
	rsm.mu.Lock()
	if waiter, ok := rsm.waiters[index]; ok {
		delete(rsm.waiters, index)
		waiter <- outcome{op.Id, result}
	}
	rsm.mu.Unlock()
	if rsm.maxraftstate >= 0 && rsm.rf.PersistBytes() >= rsm.maxraftstate {
		rsm.rf.Snapshot(index, rsm.sm.Snapshot())
	}
}
