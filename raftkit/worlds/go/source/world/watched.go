//go:build raftkit_watched

package main

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	recorder "RAFTKIT_RECORDER"
)

// The driver's part in a watched run. In every other build, unwatched.go stands in the place of this file.

// The last argument names the open file in which the records lie.
func init() {
	fd, _ := strconv.Atoi(strings.TrimPrefix(os.Args[len(os.Args)-1], "records="))
	recorder.Start(fd)
}

func (s *server) watch(applyCh interface{}) {
	recorder.Create(unsafe.Pointer(s), s.number, s.incarnation, applyCh)
}

func (s *server) watchCut()     { recorder.Cut(unsafe.Pointer(s)) }
func (s *server) watchApply()   { recorder.Takes(unsafe.Pointer(s)) }
func (s *server) reportLocks()  { recorder.ReportLocks(unsafe.Pointer(s)) }
func watchMade(rf interface{})  { recorder.Made(rf) }
func watchQuestion(isOpen bool) { recorder.Keep(isOpen) }
func watchReceived(line int64)  { recorder.Received(line) }
func watchStop()                { recorder.Stop() }

// watchOutput is called before an output of a server.
func (s *server) watchOutput(kind string) {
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

func watchDelivery(call int64, line int64) { deliveries = append(deliveries, delivery{call, line}) }

func watchReply(call int64) {
	if i := slices.IndexFunc(deliveries, func(each delivery) bool { return each.call == call }); i >= 0 {
		recorder.Received(deliveries[i].line)
		deliveries = slices.Delete(deliveries, i, i+1)
	}
}

var hasSaidIncomplete bool

// sayRecords adds the new records to the outputs. It is called where the world stops anyway.
func (w *world) sayRecords() {
	data, count, isComplete := recorder.Take()
	if count == 0 && (isComplete || hasSaidIncomplete) {
		return
	}
	hasSaidIncomplete = !isComplete
	p := &w.outputs
	p.table(3)
	p.text("type")
	p.text("Recorded")
	p.text("is_complete")
	p.flag(isComplete)
	p.text("records")
	p.number(0xc6, uint64(5+len(data)), 4)
	p.number(0xdd, uint64(count), 4)
	*p = append(*p, data...)
	w.count++
}
