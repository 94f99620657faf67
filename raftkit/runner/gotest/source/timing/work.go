// Counts what a run has done, so that a gotest batch can share out its work without a clock. Nothing here changes the run.

package raftkit_timing

import (
	"strconv"
	"testing"
)

var work struct{ rpcs, savedBytes, notedRPCs, notedBytes int }

// noteWork writes both counts whenever one has grown by an eighth, because a run can end at any moment.
func noteWork() {
	if work.rpcs > work.notedRPCs+work.notedRPCs/8 || work.savedBytes > work.notedBytes+work.notedBytes/8+1<<16 {
		work.notedRPCs, work.notedBytes = work.rpcs, work.savedBytes
		testing.RaftkitNote("work", strconv.Itoa(work.rpcs)+" "+strconv.Itoa(work.savedBytes))
	}
}
