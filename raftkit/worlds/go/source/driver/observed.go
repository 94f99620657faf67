// What passes between a key/value server and its Raft. Nothing stands between the two, so the channel keeps its size, and
// may be closed: the runtime reports each receive, and the build adds a call to Make, Start, Snapshot and
// CondInstallSnapshot.

package driver

import (
	"hash/crc32"
	"reflect"
	"runtime"
	"sync/atomic"
	"time"
	"unsafe"
)

type observed struct {
	applyCh unsafe.Pointer
	offered *offeredSnapshot // one that the server has taken, and of which CondInstallSnapshot has not yet been asked
	applied int64
	pauses  []interface{} // in nanoseconds: after each accepted Start, the next one
	starts  atomic.Int64
	stalled atomic.Bool
}

type offeredSnapshot struct{ index, term, size int64 }

func observeChannels() {
	runtime.RaftkitOnReceive = func(channel unsafe.Pointer, value unsafe.Pointer) {
		defer runtime.RaftkitHide()()
		if m := running(); m != nil && m.applyCh == channel {
			m.received(reflect.ValueOf(theService.MessageAt(value)))
			for m.stalled.Load() && !m.cut.Load() {
				time.Sleep(20 * time.Millisecond)
			}
		}
	}
}

// running returns the machine of this goroutine, if it has one.
func running() *machine {
	if s := speaker(); s != nil {
		return s.kv
	}
	return nil
}

// An Observer is the RaftkitObserver of the lab's package raft.
type Observer struct{}

func (Observer) Makes(applyCh interface{}) {
	defer runtime.RaftkitHide()()
	if m := running(); m != nil {
		m.applyCh = reflect.ValueOf(applyCh).UnsafePointer()
		recorder.Create(unsafe.Pointer(m.server), m.number, m.incarnation, applyCh)
	}
}

func (Observer) Made(rf interface{}, state func() (int64, bool)) {
	defer runtime.RaftkitHide()()
	if m := running(); m != nil {
		m.rf, m.state = rf, state
		recorder.Made(rf)
	}
}

func (Observer) Started(command interface{}, index int64, term int64, leads bool) {
	defer runtime.RaftkitHide()()
	if m := running(); m != nil {
		m.emit("StartSeen", append(m.from(),
			field{"command", view(command)}, field{"index", index}, field{"term", term}, field{"is_accepted", leads})...)
		if leads && len(m.pauses) > 0 {
			holdUp(m.pauses[int(m.starts.Add(1)-1)%len(m.pauses)].(int64))
		}
	}
}

func (Observer) Snapshots(index int64, snapshot []byte) {
	defer runtime.RaftkitHide()()
	if m := running(); m != nil {
		m.settleOffer()
		m.emit("SnapshotSeen", append(m.from(),
			field{"index", index}, field{"size", len(snapshot)}, field{"checksum", int64(crc32.ChecksumIEEE(snapshot))})...)
	}
}

func (Observer) Installs(agrees bool) {
	defer runtime.RaftkitHide()()
	if m := running(); m != nil && m.offered != nil {
		if agrees {
			m.installed(*m.offered)
		}
		m.offered = nil
	}
}

func (m *machine) received(message reflect.Value) {
	m.settleOffer()
	taken, isSnapshot := appliedIndex(message)
	recorder.Takes(unsafe.Pointer(m.server), taken, isSnapshot)
	if index, isCommand := commandIndex(message); isCommand {
		m.applied = index
		m.emit("ApplySeen", append(m.from(), field{"index", index}, field{"command", view(fieldOf(message, "Command"))})...)
		return
	}
	m.reportLacking(message)
	lacksIndex := m.checksSnapshots && !hasNumberField(message, "SnapshotIndex")
	if flagOf(message, "SnapshotValid") && !lacksIndex {
		snapshot := offeredSnapshot{
			numberOf(message, "SnapshotIndex"), numberOf(message, "SnapshotTerm"), int64(len(bytesOf(message, "Snapshot"))),
		}
		if theService.AsksBeforeInstalling {
			m.offered = &snapshot
		} else {
			m.installed(snapshot)
		}
	}
}

// settleOffer is for a server that goes on without having asked: it has installed a new snapshot, or ignored an old one.
func (m *machine) settleOffer() {
	if m.offered != nil && m.offered.index > m.applied {
		m.installed(*m.offered)
	}
	m.offered = nil
}

func (m *machine) installed(snapshot offeredSnapshot) {
	m.applied = snapshot.index
	m.emit("ApplySeen", append(m.from(),
		field{"index", snapshot.index}, field{"snapshot_size", snapshot.size}, field{"term", snapshot.term})...)
}
