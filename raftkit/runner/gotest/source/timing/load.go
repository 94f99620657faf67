// The load on the servers. The tester's clients work without a pause until they are told to stop. In real time the
// processor limits them. Computing takes no virtual time, so here they work in bursts, at a rate that the seed decides.
//
// Bugs show when a fault meets an operation. The tester causes a fault when it wakes from a sleep, so the clients
// always work around that moment.

package raftkit_timing

import (
	"math"
	"runtime"
	"time"
)

const (
	// A slower operation is not counted against the rate: most take so long on an unreliable network.
	fastOperation = 25 * time.Millisecond
	// A loop with longer turns is no client's, or it waits for a fault to end. It never rests.
	longestOperation = 200 * time.Millisecond
	longestRest      = 500 * time.Millisecond
	// A shorter sleep of the tester is taken for polling.
	longSleep = 100 * time.Millisecond
)

var (
	// Fast operations a second, of all clients together: 20 to 320, more often low.
	rate = 20 * math.Pow(16, chance.Float64()*chance.Float64())
	// Each save encodes the whole log, at about 10 ns a byte. The clients rest 3 to 10 times as long.
	restPerSavedByte = time.Duration(500 / math.Sqrt(rate))
	// Saves count only after 500 to 1,500 operations, so that a test keeps its strength however much a lab saves.
	operationsWithFreeSaves = int(500 * math.Pow(3, chance.Float64()))
)

var load = struct {
	operations int
	paidUntil  time.Duration // when the work so far would have been done, at the seed's rate
	restUntil  time.Duration
	freeUntil  time.Duration // no client rests before this
	resume     chan struct{} // closed to end a rest early
}{resume: make(chan struct{})}

func pay(price time.Duration) { load.paidUntil = max(load.paidUntil, now()) + price }

// Saved is called with the size of each Raft state that a server saves.
func Saved(bytes int) {
	defer runtime.RaftkitHide()()
	hasSavedState = hasSavedState || bytes > 0
	work.savedBytes += bytes
	noteWork()
	if load.operations > operationsWithFreeSaves {
		pay(time.Duration(bytes) * restPerSavedByte)
	}
}

// ClientTurn begins each turn of a loop in the tester that may be a client's.
func (l *Loop) ClientTurn(place string) {
	defer runtime.RaftkitHide()()
	took := l.turn(place)
	if took < shortTurn || took >= longestOperation {
		return
	}
	load.operations++
	if now() < load.freeUntil {
		return
	}
	if took < fastOperation {
		pay(time.Duration(float64(time.Second) / rate))
	}
	if load.restUntil <= now() && load.paidUntil-now() > between(longestRest/5, longestRest) {
		load.restUntil = min(load.paidUntil, now()+longestRest)
	}
	l.rest()
}

func (l *Loop) rest() {
	if load.restUntil <= now() {
		return
	}
	timer := time.NewTimer(load.restUntil - now())
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-load.resume:
	}
	l.sleep(between(0, 2*time.Millisecond)) // the clients begin in another order each time
}

// onSleep hears of each sleep of the tester.
var onSleep = func(time.Duration) {}

// Sleep wraps time.Sleep in the tester. The clients work from shortly before the end of a sleep until shortly after it.
func Sleep(sleep func(time.Duration)) func(time.Duration) {
	return func(duration time.Duration) {
		defer runtime.RaftkitHide()()
		onSleep(duration)
		if duration >= longSleep {
			lead := between(3*time.Millisecond, 20*time.Millisecond)
			sleep(duration - lead)
			workFor(lead + 5*time.Millisecond)
			duration = lead
		}
		sleep(duration)
	}
}

func workFor(duration time.Duration) {
	load.restUntil, load.freeUntil = now(), max(load.freeUntil, now()+duration)
	close(load.resume)
	load.resume = make(chan struct{})
}
