// Only the program of an instrumented run has this file.

package main

import (
	"os"
	"strconv"
	"strings"

	driver "RAFTKIT_DRIVER"
	recorder "RAFTKIT_RECORDER"
)

// The last argument names the open file in which the records lie.
func init() {
	fd, _ := strconv.Atoi(strings.TrimPrefix(os.Args[len(os.Args)-1], "records="))
	recorder.Start(fd)
	driver.Watch(driver.Recorder{
		Create: recorder.Create, Made: recorder.Made, Cut: recorder.Cut, Keep: recorder.Keep,
		Received: recorder.Received, Emits: recorder.Emits, EmitsMessage: recorder.EmitsMessage,
		Takes: recorder.Takes, Applies: recorder.Applies, ReportLocks: recorder.ReportLocks,
		Take: recorder.Take, Stop: recorder.Stop, Held: recorder.Held, OmitStatements: recorder.OmitStatements,
	})
}
