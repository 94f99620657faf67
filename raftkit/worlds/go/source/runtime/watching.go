// Beside the runtime's own files, in virtual time: what the recorder of a watched run asks of it. Every world has this
// file, because a second runtime would mean a second build of Go's whole library.

package runtime

import "unsafe"

// RaftkitLastGoid returns the number of the goroutine that was started last.
func RaftkitLastGoid() uint64 { return getg().m.p.ptr().goidcache - 1 }

// RaftkitIsPanicking tells whether a panic runs this goroutine's deferred calls.
func RaftkitIsPanicking() bool {
	for p := getg()._panic; p != nil; p = p.link {
		if p.arg != nil { // a return and Goexit run deferred calls without one
			return !p.recovered
		}
	}
	return false
}

// RaftkitKeepChance calls f, and puts back the random numbers that f has drawn.
func RaftkitKeepChance(f func()) {
	state, mapDraws := m0.chacha8, raftkitMapDraws
	f()
	m0.chacha8, raftkitMapDraws = state, mapDraws
}

// RaftkitNew returns a new variable of a type.
func RaftkitNew(typ unsafe.Pointer) unsafe.Pointer { return newobject((*_type)(typ)) }

// RaftkitContext returns what the taps know of this goroutine. Unlike a label, it has no effect on the run.
func RaftkitContext() unsafe.Pointer { return getg().raftkitContext }

// RaftkitSetContext sets it, for this goroutine and for the goroutines and timers that it starts.
func RaftkitSetContext(context unsafe.Pointer) { getg().raftkitContext = context }

func raftkitInherit(child *g, parent *g) {
	if child.raftkitContext = nil; parent != nil {
		child.raftkitContext = parent.raftkitContext
	}
}

// RaftkitStacks reports the caller, and then each goroutine that does not run. Unlike Stack, it does not stop the
// world, which would change the rest of the run. It need not: only one goroutine runs at a time.
func RaftkitStacks(each func(goid uint64, context unsafe.Pointer, state string, pcs []uintptr)) {
	pcs := make([]uintptr, 48)
	each(getg().goid, getg().raftkitContext, "running", pcs[:callers(1, pcs)])
	forEachGRace(func(gp *g) {
		state := "runnable"
		if status := readgstatus(gp); status == _Gwaiting {
			state = gp.waitreason.String()
		} else if status != _Grunnable {
			return
		}
		if !isSystemGoroutine(gp, false) {
			each(gp.goid, gp.raftkitContext, state, pcs[:gcallers(gp, 0, pcs)])
		}
	})
}
