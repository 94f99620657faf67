// Beside the runtime's own files: what releases before 1.23 do otherwise, as until_1_22.go has it.

package runtime

import (
	"internal/runtime/exithook"
	"unsafe"
)

// RaftkitOnExit has f called by os.Exit, in the goroutine that ends the program.
func RaftkitOnExit(f func()) { exithook.Add(exithook.Hook{F: f, RunOnFailure: true}) }

// raftkitReadyAt sets the timer by which a goroutine sleeps.
func raftkitReadyAt(gp *g, when int64) {
	if gp.timer == nil {
		gp.timer = new(timer)
		gp.timer.init(goroutineReady, gp)
	}
	gp.timer.reset(when, 0)
}

// RaftkitTimer returns when a time.Timer or a time.Ticker fires next, or 0 if it does not run.
func RaftkitTimer(pointer unsafe.Pointer) (when, period int64, isReadable bool) {
	t := (*timeTimer)(pointer)
	if !*(*bool)(add(pointer, unsafe.Sizeof(pointer))) { // the literal &time.Timer{} has no timer behind it
		return 0, 0, false
	}
	return t.when, t.period, true
}
