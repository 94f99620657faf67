// Package raftkit_timing lets the loops and locks of a key/value service take time. loops.go is its other half.
package raftkit_timing

import (
	"fmt"
	"math/rand"
	"runtime"
)

var chance = rand.New(rand.NewSource(rand.Int63()))

func init() {
	runtime.RaftkitSetOwnFiles(ownFiles)
	runtime.RaftkitAllowKills()
	runtime.RaftkitLetTimesDiffer() // labs name their clerks and requests by the time of day
}

// report adds a line to the server's log.
func report(kind, place string) { fmt.Printf("raftkit: the loop at %s is %s\n", place, kind) }
