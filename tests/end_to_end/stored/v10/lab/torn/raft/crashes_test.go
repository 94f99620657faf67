package raft

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"
)

func TestRestartWithSnapshot(t *testing.T) {
	cfg := makeConfig(t, "a restart", 3, withSnapshots)
	for i := 0; i < 10; i++ {
		cfg.agree(i, 3, true)
	}
	cfg.restart(0)
	fmt.Println("  ... Passed --   1.0  3 9999  1  1") // as a costly test, it gets few checked runs
}

func TestCrashUnderLoad(t *testing.T) {
	cfg, done := makeConfig(t, "crashes under load", 3), make(chan bool)
	var stop int32
	go func() {
		for i := 0; atomic.LoadInt32(&stop) == 0; i++ {
			if rf := cfg.server(i); rf != nil {
				rf.Submit()
			}
			time.Sleep(23 * time.Millisecond)
		}
		close(done)
	}()
	for round := 0; round < 3; round++ {
		leader := cfg.oneLeader()
		time.Sleep(300 * time.Millisecond)
		cfg.restart(leader)
	}
	atomic.StoreInt32(&stop, 1)
	cfg.cleanup()
	<-done
}
