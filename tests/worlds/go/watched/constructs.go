// Statements and fields that the recorder must handle. test_go_instrumented_run.py adds this file to our lab, and finds a
// statement by the comment behind it.
package raft

import (
	"encoding/gob"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

const (
	idle = iota
	busy
	nobody = -1
)

const firstRound, lastRound = 0, 9

type mood uint8

const (
	calm mood = iota + 1
	cross
)

type verdict bool

type progress struct {
	next  int
	alive bool
	since time.Time
}

type record struct {
	Index int
	Term  int32
}

type entry struct {
	Epoch   int
	Command interface{}
}

type Counters struct{ round int }

type extras struct {
	Counters
	owner    *Raft
	state    int
	phase    int32
	mood     mood
	favorite int
	vote     *int
	flag     atomic.Bool
	boxed    atomic.Value
	latest   atomic.Pointer[record]
	byPeer   map[int]*progress
	voters   map[int]struct{}
	marks    []int
	records  []*record
	byIndex  map[int]entry
	data     []byte
	timeout  time.Duration
	mu       sync.RWMutex
	wake     chan bool
}

var double = func(n int) int { return 2 * n }

func (x *extras) setState(state int) { x.state = state } // sets the state

func (x *extras) isLate() verdict { return x.round > lastRound }

func larger[T int | string](a, b T) T {
	if a > b { // generic
		return a
	}
	return b
}

func split(n int) (half int, isOdd bool) {
	defer func() { half++ }()
	half, isOdd = n/2, n%2 == 1
	return
}

func both(n int) (int, bool) { return split(n) }

func never() uint64 {
	if false {
		return math.MaxUint64
	}
	for {
		panic("never")
	}
}

func (rf *Raft) writeFields() {
	x := &extras{owner: rf, favorite: nobody, marks: make([]int, 2), data: []byte("x"), timeout: time.Second}
	rf.extras = x
	x.setState(busy) // calls the setter
	x.setState(idle)
	if atomic.LoadInt32(&x.phase) == idle {
		atomic.StoreInt32(&x.phase, busy) // stores
	}
	x.mood, x.favorite, x.round = cross, rf.me, firstRound
	for x.round != lastRound {
		x.round++
	}
	x.vote = &rf.me
	x.flag.Store(true)
	x.boxed.Store(calm)
	if d := gob.NewDecoder(nil); false {
		d.Decode(&x.state)
		d.Decode(&x.round)
	}
	x.latest.Store(&record{Index: 4, Term: 2})
	x.byPeer = map[int]*progress{2: {next: 7}, 1: {next: 5, alive: true}}
	x.voters = map[int]struct{}{1: {}}
	copy(x.marks, []int{3, 4})               // copies
	x.records = append(x.records, &record{5, // positional
		1}, &record{6, 1})
	x.records[1].Term = 3 // overwrites
	x.byIndex = map[int]entry{9: {Epoch: 2}, 8: {Epoch: 1}}
}

func (rf *Raft) runStatements() {
	x, total := rf.extras, 0
	const size = len([2]int{})
	var ratio float64 = 1 << size
	if ratio > 1.5 && uint64(total) < math.MaxUint64 && !bool(x.isLate()) {
		total++
	}
	if half, isOdd := both(5); !isOdd { // if
		never()
	} else if twice := double(half); twice < larger(2, 3) { // else if
		never()
	} else {
		total += twice // else
	}
outer:
	for i := 0; i < 3; i++ {
		for range x.marks { // left by a break
			if i == 0 {
				continue outer
			}
			break outer
		}
	}
	for _, mark := range x.marks { // runs to its end
		total += mark
	}
	switch x.state {
	case busy: // case busy
		never()
	case idle: // case idle
		fallthrough
	default:
		total++
	}
	switch x.mood {
	case calm: // no case fits
	}
	switch n := total; {
	case n < 0, n > 100: // no tag
	default:
	}
	switch boxed := x.boxed.Load().(type) {
	case int: // type int
	case mood: // type mood
		x.mood = boxed
	}
	numbers := make(chan int, 1)
	select {
	case numbers <- 4:
	case <-x.wake:
	}
	select {
	case n, ok := <-numbers: // receives
		if ok {
			goto done
		}
		total += n
	default:
	}
	never()
done:
	var seen []func() int
	for i := 0; i < 2; i++ {
		seen = append(seen, func() int { return i })
	}
	shared := seen[0]() // one variable for the loop
	func() {
		defer func() { recover() }()
		total = x.marks[shared] // panics
	}()
	go func() { x.mu.RLock(); x.mu.RUnlock() }() // starts
	defer x.setState(busy)                       // defers
}
