package driver

import (
	"reflect"
	"runtime"
	"unsafe"
)

// serve takes what a server applies, one message at a time: the next when the harness's service has taken this one,
// and has returned from the Snapshot that it calls in between.
func (s *server) serve(next func() (interface{}, bool)) {
	for message, isOpen := next(); isOpen; message, isOpen = next() {
		if s.isBuried {
			continue
		} else if s.cut.Load() && s.tester.isOfCourse {
			s.reportLate(reflect.ValueOf(message))
			continue
		} else if s.cut.Load() {
			return
		}
		s.apply(reflect.ValueOf(message))
		<-s.taken
		for s.snapshots.Load() > 0 {
			<-s.returned
		}
	}
}

// reportLate tells of a command that a crashed server still applies. The course's tester goes on reading applyCh, so
// that Kill can wait for the sender, and the next incarnation need not apply the command again.
func (s *server) reportLate(message reflect.Value) {
	if takenFor, index := s.tester.read(message, s.checksSnapshots); takenFor == asCommand {
		s.world.locked(func() {
			s.world.say("LateApply", append(s.from(), field{"index", index})...)
		})
	}
}

// releaseService lets the service go on without the harness, which has ended its own.
func (s *server) releaseService() {
	select {
	case s.taken <- struct{}{}:
	default:
	}
}

// apply hands on a message. Its fields are found by their names: older editions have fewer, students add others.
func (s *server) apply(message reflect.Value) {
	takenFor, index := s.tester.read(message, s.checksSnapshots)
	recorder.Takes(unsafe.Pointer(s), index, takenFor == asSnapshot)
	s.caller.step()
	// The check before the build sees neither types nor what another package declares. Snapshots only cost their tests.
	if lacking := lackingField(message); lacking != "" && !flagOf(message, "SnapshotValid") {
		s.outOfShape("ApplyMsg has no field `"+lacking+"`", lacking, field{"variant", "ApplyMsg"})
		return
	}
	if takenFor == asCommand {
		s.emit("ApplyMessage", append(s.from(),
			field{"index", index}, field{"command", view(fieldOf(message, "Command"))})...)
		return
	}
	s.reportLacking(message)
	isReadable := hasNumberField(message, "SnapshotIndex") && hasBytesField(message, "Snapshot")
	if takenFor == asNothing || (s.checksSnapshots && !isReadable) {
		s.releaseService() // nothing that the service could use, so it ignores the message
		return
	}
	data := bytesOf(message, "Snapshot")
	term := numberOf(message, "SnapshotTerm")
	if s.tester.asksBeforeInstalling && s.isMade() {
		runtime.RaftkitSetLabel(unsafe.Pointer(s))
		agrees, isKnown := s.installs(int(term), int(index), data)
		runtime.RaftkitSetLabel(nil)
		s.caller.step()
		if !isKnown {
			s.outOfShape(s.misfit("CondInstallSnapshot"),
				"func (rf *Raft) CondInstallSnapshot(lastIncludedTerm int, lastIncludedIndex int, snapshot []byte) bool",
				field{"variant", "CondInstallSnapshot"})
		}
		if !agrees {
			s.releaseService()
			return
		}
	}
	s.emit("ApplyMessage", append(s.from(),
		field{"index", index}, field{"snapshot", append([]byte{}, data...)}, field{"term", term})...)
}

// reportLacking tells the harness what it cannot know of a message that has no command.
func (s *server) reportLacking(message reflect.Value) {
	if s.checksSnapshots {
		for _, declaration := range lackingForSnapshot(message) {
			s.emit("SnapshotFieldLacking", append(s.from(), field{"declaration", declaration})...)
		}
	}
}

func (s *server) snapshot(call int64, line int64, index int, data []byte) {
	s.snapshots.Add(1)
	s.ask("Snapshot", call, func() raw {
		recorder.Received(line)
		if take := s.snapshotter(index, data); take != nil {
			s.caller.do(take)
		} else {
			s.outOfShape(s.misfit("Snapshot"), "func (rf *Raft) Snapshot(index int, snapshot []byte)",
				field{"variant", "Snapshot"}, field{"lacks_snapshots", !s.has("Snapshot")})
		}
		s.snapshots.Add(-1)
		select {
		case s.returned <- struct{}{}:
		default:
		}
		return raw{0xc0}
	})
}
