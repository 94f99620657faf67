// Package service has habits of students' code that virtual time must cope with. It is copied into kv_lab.
package service

import (
	"log"
	"math/rand"
	"sync"
	"sync/atomic"
	"time"

	"6.824/labrpc"
)

type Server struct {
	mu, inner sync.Mutex
	done      int32
	turns     int
}

func (s *Server) isDone() bool {
	s.turns++
	return atomic.LoadInt32(&s.done) != 0
}

func (s *Server) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	atomic.StoreInt32(&s.done, 1)
}

// Spins has loops that never wait, and end after Stop.
var Spins = map[string]func(*Server){
	"Atomic": func(s *Server) {
		for !s.isDone() {
		}
	},
	"HoldingTheLock": func(s *Server) {
		s.mu.Lock()
		defer s.mu.Unlock()
		for !s.isDone() {
			s.mu.Unlock()
			s.mu.Lock()
		}
	},
	"TwoLocks": func(s *Server) {
		for i := 0; !s.isDone(); i++ {
			s.mu.Lock()
			s.inner.Lock()
			s.inner.Unlock()
			s.mu.Unlock()
		}
	},
	"TinySleep": func(s *Server) {
		for !s.isDone() {
			time.Sleep(10)
		}
	},
	"ClosedChannel": func(s *Server) {
		closed := make(chan bool)
		close(closed)
	again:
		for {
			select {
			case <-closed:
				if s.isDone() {
					break again
				}
			}
		}
	},
	"Goto": func(s *Server) {
	again:
		if !s.isDone() {
			goto again
		}
	},
	"GotoAndContinue": func(s *Server) {
		goto again
	again:
		for !s.isDone() {
			continue again
		}
	},
}

func (s *Server) Start(loop func(*Server)) { go loop(s) }

func (s *Server) Forever() {
	s.mu.Lock()
	for { // never ends
	}
}

// FirstOfTerm scans a long log.
func FirstOfTerm(log []int) int {
	i := len(log) - 1
	for i > 0 && log[i-1] == log[i] {
		i--
	}
	return i
}

// StartDelay returns how late a new goroutine begins.
func StartDelay() time.Duration {
	began, delay := time.Now(), make(chan time.Duration)
	go func() { delay <- time.Since(began) }()
	return <-delay
}

// Tick sleeps for random times, and prints with package log if it is told to.
func (s *Server) Tick(isVerbose bool) {
	for i := 0; i < 200; i++ {
		s.mu.Lock()
		if isVerbose {
			log.Printf("tick %d", i)
		}
		timeout := rand.New(rand.NewSource(time.Now().UnixNano())).Intn(1000)
		s.mu.Unlock()
		time.Sleep(time.Duration(timeout) * time.Microsecond)
	}
	s.Stop()
}

type Persister struct{}

func (ps *Persister) Save(raftstate []byte, snapshot []byte) {}

type Clerk struct{ end *labrpc.ClientEnd }

func MakeClerk() *Clerk { return &Clerk{&labrpc.ClientEnd{Network: &labrpc.Network{}}} }

// Ask asks again at once until the handler agrees.
func (ck *Clerk) Ask(handle func() bool) {
	for ok := false; !ok; {
		ck.end.Call(func() { ok = handle() })
	}
}
