// Package raftkit decides where a lab stops under Delve. _probe_calls.py inserts the calls to it.
//
// The program runs twice. In a dry run, without Delve, it counts the statements, and notes the number of the one that
// raftkit asks for. Under Delve, it stops at that number. raftkit/commands/debug/delve.star reads and sets its variables.
//
// The run must be the same as without it. So it takes no lock, starts no goroutine, never waits, and puts back the
// random numbers that it draws. Only one goroutine runs at a time.
package raftkit

import (
	"runtime"
	_ "unsafe"
)

const anyServer = -1

// Start is the runtime's clock at the beginning of the test.
var Start int64

// The command `until` sets this, also before the program has begun. So it must not have an initializer.
var until struct {
	isSet      bool
	ns, server int64
}

// Enter is At for the beginning of a function. If the receiver is a server's struct, kind is the number of its type.
// Delve's `step` does not enter a function whose name is that of a private function of the runtime.
//
//go:linkname Enter runtime.raftkitEnter
func Enter(site int, kind int, receiver interface{}, args interface{}) bool {
	s := currentServer()
	if kind >= 0 && s != nil {
		s.keep(kind, receiver)
	}
	hashNumbers(args)
	return visit(site, s, meetsCondition(site, s, args))
}

// At is called before each statement, and reports whether the program stops there.
//
//go:linkname At runtime.raftkitAt
func At(site int) bool { return visit(site, currentServer(), false) }

func visit(site int, s *server, isMatch bool) bool {
	listenToOutput()
	here := stop{progress.steps + 1, (runtime.RaftkitNow() - Start) / plan.clockFactor, s.numberOrAny(), int64(site)}
	if leavesDryRun(here) {
		say("-- This run has left the recorded one. Have you changed a variable? `restart` begins again.\n")
		return stopAt(here)
	}
	if s != nil && *s.isDown { // the goroutines of a crashed server may go on for a while
		return false
	}
	isMatch = hasPrintedMatch() || isMatch
	switch {
	case plan.isDryRun:
		noteCandidates(here, isMatch)
		return false
	case until.isSet:
		return here.ns >= until.ns && isOn(until.server, here) && stopAt(here)
	default:
		return (isMatch || here.step == plan.step) && stopAt(here)
	}
}

func isOn(server int64, here stop) bool { return server == anyServer || server == here.server }

func stopAt(here stop) bool {
	until.isSet, showsOutput = false, true
	say("-- t=" + seconds(here.ns) + onServer(here.server) + "; virtual time is stopped\n")
	return true
}
