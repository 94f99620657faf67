package raft

import "time"

func (rf *Raft) Take(slot *[]int, reply *bool) { make([]bool, 1)[(*slot)[0]] = true }

// share changes the arguments of a call after 200 ms. That is safe unless the call is delayed.
func (rf *Raft) share() {
	slot := []int{0}
	time.AfterFunc(200*time.Millisecond, func() { slot[0] = 1 })
	rf.peers[1].Call("Raft.Take", &slot, new(bool))
}
