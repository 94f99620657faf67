// Each test prints figures as lines of the form name=number. test_gotest_timing.py judges them.
package service

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
)

func show(name string, number interface{}) { fmt.Printf("%s=%d\n", name, number) }

func agree() bool { return true }

func TestSpin(t *testing.T) {
	s := &Server{}
	s.Start(Spins[os.Getenv("SPIN")])
	time.Sleep(10 * time.Second)
	began := time.Now()
	for i := 0; i < 100; i++ {
		s.mu.Lock()
		s.mu.Unlock()
		time.Sleep(time.Millisecond)
	}
	show("lock_wait_ms", time.Since(began).Milliseconds()-100)
	s.Stop()
	show("turns", s.turns)
}

func TestForeverAndWaits(t *testing.T) {
	s := &Server{}
	s.Start((*Server).Forever)
	time.Sleep(time.Second)
	s.Stop()
}

func TestForeverAndComplains(t *testing.T) {
	(&Server{}).Start((*Server).Forever)
	time.Sleep(10 * time.Second)
	t.Fatal("no agreement")
}

func TestScan(t *testing.T) {
	began, log := time.Now(), make([]int, 20_000)
	for i := 0; i < 100; i++ {
		FirstOfTerm(log)
	}
	show("ms", time.Since(began).Milliseconds())
}

func TestCleanUp(t *testing.T) {
	began := time.Now()
	for range make([]*Clerk, 100_000) {
	}
	show("ns", time.Since(began))
}

func lateStarts() {
	late := 0
	for i := 0; i < 400; i++ {
		if StartDelay() > time.Microsecond {
			late++
		}
	}
	show("late", late)
}

func TestLateStarts(t *testing.T)    { lateStarts() }
func TestSpeedOfStarts(t *testing.T) { lateStarts() }

func TestMemManyClients(t *testing.T) {
	began := time.Now()
	for i := 0; i < 2000; i++ {
		MakeClerk().Ask(agree)
	}
	show("call_us", time.Since(began).Microseconds()/2000)
}

func TestNoLeader(t *testing.T) {
	elected, calls := time.Now().Add(time.Second), 0
	MakeClerk().Ask(func() bool { calls++; return time.Now().After(elected) })
	show("calls", calls)
}

func TestDebugOutput(t *testing.T) {
	began, done := time.Now(), make(chan bool)
	new(Server).Start(func(s *Server) { s.Tick(os.Getenv("VERBOSE") != ""); done <- true })
	<-done
	show("ns", time.Since(began))
}

func TestReadings(t *testing.T) {
	began := time.Now()
	first := time.Since(began)
	second := time.Since(began)
	show("difference_ns", second-first)
	asleep := time.Now()
	time.Sleep(time.Second)
	slept := time.Since(asleep)
	show("overslept_ns", slept-time.Second)
}

func TestLoad(t *testing.T) {
	var done int32
	size, _ := strconv.Atoi(os.Getenv("SAVED"))
	state := make([]byte, size)
	operations, open, met := 0, 0, 0
	for client := 0; client < 5; client++ {
		go func() {
			for ck := MakeClerk(); atomic.LoadInt32(&done) == 0; operations++ {
				open++
				ck.Ask(func() bool { new(Persister).Save(state, nil); return true })
				open--
			}
		}()
	}
	for fault := 0; fault < 10; fault++ {
		time.Sleep(time.Second)
		met += open
	}
	show("operations", operations)
	show("met_by_faults", met)
}

// The order of the goroutines and the random numbers must not depend on when garbage is collected.
func TestGarbage(t *testing.T) {
	size, _ := strconv.Atoi(os.Getenv("GARBAGE"))
	order := 0
	for i := 1; i <= 8; i++ {
		go func(i int) {
			for turn := 0; turn < 100; turn++ {
				garbage = make([]byte, size)
				json.Marshal(turn) // uses a sync.Pool
				runtime.Gosched()
				order = (order*31 + i) % 1_000_003
				time.Sleep(time.Duration(1+rand.Intn(3)) * time.Millisecond)
			}
		}(i)
	}
	time.Sleep(time.Second)
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	show("order", order)
	show("collections", stats.NumGC)
}

var garbage []byte
