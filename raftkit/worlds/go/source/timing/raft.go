// Package raftkit_timing lets the loops of a Raft take time. loops.go is its other half.
package raftkit_timing

import (
	"math/rand"
	"runtime"
)

// A loop over some entries or peers must keep its random pauses, because they expose races.
const fastTurns = 500

// The lab's own random numbers do not depend on whether it has a loop, which may be a logger's.
var chance = func() (source *rand.Rand) {
	runtime.RaftkitKeepChance(func() { source = rand.New(rand.NewSource(rand.Int63())) })
	return source
}()

func report(_, place string) { runtime.RaftkitOnSpin(place) }
