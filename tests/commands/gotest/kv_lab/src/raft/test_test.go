package raft

import "testing"

// Only in this package does the part 3A mean this test. Elsewhere, it is the part of kvraft.
func TestInitialElection2A(t *testing.T) {}
