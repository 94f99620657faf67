// Package raftkit_timing lets the loops and locks of a key/value service take time. loops.go is its other half.
package raftkit_timing

import (
	"math/rand"
	"runtime"
)

// Clerks are in fast loops most of the time.
const fastTurns = 16

var chance = rand.New(rand.NewSource(rand.Int63()))

func init() {
	runtime.RaftkitSetOwnFiles(ownFiles)
	runtime.RaftkitAllowKills()
}

func report(_, place string) { runtime.RaftkitOnSpin(place) }
