// Added to package testing: the clock is shown to whoever started the tests, and what they print goes out as it is.

//go:build faketime

package testing

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
)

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
	// Go runs this before the init of raftkit_notes.go, which closes the file.
	if shared, err := strconv.Atoi(os.Getenv(raftkitShared)); err == nil {
		runtime.RaftkitShowTime(int32(shared))
	}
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
