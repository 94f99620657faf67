// In a run with injected pauses, the tester's crashes come at bad moments. Goroutines are only held, as on a busy machine:
// no call is added, and no request arrives twice.

package raftkit_timing

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"
)

const (
	// The testers mostly crash servers when they wake from a sleep of at least this length. A client of the tests with
	// churn calls Start once or twice in that time.
	busyLead = 300 * time.Millisecond
	// Enough for a tester to kill five servers; see ServerLeaves.
	busyMargin = 40 * time.Millisecond
	// As long as the longest pause of a pause site.
	longestLateRequest = 900 * time.Millisecond
	mostLateRequests   = 3
	// This marks the repeats of raftkit/runner/gotest/tracing/fewer_pauses.py.
	lateRequestPlace = -1
)

// What is held before a crash. It is one of these at a time: while applies stand still, no client gets to Start.
const (
	callsOfStart = iota
	placesInStart
	allPlaces
)

var crashes struct {
	dice           slowPlace
	areExpected    bool
	lastKill, wake time.Duration
	held           int
	lateRequests   int
}

func aimAtCrashes() {
	crashes.dice.chance, slow.aimed = slow.seed, pauseOverKill
	slow.isOnlyAimed = os.Getenv("RAFTKIT_PAUSES") == "crashes"
	// Any other test shows by its first Kill that it crashes servers.
	names := regexp.MustCompile(`-test\.run=\S*(Persist|Crash|Churn|Recover|Restart)`)
	crashes.areExpected = names.MatchString(strings.Join(os.Args, " "))
	// A service can misread what a killed Raft answers. Raft's tester cannot, but it waits for a Start that hangs.
	choices := []int{placesInStart, placesInStart, callsOfStart, allPlaces}
	if testsService {
		choices[0] = callsOfStart
	}
	onSleep = func(duration time.Duration) {
		if crashes.areExpected && duration >= busyLead && runtime.RaftkitGoid() == testGoroutine {
			crashes.wake, crashes.held = now()+duration, choices[crashes.dice.draw(int64(len(choices)))]
		}
	}
}

// pauseOverKill holds some goroutines until the test has woken up, and has perhaps killed their server.
func pauseOverKill(site *slowSite) int64 {
	left := crashes.wake - now()
	isChosen := left <= busyLead/3 // longer, and the followers would begin an election
	if crashes.held != allPlaces {
		isChosen = left <= busyLead && site.isInStart
	}
	// A clerk asks the leader. The clients of Raft's tester ask each server in turn, so they must get past some.
	isCertain := testsService && site.operation == calling
	if left <= 0 || !isChosen || !isCertain && crashes.dice.draw(2) == 0 {
		return 0
	}
	return int64(left + busyMargin)
}

// Starting begins Start, which may look at killed() before it comes to any other place.
func Starting() {
	defer runtime.RaftkitHide()()
	if left := crashes.wake - now(); crashes.held == callsOfStart && left > 0 && left <= busyLead {
		time.Sleep(time.Duration(atPlace(calling)))
	}
}

// Departs is called before the network looks up the receiver of a request. Soon after a crash, a few requests wait
// here for the next restart, so that they can reach the successor of the server for which they were meant.
func Departs() {
	defer runtime.RaftkitHide()()
	if slow.aimed == nil || crashes.lastKill == 0 || now()-crashes.lastKill > longestLateRequest {
		return
	}
	if _, _, mayBeHeld := slowCaller(); !mayBeHeld || crashes.lateRequests == mostLateRequests || crashes.dice.draw(8) > 0 {
		return
	}
	made, began := harsh.made, now()
	isSearch := slow.last != nil && slow.last.place == lateRequestPlace
	isTried := isSearch && slow.last.at == int64(began-testBegan)
	if isTried && slow.last.percent == 0 {
		return
	}
	crashes.lateRequests++
	for harsh.made == made && now()-began < longestLateRequest {
		time.Sleep(5 * time.Millisecond)
	}
	crashes.lateRequests--
	if isTried {
		time.Sleep(time.Millisecond)
	} else if isSearch && harsh.made != made {
		testing.RaftkitNote("late request", fmt.Sprint(int64(began-testBegan), int64(now()-testBegan)))
	}
}
