//go:build faketime

// Holds some calls before their arguments are encoded. A request that shares an array with the log then leaves with
// other entries than it was made with. raftkit/simulator/injected_pauses/_holding.py does the same for Python.

package RAFTKIT_PACKAGE

import "runtime"

const (
	// Without a lock, nine of ten calls still leave at once, so that a leader lasts.
	heldCallsOneIn = 10
	// As at a pause site, this is enough for an election.
	longestHeldCall = 900 * slowMillisecond
)

// heldCalls is the one place of all calls. It is nil in a run that holds none.
var heldCalls *slowPlace

func holdCalls() {
	if heldCalls == nil {
		slow.places++
		heldCalls = &slowPlace{number: slow.places, chance: slow.seed + uint64(slow.places)}
	}
}

// atRequest returns for how long the calling goroutine is held before it encodes a request.
func atRequest() int64 {
	defer runtime.RaftkitHide()()
	if heldCalls == nil {
		return 0
	}
	_, moment, mayBeHeld := slowCaller()
	hasLock := *runtime.RaftkitLocks() > 0 // then its whole server would stand still, and change no argument
	if !mayBeHeld || hasLock {
		return 0
	}
	site := siteOf(requesting)
	if site == nil || heldCalls.draw(heldCallsOneIn) > 0 {
		return 0
	}
	return hold(heldCalls, site, 1+heldCalls.draw(longestHeldCall), moment, true)
}
