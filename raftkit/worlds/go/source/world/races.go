package main

// With --race, the detector sees nothing of the driver: see runtime/race_on.go. So only the lab's own locks and channels
// order its goroutines, and the few orders below, which every tester and every service keeps. A message orders nothing.

import "sync/atomic"

// A sequence stands for one goroutine of a tester, whose calls the driver makes in several goroutines.
type sequence struct{ steps atomic.Int32 }

// step orders what follows it after all that came before an earlier step.
func (s *sequence) step() { s.steps.Add(1) }

// do makes a call of the sequence.
func (s *sequence) do(call func()) {
	s.step()
	call()
	s.step()
}

// One goroutine of a tester makes and kills all servers and clerks.
var lifecycle sequence

// raced ends the test. The harness reads the detector's report from the standard error.
func (w *world) raced(number int64) {
	w.locked(func() {
		for number = max(number, 0); incarnations[number] == 0 && number < 100; {
			number++
		}
		w.say("ServerRaised", field{"server", number}, field{"incarnation", incarnations[number]},
			field{"verdict", "failed"}, field{"kind", "DataRace"}, field{"summary", ""}, field{"place", ""}, field{"details", ""})
	})
}

// The latest of each server, even after a crash: Kill may be part of a race.
var incarnations = map[int64]int64{}
