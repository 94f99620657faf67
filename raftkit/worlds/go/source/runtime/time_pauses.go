package time

import (
	"runtime"
	"unsafe"
)

func raftkitOwner() unsafe.Pointer
func raftkitBegin(owner unsafe.Pointer)

// raftkitOwned returns what a timer calls in the place of a function: the same, as a goroutine of whoever set the timer.
func raftkitOwned(f func()) func() {
	if shown := f; runtime.RaftkitIsHidden() {
		f = func() { runtime.RaftkitHide(); shown() }
	}
	if plain, context := f, runtime.RaftkitContext(); context != nil {
		f = func() { runtime.RaftkitSetContext(context); plain() }
	}
	owner := raftkitOwner()
	if owner == nil {
		return f
	}
	return func() {
		raftkitBegin(owner)
		f()
	}
}

func raftkitOvershot(d Duration) Duration { return Duration(runtime.RaftkitOvershot(int64(d))) }
