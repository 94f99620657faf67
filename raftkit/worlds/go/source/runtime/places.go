// Beside the runtime's own files, in virtual time: the operations at which a goroutine can be held. ../slow decides
// which of them are in the user's code, and which of those are slow.

package runtime

import "unsafe"

// RaftkitOnPlace returns for how long the caller is held at an operation. It is nil in a run without slow places.
// The operations have the names of raftkit/model/injected_pauses.py.
var RaftkitOnPlace func(operation string) int64

// RaftkitOnHeld lets the taps record a pause.
var RaftkitOnHeld func(place int, operation string, pause int64, isInGap bool)

func raftkitPauseAt(operation string) int64 {
	gp := getg()
	if RaftkitOnPlace == nil || gp != gp.m.curg || gp.m.locks > 0 || raftkitIsLooping(gp) || RaftkitHoldsLogLock() {
		return 0
	}
	return RaftkitOnPlace(operation)
}

//go:linkname raftkitAtPlace sync.raftkitAtPlace
func raftkitAtPlace(operation string) {
	if RaftkitOnPlace != nil {
		timeSleep(raftkitPauseAt(operation))
		raftkitMayWait()
	}
}

// raftkitMayWait lets Go's stacks say for how many minutes a goroutine has waited, which tells a deadlock from
// slowness. By itself, Go begins to count at a collection of garbage.
func raftkitMayWait() {
	if RaftkitOnPlace != nil {
		getg().waitsince = faketime
	}
}

// RaftkitLocks returns a counter for the locks that this goroutine holds.
func RaftkitLocks() *int8 { return &getg().raftkitLocks }

// RaftkitStackHash identifies the caller's innermost frames, or is 0 if the machine has no frame pointers.
//
//go:noinline
func RaftkitStackHash() (hash uint64) {
	var frames [24]uintptr // enough for the frames of a place, even if each is a deferred call with its wrappers
	for _, pc := range frames[:fpTracebackPCs(unsafe.Pointer(getfp()), frames[:])] {
		hash = (hash ^ hash>>29 ^ uint64(pc)) * 0x9e3779b97f4a7c15
	}
	return hash
}
