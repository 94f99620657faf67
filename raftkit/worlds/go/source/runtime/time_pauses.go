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
	owner := raftkitOwner()
	if owner == nil {
		return f
	}
	return func() {
		raftkitBegin(owner)
		f()
	}
}
