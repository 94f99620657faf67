package taps

import (
	"runtime"
	"slices"
	"strconv"
	"unsafe"
)

// A lab that leaks goroutines may have 100,000. The oldest come first, and the service's loops are among those.
const mostStacks = 5000

// writeStacks says where each goroutine is, and for whom it works. Those of stopped servers no longer matter.
func writeStacks(left int) {
	runtime.RaftkitStacks(func(goroutine uint64, known unsafe.Pointer, state string, pcs []uintptr) {
		c := contextAt(known)
		isStopped := c.server != nil && !slices.Contains(running, c.server)
		if left == 0 || isStopped && goroutine != runtime.RaftkitGoid() {
			return
		}
		left--
		request := 0
		if c.handler.goroutine == goroutine {
			request = c.handler.call
		}
		write("FinalStack", c.server.numberOrNone(), c.operation, request, goroutine == test.goroutine, stackText(state, pcs))
	})
}

// stackText has the format of Go's own dumps, which raftkit reads anyway.
func stackText(state string, pcs []uintptr) []byte {
	text := []byte("goroutine 0 [" + state + "]:\n")
	for frames, more := runtime.CallersFrames(pcs), true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		text = append(text, frame.Function+"()\n\t"+frame.File+":"+strconv.Itoa(frame.Line)+"\n"...)
	}
	return text
}
