// Notes what a gotest batch wants to know of a run that passes. Nothing here changes the run.

package raftkit_timing

import (
	"runtime"
	"strconv"
	"testing"
	"time"
)

var (
	testGoroutine    uint64
	slowestAgreement time.Duration
	hasSavedState    bool
)

// Making begins Make. The first servers are made by the test itself, and before any message.
func Making() {
	defer runtime.RaftkitHide()()
	if testGoroutine == 0 {
		testGoroutine = runtime.RaftkitGoid()
	}
	if hasTraffic && hasSavedState {
		testing.RaftkitNote("restart", "")
	}
}

// Snapshotting begins Raft's Snapshot.
func Snapshotting() {
	defer runtime.RaftkitHide()()
	testing.RaftkitNote("snapshot", "")
}

// Agreement begins the tester's one(), which has a deadline of so many seconds. Its result is deferred.
func Agreement(deadline int) func() {
	defer runtime.RaftkitHide()()
	began := now()
	beginAgreement()
	return func() {
		defer runtime.RaftkitHide()()
		endAgreement()
		if took := now() - began; took > max(slowestAgreement, time.Second) {
			slowestAgreement = took
			// Not fmt: its pool may draw one of the run's random numbers.
			testing.RaftkitNote("agreement", strconv.FormatInt(int64(took), 10)+" "+strconv.Itoa(deadline))
		}
	}
}
