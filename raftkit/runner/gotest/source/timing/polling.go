// A loop that polls costs nothing in virtual time, but under go test it takes a core, and often a lock, from the other
// goroutines. This file notes such loops for a remark. It prints nothing and draws no random number, so it changes no run.

package raftkit_timing

import (
	"strings"
	"testing"
	"time"
)

// The time for which all goroutines together have polled at each place. Short waits add up: a ticker may spin for
// one election timeout at a time.
var pollers [16]struct { // no map: making one would take one of the run's random numbers
	place string
	spent time.Duration
}

func init() { onPoll = countPoll }

func countPoll(place string, pause time.Duration) {
	for i := range pollers {
		if poller := &pollers[i]; poller.place == place || poller.place == "" {
			if poller.spent < longSpin && poller.spent+pause >= longSpin && isOwnPlace(place) {
				testing.RaftkitNote("polling", place)
			}
			poller.place, poller.spent = place, poller.spent+pause
			return
		}
	}
}

// isOwnPlace tells the student's loops, such as raft/raft.go:12, from those of the tester.
func isOwnPlace(place string) bool {
	for _, file := range ownFiles {
		if file[1:] == place[:strings.LastIndexByte(place, ':')] {
			return true
		}
	}
	return false
}
