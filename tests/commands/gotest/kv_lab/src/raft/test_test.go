package raft

import "testing"

// In the root, the part 3A means this test. In kvraft, it means that package's own part.
func TestInitialElection2A(t *testing.T) {}
