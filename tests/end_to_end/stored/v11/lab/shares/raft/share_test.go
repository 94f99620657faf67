package raft

import (
	"testing"
	"time"
)

func TestShares(t *testing.T) {
	cfg := makeConfig(t, "shared arguments", 3)
	for i := 0; i < 40; i++ {
		cfg.server(0).Start(0)
		time.Sleep(time.Second)
	}
}
