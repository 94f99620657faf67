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

// The recorder of any other run does nothing. It has only literals, so the linker fills it in.
var recorder = Recorder{
	Create:         func(unsafe.Pointer, int64, int64, interface{}) {},
	Takes:          func(unsafe.Pointer, int64, bool) {},
	Cut:            func(unsafe.Pointer) {},
	ReportLocks:    func(unsafe.Pointer) {},
	Made:           func(interface{}) {},
	Keep:           func(bool) {},
	Held:           func(string, int64) {},
	Received:       func(int64) {},
	Stop:           func() {},
	OmitStatements: func() {},
}

var isWatched bool

// Watch follows Init, if the run is watched.
func Watch(with Recorder) { recorder, isWatched = with, true }

// watchOutput is called before an output of a server.
func (s *server) watchOutput(kind string) {
	if !isWatched {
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
	if isWatched {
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
	if !isWatched {
		return
	}
	data, count, isComplete := recorder.Take()
	if count == 0 && (isComplete || hasSaidIncomplete) {
		return
	}
	hasSaidIncomplete = !isComplete
	w.addOutput("Recorded", field{"is_complete", isComplete}, field{"records", packed(list{count, data})})
}
