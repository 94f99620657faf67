package driver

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
		var blamed incarnation // the server's latest, or else the latest of all
		for _, each := range created {
			if each.number == number || blamed.number != number {
				blamed = each
			}
		}
		w.say("ServerRaised", field{"server", blamed.number}, field{"incarnation", blamed.count},
			field{"verdict", "failed"}, field{"kind", "DataRace"}, field{"summary", ""}, field{"place", ""}, field{"details", ""})
	})
}

type incarnation struct{ number, count int64 }

// All so far, even after a crash: Kill may be part of a race. A map would draw a random number, and change every run.
var created []incarnation
