// Beside the runtime's own files, in virtual time: what the driver asks to find a lab's habits, and its last words.

package runtime

import "unsafe"

// RaftkitTurns calls each goroutine's number out, with a count that changes whenever that goroutine has run.
func RaftkitTurns(each func(goid uint64, turns uint8)) {
	forEachGRace(func(gp *g) {
		if readgstatus(gp) != _Gdead {
			each(gp.goid, gp.trackingSeq)
		}
	})
}

// RaftkitOffset returns how many bytes of its object lie before an address. The collector keeps objects whole.
func RaftkitOffset(p unsafe.Pointer) uintptr {
	if base, _, _ := findObject(uintptr(p), 0, 0); base != 0 {
		return uintptr(p) - base
	}
	return 0
}

// RaftkitOnSpin is called by a goroutine whose loop at a place has run for long without waiting.
var RaftkitOnSpin = func(place string) {}

// RaftkitOnDeath is called by a server's goroutine whose panic or fatal error is about to end the process.
var RaftkitOnDeath func()

var raftkitHasDied bool

func raftkitDies() {
	if gp := getg(); RaftkitOnDeath != nil && !raftkitHasDied && (gp.labels != nil || RaftkitIsTapped) && gp == gp.m.curg && gp.m.locks == 0 {
		raftkitHasDied = true
		RaftkitOnDeath()
	}
}
