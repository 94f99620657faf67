// Beside the runtime's own files, in the place of since_1_23.go.

package runtime

import "unsafe"

// RaftkitOnExit has f called by os.Exit, in the goroutine that ends the program.
func RaftkitOnExit(f func()) { addExitHook(f, true) }

// raftkitReadyAt sets the timer by which a goroutine sleeps.
func raftkitReadyAt(gp *g, when int64) {
	if gp.timer == nil {
		gp.timer = new(timer)
	}
	gp.timer.f = goroutineReady
	gp.timer.arg = gp
	resettimer(gp.timer, when)
}

// RaftkitTimer reads no timers in these releases.
func RaftkitTimer(unsafe.Pointer) (when, period int64, isReadable bool) { return 0, 0, false }
