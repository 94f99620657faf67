// Lets the tester give up on an agreement early. A run that has only just passed then fails, and can be explained.

package raftkit_timing

import (
	"os"
	"runtime"
	"strconv"
	"time"
)

// shortDeadline is 0 in any other run.
var shortDeadline = func() time.Duration {
	nanoseconds, _ := strconv.ParseInt(os.Getenv("RAFTKIT_DEADLINE"), 10, 64)
	return time.Duration(nanoseconds)
}()

// The agreement that has begun last. A test has several at once only while they are quick.
var lastAgreement struct {
	goroutine uint64 // 0 once it has ended
	began     time.Duration
}

func beginAgreement() { lastAgreement.goroutine, lastAgreement.began = runtime.RaftkitGoid(), now() }

func endAgreement() {
	if lastAgreement.goroutine == runtime.RaftkitGoid() {
		lastAgreement.goroutine = 0
	}
}

// Impatient wraps time.Since in the file that has the agreement, and ends that agreement's loops at the short deadline.
func Impatient(since func(time.Time) time.Duration) func(time.Time) time.Duration {
	if shortDeadline == 0 {
		return since
	}
	return func(start time.Time) time.Duration {
		measured := since(start)
		defer runtime.RaftkitHide()()
		took := now() - lastAgreement.began
		// The tester also measures the whole test, which began earlier.
		isOfAgreement := lastAgreement.goroutine == runtime.RaftkitGoid() && measured < took+time.Millisecond
		if isOfAgreement && took > shortDeadline {
			return measured + 24*time.Hour
		}
		return measured
	}
}
