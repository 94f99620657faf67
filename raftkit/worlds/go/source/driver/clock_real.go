//go:build !faketime

package driver

import (
	"syscall"
	"time"
)

// Time passes by itself, and goroutines run on while the judge has the word.

// How far the lab clock may lie behind, to be made up for: what is more, since the judge was busy, never was.
const mostLate = 50 * time.Millisecond

var began time.Time

func startClock() { began = time.Now() }

// now returns the lab clock.
func now() int64 { return int64(time.Since(began)) }

// setNow is told how far the judge has come.
func setNow(at int64) {
	if late := time.Duration(now() - at); late > mostLate {
		began = began.Add(late - mostLate)
	}
}

// nextMoment returns when something may happen, without that anybody speaks: at any time.
func nextMoment() int64 { return 0 }

// settle has nothing to wait for.
func settle() {}

// untilMoment returns how long to sleep until the lab clock shows a moment.
func untilMoment(at int64) time.Duration { return time.Duration(at - now()) }

// The machine's clock is never wrong, and habits are sought only where goroutines run one at a time.
func setClock(map[string]interface{})           {}
func allowStops()                               {}
func (w *world) watchHabits()                   {}
func (w *world) bury(bool) []interface{}        { return nil }
func (s *server) checkLocks(int, string, int64) {}

// collect leaves it to the collector.
func collect() {}

// lastWord lets the driver send it, at its time; the judge then ends the process.
func (w *world) lastWord() { select {} }

// Code takes the time that it takes.
func takeTime()       {}
func beforeHandling() {}
func beforeSaving()   {}

func logsAreFree() bool { return false }

func (s *server) setSlow(map[string]interface{}) {}

// holdUp pauses this goroutine.
func holdUp(ns int64) { time.Sleep(time.Duration(ns)) }

// readSome and writeSome let other goroutines have the processor while they wait.
func readSome(fd int, p []byte) (int, error)  { return syscall.Read(fd, p) }
func writeSome(fd int, p []byte) (int, error) { return syscall.RaftkitWrite(fd, p) }
