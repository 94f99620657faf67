package recorder

// What the world's driver calls.

import (
	"reflect"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"unsafe"
)

// Label tells the server of the calling goroutine.
var Label = runtime.RaftkitLabel

// Start begins to record, into a file that is open; for -1, into memory of its own.
func Start(fd int) {
	const size = 2 * mostBytes // the record that passes the limit is still written
	var err error
	flags := syscall.MAP_PRIVATE | syscall.MAP_ANON
	if fd >= 0 {
		flags, err = syscall.MAP_SHARED, syscall.Ftruncate(fd, size)
	}
	if err == nil {
		shared, err = syscall.Mmap(fd, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, flags)
	}
	if err != nil {
		panic(err)
	}
	records = shared[headBytes:headBytes]
	if !WatchesService() {
		sync.RaftkitOnLock = onLock
	}
}

// OmitStatements leaves out statements and locks, which the rules on fields do not read.
func OmitStatements() { fieldsOnly = true }

// End ends the recording, while the run goes on.
func End() { isFull = true }

// Create adds a server, whose goroutines have this label.
func Create(label unsafe.Pointer, number int64, incarnation int64, applyCh interface{}) {
	channel := reflect.ValueOf(applyCh).UnsafePointer()
	servers = append(servers, &server{label: label, number: number, incarnation: incarnation, applyCh: channel})
	if WatchesService() {
		servers[len(servers)-1].adopt()
	}
}

// Made is called with the result of Make. If the lab's code has not shown the server's struct, this does.
func Made(object interface{}) {
	if t := current(); t.server != nil && !WatchesService() {
		if adapter, ok := object.(interface{ RaftkitNode() interface{} }); ok {
			object, t.server.hasOutbox = adapter.RaftkitNode(), true
		}
		if reflect.ValueOf(object).Kind() == reflect.Ptr && !t.server.object.IsValid() {
			t.Built(object)
		}
		t.server.isMade = true
	}
}

// Cut ends the records of a server that has crashed. Its goroutines may run on.
func Cut(label unsafe.Pointer) {
	if s := labelled(label); s != nil {
		s.isCut = true
		servers = slices.DeleteFunc(servers, func(each *server) bool { return each == s })
		holds = slices.DeleteFunc(holds, func(each hold) bool { return each.server == s })
	}
}

// Keep lets this goroutine remember its last statement after the lab's function has returned, or no longer.
func Keep(isKept bool) {
	t := current()
	t.isKept = isKept
	t.release()
}

// Received says which line of the trace shows the message that this goroutine has got.
func Received(line int64) {
	t := current()
	if t.isOfRaft() {
		t.server.begin(t.id, receivedTag, 1).integer(line)
	} else if WatchesService() && len(t.frames) == 0 {
		t.request = line // it counts only if a function of the service handles it
	}
	t.release()
}

// Emits says that this goroutine causes the next output.
func Emits() {
	t := current()
	if t.isOfRaft() && t.server.hasOutbox && len(t.frames) == 0 {
		t.server.begin(t.id, emittedTag, 1).sites(nil) // the adapter's own doing
	} else if t.isOfRaft() {
		t.server.begin(t.id, emittedTag, 1).stack(t)
	}
	t.release()
}

// EmitsMessage is Emits for a request or a reply. One from an outbox is caused by the statement that put it there.
func EmitsMessage() {
	if s := labelled(Label()); s != nil && s.hasOutbox && !isFull {
		s.begin(s.posted.thread, emittedTag, 1).sites(s.posted.stack)
	} else {
		Emits()
	}
}

// Takes says that the service has taken a message from a server's applyCh.
func Takes(label unsafe.Pointer, index int64, isSnapshot bool) {
	if s := labelled(label); s != nil && WatchesService() {
		s.beginCommand(index, isSnapshot)
	} else if s != nil {
		s.applying = send{}
		first := 0
		for i, each := range s.sends {
			if each.at < s.sends[first].at {
				first = i
			}
		}
		if len(s.sends) > 0 {
			s.applying = s.sends[first]
			s.sends = slices.Delete(s.sends, first, first+1)
		}
	}
}

// Held says that a slow place holds this goroutine before an operation. Other goroutines overtake a send that is held.
func Held(operation string, pause int64) {
	t := find(runtime.RaftkitGoid())
	if t == nil || t.server == nil || len(t.frames) == 0 || operation != "send" && operation != "select" {
		return
	}
	for i := len(t.server.sends) - 1; i >= 0; i-- {
		if each := &t.server.sends[i]; each.thread == t.id && each.head == t.top().site {
			each.at = runtime.RaftkitNow() + pause
			return
		}
	}
}

// Applies says that this message is the next output.
func Applies(label unsafe.Pointer) {
	if s := labelled(label); s != nil && s.applying.stack != nil && !isFull {
		s.emitted(s.applying.thread, s.applying.stack)
	}
}

// Take returns the records since the last call. They are valid until the next Stop.
func Take() (data []byte, number int, isComplete bool) {
	writeRuns()
	publish()
	data, number = records[taken.bytes:], count-taken.count
	taken.bytes, taken.count = len(records), count
	return data, number, !isFull
}

// Stop says that the world has sent all records.
func Stop() {
	earlier += len(records)
	records, count, taken.bytes, taken.count, currentTurn = shared[headBytes:headBytes], 0, 0, 0, turn{}
	publish()
}
