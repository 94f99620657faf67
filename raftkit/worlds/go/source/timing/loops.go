// Loops that never wait. Virtual time stands still while a goroutine runs, so such a loop must be interrupted.
// The rest of the package is that of `raftkit gotest`, of a key/value service, or of a Raft (raft.go). It has chance,
// report, and fastTurns: after so many short turns in a row, a loop is fast, and gets no random pauses.

package raftkit_timing

import (
	"runtime"
	"time"
)

const (
	// A turn that takes less time has waited for nothing; a request and its reply take longer.
	shortTurn = 50 * time.Microsecond
	// After so many short turns in a row, a loop spins. A loop over a Raft's log ends before that.
	spinningTurns = 50_000
	// A loop that takes locks probably waits for another goroutine, and its turns cost more.
	spinningTurnsWithLocks = 2_000
	// A loop that has spun for so long is reported.
	longSpin = time.Second

	// A clerk may try each server once at full speed. After that, a try takes about retryTime.
	freeTries = 8
	retryTime = 5 * time.Millisecond
)

// The places whose loops have been seen to spin, and whether each has been reported. Counting to spinningTurns takes
// processor time, so it is done once for a place.
var spinners = map[string]bool{}

var onClerkTurn = func(place string, turns int, began time.Duration) {}
var onPoll = func(place string, pause time.Duration) {}

// now reads the clock without counting as one of the program's own readings.
func now() time.Duration { return time.Duration(runtime.RaftkitNow()) }

func between(low, high time.Duration) time.Duration {
	return low + time.Duration(chance.Int63n(int64(high-low)))
}

// A Loop is one execution of a for statement that does not count to a bound.
type Loop struct {
	turns      int
	began      time.Duration
	turnBegan  time.Duration
	shortTurns int           // in a row
	spinBegan  time.Duration // when the first of these began
	interrupt  int           // the value of shortTurns at the next interruption
	pause      time.Duration // what the turn before was asked to sleep
	takesLocks bool
	rangeTurns int // the tester's, at the last pause
}

// Turn begins each turn of a loop in the student's code.
func (l *Loop) Turn(place string) {
	defer runtime.RaftkitHide()()
	took := l.turn(place)
	if runtime.RaftkitLabel() != nil {
		return
	}
	// Only a clerk's code runs in the tester's goroutines. Without a leader, it would send thousands of requests.
	if l.turns == 1 {
		l.began = now()
	}
	onClerkTurn(place, l.turns, l.began)
	if l.turns > freeTries && shortTurn <= took && took < retryTime {
		l.sleep(between(retryTime/2, 3*retryTime/2) - took)
	}
}

// TesterTurn begins each turn of a loop in the tester.
func (l *Loop) TesterTurn(place string) {
	defer runtime.RaftkitHide()()
	l.turn(place)
}

// turn interrupts a loop that spins, and returns how long the last turn took without that.
func (l *Loop) turn(place string) time.Duration {
	took := now() - l.turnBegan
	if l.pause > 0 {
		runtime.RaftkitLoopsFast(0)
		time.Sleep(l.pause - took) // returns at once if the loop has slept before a lock
		took, l.pause = max(0, took-l.pause), 0
	}
	l.turns++
	l.turnBegan = now()
	if took >= shortTurn {
		l.shortTurns, l.spinBegan, l.interrupt = 0, now(), fastTurns
	} else if l.shortTurns++; l.shortTurns >= fastTurns {
		if l.shortTurns >= l.interrupt {
			l.planPause(place)
		}
		// A loop may begin its turns with a lock held. If it slept here, the others would hardly ever get that lock.
		l.takesLocks = runtime.RaftkitLoopsFast(int64(l.pause)) || l.takesLocks
	}
	return took
}

// planPause draws the pause of this turn, and the turn of the next pause.
func (l *Loop) planPause(place string) {
	isReported, spins := spinners[place]
	if !spins && l.shortTurns < spinningTurns && !(l.takesLocks && l.shortTurns >= spinningTurnsWithLocks) {
		// It may be a computation, which must stay fast. A tiny pause lets other goroutines run.
		if l.shortTurns > fastTurns {
			l.pause = 100 * time.Nanosecond
		}
		l.interrupt = l.shortTurns + 500 + chance.Intn(1000)
		return
	}
	// The longer it has spun, the longer it sleeps: it sees a quick answer early, and a long wait costs little.
	spun := now() - l.spinBegan
	longest := min(max(spun, 2*shortTurn), 2*time.Millisecond)
	l.pause, l.interrupt = between(longest/2, longest), l.shortTurns+2+chance.Intn(8)
	// An applier with thousands of entries is as fast as a loop that polls, but it keeps the tester's loop busy.
	if l.rangeTurns == rangeTurns {
		onPoll(place, l.pause)
	}
	l.rangeTurns = rangeTurns
	if spun >= longSpin && !isReported {
		report("spinning", place)
	}
	spinners[place] = isReported || spun >= longSpin
}

func (l *Loop) sleep(pause time.Duration) {
	time.Sleep(pause)
	l.turnBegan = now()
}

var rangeTurns int

// Progress begins each turn of a range loop in the tester. It moves the clock a little, so that raftkit does not take
// a long loop for a hang: the tester of 2024 needs many seconds to delete 100,000 clerks.
func Progress() {
	defer runtime.RaftkitHide()()
	if rangeTurns++; rangeTurns%1000 == 0 {
		time.Sleep(time.Nanosecond)
	}
}

type jumper struct {
	place     string
	goroutine uint64
}

var jumps = map[jumper]*Loop{}

// Jump begins a turn of a loop that is made with goto, where no variable can be declared.
func Jump(place string) {
	defer runtime.RaftkitHide()()
	key := jumper{place, runtime.RaftkitGoid()}
	if jumps[key] == nil {
		jumps[key] = &Loop{}
	}
	jumps[key].turn(place)
}
