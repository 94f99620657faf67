// Follows the tester's calls of clerks. At the time limit, they tell a slow test from a stuck one, and how much of a
// stuck one the instrumented run has to repeat. Nothing here changes the run: it has no map, lock or sleep.

package raftkit_timing

import (
	"fmt"
	"runtime"
	"testing"
	"time"
)

const (
	// A call is stuck if it has taken twice as long as any that has returned, within these bounds.
	shortestStuck, longestUnstuck = 2 * time.Second, 20 * time.Second
	// More calls at once are not followed: a test of memory has 100,000 clerks.
	mostOpenCalls = 256
)

type openCall struct {
	goroutine uint64
	began     time.Duration
	isInner   bool // made by another call, as a clerk of shardkv asks the controller
}

var calls struct {
	open                       [mostOpenCalls]openCall
	count, returned            int
	total, longest, lastReturn time.Duration
	networkChanged             time.Duration
}

var testBegan = now()

// innermostCall returns the position of the calling goroutine's last open call, or -1.
func innermostCall() int {
	i := calls.count - 1
	for i >= 0 && calls.open[i].goroutine != runtime.RaftkitGoid() {
		i--
	}
	return i
}

// CallBegins begins each exported method of a clerk. It reports whether the call is followed; a server's is not.
func CallBegins() bool {
	defer runtime.RaftkitHide()()
	if runtime.RaftkitLabel() != nil || calls.count == mostOpenCalls {
		return false
	}
	calls.open[calls.count] = openCall{runtime.RaftkitGoid(), now() - testBegan, innermostCall() >= 0}
	calls.count++
	return true
}

// CallEnds is deferred with the result of CallBegins.
func CallEnds(isFollowed bool) {
	defer runtime.RaftkitHide()()
	if !isFollowed {
		return
	}
	i := innermostCall()
	if call := calls.open[i]; !call.isInner {
		calls.returned, calls.lastReturn = calls.returned+1, now()-testBegan
		took := calls.lastReturn - call.began
		calls.total, calls.longest = calls.total+took, max(calls.longest, took)
	}
	copy(calls.open[i:], calls.open[i+1:calls.count])
	calls.count--
}

// NetworkChanges is called when a link or a server changes. Clerks and servers only open links for their own requests.
func NetworkChanges() {
	defer runtime.RaftkitHide()()
	if runtime.RaftkitLabel() == nil && innermostCall() < 0 {
		calls.networkChanged = now() - testBegan
	}
}

// noteCalls writes the numbers of a CallProgress; see raftkit/model/evidence.py.
func noteCalls() {
	defer runtime.RaftkitHide()()
	stuck, settled := "", calls.networkChanged
	for _, call := range calls.open[:calls.count] {
		if now()-testBegan-call.began >= min(max(2*calls.longest, shortestStuck), longestUnstuck) {
			if settled = max(settled, call.began); !call.isInner {
				stuck += fmt.Sprintf(" %d", call.began)
			}
		}
	}
	if calls.returned > 0 || stuck != "" {
		testing.RaftkitNote("calls", fmt.Sprintf("%d %d %d %d%s", calls.returned, calls.total, calls.lastReturn, settled, stuck))
	}
}
