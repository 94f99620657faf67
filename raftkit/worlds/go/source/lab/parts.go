package RAFTKIT_PACKAGE

import "time"

// Members are a configuration. Learners get the log and do not vote. OldVoters is empty, except during a joint change.
type Members struct{ Voters, Learners, OldVoters []int }

// Command returns what to put in the place of a configuration entry's data in Fields.Entries, for raftkit's checks.
func (m Members) Command() []byte { return RaftkitBytes(m) }

// ReadIndex begins a read, and waits for ReadDone. A library may drop a read, so this refuses it after ReadTimeout.
func (a *Adapter[M]) ReadIndex() (index int, ok bool) {
	library := optional[interface{ BeginRead(uint64) }](a.raft, "BeginRead(token uint64)")
	token, answer := uint64(0), make(chan int, 1)
	a.do(func() {
		a.token = max(a.token+1, uint64(time.Now().UnixMicro()))
		token = a.token*uint64(len(a.peers)) + uint64(a.me) // no other server uses it, and no later incarnation
		a.reads.Store(token, answer)
		library.BeginRead(token)
	})
	defer a.reads.Delete(token)
	select {
	case index = <-answer:
		return index, index >= 0
	case <-time.After(a.ReadTimeout):
		return -1, false
	}
}

// ReadDone ends a read: the service may serve it once it has the first index commands. An index of -1 refuses the read.
func (a *Adapter[M]) ReadDone(token uint64, index int) {
	if answer, isOpen := a.reads.LoadAndDelete(token); isOpen {
		answer.(chan int) <- index
	}
}

// ChangeMembers returns whether this server leads, and has begun the change to this configuration.
func (a *Adapter[M]) ChangeMembers(voters []int, learners []int) (hasBegun bool) {
	library := optional[interface{ BeginChange([]int, []int) bool }](a.raft, "BeginChange(voters []int, learners []int) bool")
	a.asLeader(func() { hasBegun = library.BeginChange(voters, learners) })
	return hasBegun
}

// GetMembers returns the configuration in force at this server.
func (a *Adapter[M]) GetMembers() (voters []int, learners []int, oldVoters []int) {
	library := optional[interface{ CurrentMembers() Members }](a.raft, "CurrentMembers() adapter.Members")
	a.lock.Lock()
	defer a.lock.Unlock()
	members := library.CurrentMembers()
	return members.Voters, members.Learners, members.OldVoters
}

// TransferLeadership begins to hand leadership to another server, if this server leads.
func (a *Adapter[M]) TransferLeadership(to int) {
	library := optional[interface{ BeginTransfer(int) }](a.raft, "BeginTransfer(to int)")
	a.asLeader(func() { library.BeginTransfer(to) })
}

func (a *Adapter[M]) asLeader(something func()) {
	a.do(func() {
		if _, leads := a.raft.State(); leads {
			something()
		}
	})
}

func optional[T any](library interface{}, method string) T {
	found, ok := library.(T)
	if !ok {
		panic("for the parts that //raftkit:parts declares, the adapter needs a method " + method)
	}
	return found
}
