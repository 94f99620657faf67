// Beside the runtime's own files, in virtual time, from Go 1.23 on.
//
// A select starts the timers of its channels in the order of the channels' addresses, as in
//
//	select { case <-rf.electionTimer.C: ...; case <-rf.heartbeatTimer.C: ... }
//
// That order shapes the heap of timers, which decides between timers that are due at the same moment. Addresses mostly
// rise, but not always, so a run would depend on how much memory raftkit's own code has taken, and on when garbage was
// collected. So select takes the timers in the order in which they were made.

package runtime

var raftkitTimers uintptr

// raftkitNumberTimer gives a timer the key by which select sorts its channel. No channel has so low an address.
func raftkitNumberTimer(t *timer) {
	raftkitTimers++
	t.raftkitNumber = raftkitTimers
}
