package driver

import (
	"slices"
	"strings"
	"unsafe"
)

// The driver's part in an instrumented run. In other runs, the functions of this file do nothing.

// A Recorder has the functions of source/recorder, which only the program of an instrumented run imports.
type Recorder struct {
	Create                    func(label unsafe.Pointer, number int64, incarnation int64, applyCh interface{})
	Takes                     func(label unsafe.Pointer, index int64, isSnapshot bool)
	Cut, Applies, ReportLocks func(label unsafe.Pointer)
	Made                      func(rf interface{})
	Keep                      func(isKept bool)
	Held                      func(operation string, pause int64)
	Received                  func(line int64)
	Emits, EmitsMessage, Stop func()
	OmitStatements            func()
	Take                      func() (data []byte, count int, isComplete bool)
}

var recorder *Recorder

// Watch follows Init, if the run is watched.
func Watch(with Recorder) { recorder = &with }

func watchOnlyFields(isAsked bool) {
	if recorder != nil && isAsked {
		recorder.OmitStatements()
	}
}

func (s *server) watch(applyCh interface{}) {
	if recorder != nil {
		recorder.Create(unsafe.Pointer(s), s.number, s.incarnation, applyCh)
	}
}

func (s *server) watchCut() {
	if recorder != nil {
		recorder.Cut(unsafe.Pointer(s))
	}
}

func (s *server) watchApply(index int64, isSnapshot bool) {
	if recorder != nil {
		recorder.Takes(unsafe.Pointer(s), index, isSnapshot)
	}
}

func (s *server) reportLocks() {
	if recorder != nil {
		recorder.ReportLocks(unsafe.Pointer(s))
	}
}

func watchMade(rf interface{}) {
	if recorder != nil {
		recorder.Made(rf)
	}
}

func watchQuestion(isOpen bool) {
	if recorder != nil {
		recorder.Keep(isOpen)
	}
}

func watchReceived(line int64) {
	if recorder != nil {
		recorder.Received(line)
	}
}

func watchStop() {
	if recorder != nil {
		recorder.Stop()
	}
}

// watchOutput is called before an output of a server.
func (s *server) watchOutput(kind string) {
	if recorder == nil {
		return
	}
	if kind == "ApplyMessage" || kind == "ApplySeen" {
		recorder.Applies(unsafe.Pointer(s))
	} else if strings.HasPrefix(kind, "Rpc") {
		recorder.EmitsMessage()
	} else if kind != "LogLine" && kind != "SnapshotSeen" {
		recorder.Emits()
	}
}

// A delivery is a reply whose caller has not yet woken up.
type delivery struct{ call, line int64 }

var deliveries []delivery

func watchDelivery(call int64, line int64) {
	if recorder != nil {
		deliveries = append(deliveries, delivery{call, line})
	}
}

func watchReply(call int64) {
	if i := slices.IndexFunc(deliveries, func(each delivery) bool { return each.call == call }); i >= 0 {
		recorder.Received(deliveries[i].line)
		deliveries = slices.Delete(deliveries, i, i+1)
	}
}

var hasSaidIncomplete bool

// sayRecords adds the new records to the outputs. It is called where the world stops anyway.
func (w *world) sayRecords() {
	if recorder == nil {
		return
	}
	data, count, isComplete := recorder.Take()
	if count == 0 && (isComplete || hasSaidIncomplete) {
		return
	}
	hasSaidIncomplete = !isComplete
	w.addOutput("Recorded", field{"is_complete", isComplete}, field{"records", packed(list{count, data})})
}
