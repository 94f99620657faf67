// Added to package testing: the clock is shown to whoever started the tests, and what they print goes out as it is.

//go:build faketime

package testing

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
)

const raftkitClock = "RAFTKIT_CLOCK"

// RaftkitOnFailure is called when the test first fails.
var RaftkitOnFailure func()

func raftkitFail() {
	defer runtime.RaftkitHide()()
	if f := RaftkitOnFailure; f != nil {
		RaftkitOnFailure = nil
		f()
	}
}

func init() {
	if clock, err := strconv.Atoi(os.Getenv(raftkitClock)); err == nil {
		runtime.RaftkitShowTime(int32(clock))
		syscall.Close(clock)
	}
	os.Unsetenv(raftkitClock)
	runtime.RaftkitLetTimesDiffer()
	syscall.RaftkitPrint = raftkitPrint
}

func raftkitPrint(p []byte) {
	for len(p) > 0 {
		n, err := syscall.RaftkitRawWrite(1, p)
		if err == syscall.EINTR {
			continue
		}
		if err != nil {
			return
		}
		p = p[n:]
	}
}
