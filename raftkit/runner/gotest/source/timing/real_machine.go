// What a real machine adds to runs of `go test`.

package raftkit_timing

import (
	"runtime"
	"time"
)

func addRealMachine() {
	// Some labs seed their timeouts with time.Now().Unix(), and would have the same ones in every run.
	runtime.RaftkitMoveDate(int64(between(0, 15*365*24*time.Hour)))
	if isCalm || isMeasuring {
		return
	}
	machine := &runtime.RaftkitMachine
	// An InstallSnapshot can get between a tester's receive from applyCh and its call of Snapshot. That is rare.
	machine.LateCalls, machine.LongestLateCall = 5, uint64(time.Millisecond)
	// Two servers whose timeouts differ by some milliseconds can stand at once, and split the vote.
	machine.Slice, machine.Stalls, machine.Seed = uint64(8*time.Millisecond), 50, chance.Uint64()
}

// ServerLeaves is deferred where the tester takes a server off the network, just before it kills it.
//
// The testers have one log for a server and its successor. If a killed Raft still applies an entry, they say "apply out
// of order". In real time it has long finished, so here the goroutines and replies that are late may catch up first.
func ServerLeaves() {
	defer runtime.RaftkitHide()()
	if hasTraffic { // a tester also does this before each server's first start, and those must stay simultaneous
		catchUp(now())
	}
}

// catchUp lets no pause begin until a moment has passed, and the pauses and messages under way have ended.
func catchUp(moment time.Duration) {
	runtime.RaftkitPauses.Bans++
	time.Sleep(max(moment, now(), time.Duration(runtime.RaftkitPauses.Until)) - now() + longestTravel)
	time.Sleep(time.Nanosecond) // after a stall, their timers fire together with this one
	runtime.RaftkitPauses.Bans--
}
