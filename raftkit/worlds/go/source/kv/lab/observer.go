package RAFTKIT_PACKAGE

import (
	raftkitPath "path"
	raftkitRuntime "runtime"
)

// RaftkitObserver is the driver. The build adds calls of the functions below to the lab's own.
var RaftkitObserver interface {
	Makes(applyCh interface{})
	Made(rf interface{}, state func() (int64, bool))
	Started(command interface{}, index int64, term int64, leads bool)
	Snapshots(index int64, snapshot []byte)
	Installs(agrees bool)
}

type raftkitNumber interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

func raftkitState[T raftkitNumber, L ~bool](term T, leads L) (int64, bool) {
	return int64(term), bool(leads)
}

func raftkitStarted[I, T raftkitNumber, L ~bool](command interface{}, index *I, term *T, leads *L) {
	RaftkitObserver.Started(command, int64(*index), int64(*term), bool(*leads))
}

func raftkitInstalls[L ~bool](agrees *L) { RaftkitObserver.Installs(bool(*agrees)) }

// raftkitSnapshots passes over a Raft that calls its own Snapshot.
func raftkitSnapshots[I raftkitNumber](index I, snapshot []byte) {
	_, own, _, _ := raftkitRuntime.Caller(1)
	_, caller, _, _ := raftkitRuntime.Caller(2)
	if raftkitPath.Dir(caller) != raftkitPath.Dir(own) {
		RaftkitObserver.Snapshots(int64(index), snapshot)
	}
}
