package raft

import "testing"

// Slowness can excuse this failure, so under --harsh each run is inconclusive.
func TestLate2A(t *testing.T) { t.Fatal("one(1) failed to reach agreement") }
