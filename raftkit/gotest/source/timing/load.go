// The load on the servers. The tester's clients work without a pause until they are told to stop. In real time the
// processor limits them. Computing takes no virtual time, so here they work in bursts, at a rate that the seed decides.
//
// Bugs show when a fault meets an operation. The tester causes a fault when it wakes from a sleep, so the clients
// always work around that moment.

package raftkit_timing

import (
	"math"
	"time"
)

const (
	// An operation that takes so long costs little processor time per second, and is never held back.
	slowOperation = 25 * time.Millisecond
	// After so many operations the rate is halved: each save encodes the whole log, which grows.
	halvingOperations = 400
	longestRest       = 500 * time.Millisecond
	// A shorter sleep of the tester is taken for polling.
	longSleep = 100 * time.Millisecond
)

var load = struct {
	rate       float64 // operations a second at first, of all clients together: 20 to 320, more often low
	operations int
	paidUntil  time.Duration // when the operations so far would have been done, at that rate
	restUntil  time.Duration
	freeUntil  time.Duration // no client rests before this
	resume     chan struct{} // closed to end a rest early
}{rate: 20 * math.Pow(16, chance.Float64()*chance.Float64()), resume: make(chan struct{})}

// ClientTurn begins each turn of a loop in the tester that may be a client's.
func (l *Loop) ClientTurn(place string) {
	if took := l.turn(place); shortTurn <= took && took < slowOperation && now() >= load.freeUntil {
		payForOperation()
		l.rest()
	}
}

// payForOperation begins a rest when the clients are far enough ahead of the rate.
func payForOperation() {
	load.operations++
	seconds := (1 + float64(load.operations)/halvingOperations) / load.rate
	load.paidUntil = max(load.paidUntil, now()) + time.Duration(seconds*float64(time.Second))
	if load.restUntil <= now() && load.paidUntil-now() > between(longestRest/5, longestRest) {
		load.restUntil = min(load.paidUntil, now()+longestRest)
	}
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

// Sleep wraps time.Sleep in the tester. The clients work from shortly before the end of a sleep until shortly after it.
func Sleep(sleep func(time.Duration)) func(time.Duration) {
	return func(duration time.Duration) {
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
