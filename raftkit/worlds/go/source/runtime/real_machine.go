// Beside the runtime's own files, in virtual time: what a real machine adds to a lab's own tests.

package runtime

// RaftkitMachine is set by package raftkit_timing, which has the reasons for its numbers.
var RaftkitMachine struct {
	// Of a thousand locks in the tester's calls, so many are taken late, by up to LongestLateCall.
	LateCalls, LongestLateCall uint64
	// Time is cut into slices of this length. In Stalls of a thousand, which follow from Seed, the process does not run.
	Slice, Stalls, Seed uint64
}

// RaftkitMoveDate lets the run begin on a later date.
func RaftkitMoveDate(by int64) { raftkitBegan += by }

func raftkitLateCall() int64 {
	if machine := &RaftkitMachine; machine.LateCalls > 0 && raftkitDraw(1000) < machine.LateCalls {
		return int64(raftkitDraw(machine.LongestLateCall))
	}
	return 0
}

// raftkitAfterStall returns when a timer fires: all that are due during a stall fire together at its end. It draws no
// number, because the clock also jumps to the runtime's own timers, which differ between two runs of one seed.
//
//go:nosplit
func raftkitAfterStall(when int64) int64 {
	machine := &RaftkitMachine
	if machine.Stalls == 0 {
		return when
	}
	slice := uint64(when-1) / machine.Slice
	mixed := (slice ^ machine.Seed) * 0x9e3779b97f4a7c15
	if (mixed^mixed>>31)*0xbf58476d1ce4e5b9>>33%1000 >= machine.Stalls {
		return when
	}
	return max(when, int64((slice+1)*machine.Slice))
}

// The chance by which timers are late; 0 while they are exact.
var raftkitTimerChance uint64

// RaftkitLetTimersVary lets each of the servers' longer sleeps and timers end up to 0.3 ms late, as on a quiet machine.
// Without pauses, candidates with equal timeouts would else stay in step for ever, and split each vote.
func RaftkitLetTimersVary(seed uint64) { raftkitTimerChance = seed | 1 }

// RaftkitOvershot returns for how long a sleep or a timer of this length lasts.
func RaftkitOvershot(ns int64) int64 {
	const microsecond = 1000
	if raftkitTimerChance != 0 && getg().labels != nil && ns >= raftkitMillisecond && ns < maxWhen-raftkitMillisecond {
		raftkitTimerChance *= 6364136223846793005
		return ns + 1 + int64(raftkitTimerChance>>33%(300*microsecond))
	}
	return ns
}
