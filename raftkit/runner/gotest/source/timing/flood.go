// Notices servers that send RPCs without pause. Such a run is too long to record, and its beginning mostly shows why.
// Nothing here changes the run: it has no map, lock or sleep, and does not use fmt, whose pool draws random numbers.

package raftkit_timing

import (
	"strconv"
	"testing"
	"time"
)

const (
	// In a second. One leader that retries at once makes about 1,500; the heartbeats of seven servers are 100.
	floodingRPCs = 1000
	// The note on how the test has ended must always find room.
	mostFloodNotes = 300
)

var flood struct {
	second, began    time.Duration // began is 0 unless each second since then has been flooded
	inSecond, before int
	total, notes     int
}

// countRPC writes the numbers of a Flood once in each flooded second; see raftkit/model/evidence.py.
func countRPC() {
	at := now() - testBegan
	if second := at.Truncate(time.Second); second != flood.second {
		if flood.inSecond < floodingRPCs || second != flood.second+time.Second {
			flood.began = 0
		}
		flood.second, flood.inSecond = second, 0
	}
	flood.total++
	hasClerks := calls.count+calls.returned > 0 // they make that many RPCs in a healthy run
	if flood.inSecond++; flood.inSecond != floodingRPCs || hasClerks || flood.notes == mostFloodNotes {
		return
	}
	if flood.notes++; flood.began == 0 {
		flood.began, flood.before = at, flood.total
	}
	text := strconv.FormatInt(int64(flood.began), 10) + " " + strconv.FormatInt(int64(at), 10)
	testing.RaftkitNote("flood", text+" "+strconv.Itoa(flood.before)+" "+strconv.Itoa(flood.total))
}
