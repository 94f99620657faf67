// Package recorder records what a lab's code does in an instrumented run. ../rewriter inserts the calls to it, and writes the
// tables that it needs. The records are those of raftkit/invariants/recording/records.py.
//
// The trace must be the same as without the recorder. So the recorder takes no lock, starts no goroutine, and never
// waits or asks package time. It has no map either, because a map draws from the runtime's random numbers. Only one
// goroutine runs at a time, and none is preempted.
package recorder

import (
	"reflect"
	"runtime"
	"slices"
	"unsafe"
)

const noSite = -1

// A server is one incarnation.
type server struct {
	label               unsafe.Pointer // of its goroutines
	number, incarnation int64
	applyCh             unsafe.Pointer
	isMade, isCut       bool
	object              reflect.Value // the pointer to its struct
	fields              part
	sends               []send // on applyCh, which the service has not yet taken
	applying            send   // the one that it has taken last
	hasOutbox           bool   // its Raft appends messages to the field msgs, and an adapter sends them
	posted              send   // what has filled the outbox; without a stack if several statements have
	data                *node  // of a service, in the place of fields
	earlyChanges        []earlyChange
}

// A send is a statement that sends on applyCh.
type send struct {
	thread uint64
	head   int // the select of which it is a case, or the statement itself
	stack  []int
	at     int64 // when it reaches the channel, which a slow place may put off
}

// A Thread is a goroutine, while it is in the lab's functions.
type Thread struct {
	id          uint64
	next        *Thread // in its bucket, or among the unused ones
	server      *server // nil if it is of none
	frames      []frame
	values      []value // of the statements under way
	last        int     // the last statement of the outermost function, once that has returned
	isKept      bool    // by the driver, which replies after the function has returned
	raised      []int   // the stack of the panic under way
	wantedLock  uintptr
	isPanicking bool
	serviceThread
}

// A frame is a call of one of the lab's functions.
type frame struct {
	site        int // the statement under way
	last        int // the same, without deferred ones
	firstValue  int
	isReturning bool
	isDeferring bool
	hasBroken   bool // the last statement was a break
}

var (
	servers []*server // that are not cut
	buckets [1024]*Thread
	unused  *Thread
)

func find(id uint64) *Thread {
	t := buckets[id%uint64(len(buckets))]
	for t != nil && t.id != id {
		t = t.next
	}
	return t
}

// current returns the thread of this goroutine. It reuses memory: the size of the heap decides when garbage is collected.
func current() *Thread {
	id := runtime.RaftkitGoid()
	t := find(id)
	if t == nil {
		if t = unused; t == nil {
			t = &Thread{}
		}
		bucket := &buckets[id%uint64(len(buckets))]
		unused = t.next
		*t = Thread{id: id, next: *bucket, frames: t.frames[:0], values: t.values[:0], last: noSite}
		*bucket = t
	}
	if t.server == nil {
		t.server = labelled(Label())
	}
	return t
}

func (t *Thread) release() {
	if len(t.frames) > 0 || t.isKept {
		return
	}
	link := &buckets[t.id%uint64(len(buckets))]
	for *link != t {
		link = &(*link).next
	}
	*link, t.next, unused = t.next, unused, t
}

func labelled(label unsafe.Pointer) *server {
	for _, s := range servers {
		if s.label == label {
			return s
		}
	}
	return nil
}

func (t *Thread) isRecorded() bool { return t.server != nil && !t.server.isCut && !isFull }
func (t *Thread) isOfRaft() bool   { return !WatchesService() && t.isRecorded() }
func (t *Thread) top() *frame      { return &t.frames[len(t.frames)-1] }

// stack appends the statement under way, and the calls that led there.
func (t *Thread) stack(to []int) []int {
	for i := len(t.frames) - 1; i >= 0; i-- {
		if t.frames[i].site != noSite {
			to = append(to, t.frames[i].site)
		}
	}
	if len(t.frames) == 0 && t.last != noSite {
		to = append(to, t.last)
	}
	return to
}

// -- What the lab's code calls --

// Enter begins a function. Its receiver, if that is a server's struct, tells whose goroutine a timer has started.
func Enter(receiver interface{}) *Thread {
	t := current()
	for i := 0; t.server == nil && receiver != nil && i < len(servers); i++ {
		if s := servers[i]; s.object.IsValid() && s.object.Interface() == receiver {
			t.server = s
		}
	}
	t.beginRequest()
	t.hasLock()
	t.frames = append(t.frames, frame{site: noSite, last: noSite, firstValue: len(t.values)})
	return t
}

// Leave ends a function, after all that it has deferred.
func (t *Thread) Leave() {
	t.unwind()
	if t.isPanicking && len(t.frames) == 1 && t.isOfRaft() {
		t.server.emitted(t.id, t.raised)
	}
	t.leaveLocks()
	t.last, t.values = t.top().last, t.values[:t.top().firstValue]
	t.frames = t.frames[:len(t.frames)-1]
	t.release()
}

// Deferred runs just before the call of a defer statement.
func (t *Thread) Deferred(site int) {
	t.unwind()
	t.top().site, t.top().isDeferring = site, true
}

// unwind ends the return statement or the deferred call that was under way, or notices a panic.
func (t *Thread) unwind() {
	t.hasLock()
	f := t.top()
	wasPanicking := t.isPanicking
	if t.isPanicking = runtime.RaftkitIsPanicking(); t.isPanicking && !wasPanicking {
		t.raised = t.stack(nil)
	} else if f.isReturning && !t.isPanicking {
		t.Did(f.site)
	} else if f.isDeferring {
		t.lookAfter(f.site)
	}
	f.isReturning = false
}

// Recovered passes on the result of recover.
func (t *Thread) Recovered(reason interface{}) interface{} {
	if reason != nil {
		if t.isRecorded() {
			t.caught(reason)
		}
		t.isPanicking = false
	}
	return reason
}

// At begins a statement.
func (t *Thread) At(site int) *Thread {
	t.hasLock()
	f := t.top()
	f.site, f.last, f.hasBroken = site, site, false
	return t
}

// Did ends a statement.
func (t *Thread) Did(site int) *Thread {
	t.ran(site, value{})
	t.values = t.values[:t.top().firstValue]
	return t
}

func (t *Thread) ran(site int, outcome value) {
	t.hasLock()
	t.lookAfter(site)
	if t.isOfRaft() && fieldsOnly {
		interrupt(t.id)
	} else if t.isOfRaft() {
		t.server.turn(t.id)
		remember(site, len(t.frames), outcome, t.values[t.top().firstValue:])
	}
}

func (t *Thread) lookAfter(site int) {
	if tables.Sites[site].MayWrite && t.isRecorded() {
		t.look()
	}
}

// Is ends a condition, and passes on its outcome.
func Is[T ~bool](t *Thread, outcome T) T {
	t.ran(t.top().site, flag(bool(outcome)))
	t.values = t.values[:t.top().firstValue]
	return outcome
}

// Returns begins a return statement. It ends with the first deferred call.
func (t *Thread) Returns(site int) *Thread {
	t.At(site).top().isReturning = true
	return t
}

// Jumps stands for a break, continue, goto or fallthrough.
func (t *Thread) Jumps(site int, isBreak bool) { t.At(site).Did(site).top().hasBroken = isBreak }

// RangeEnded follows a range loop.
func (t *Thread) RangeEnded(site int) {
	if !t.top().hasBroken {
		Is(t.At(site), false)
	}
	t.top().hasBroken = false
}

// Switched begins a clause of a switch. The cases from first up to end were tested; the last one may have been taken.
func (t *Thread) Switched(head int, first int, end int, isTaken bool) {
	if t.top().site != head {
		return // the clause before has fallen through
	}
	t.ran(head, value{})
	for site := first; site < end; site++ {
		t.At(site).ran(site, flag(isTaken && site == end-1))
	}
	t.values = t.values[:t.top().firstValue]
}

// Selected begins a clause of a select, whose other sends have not happened.
func (t *Thread) Selected(site int) *Thread {
	t.endCommand()
	if s, head := t.server, t.top().site; s != nil {
		s.sends = slices.DeleteFunc(s.sends, func(each send) bool {
			return each.thread == t.id && each.head == head && each.stack[0] != site
		})
	}
	return t.At(site)
}

// Sends passes on the channel of a send. The driver learns from it which statement has applied an entry.
func Sends[C any](t *Thread, site int, channel C) C {
	if s := t.server; t.isOfRaft() && *(*unsafe.Pointer)(unsafe.Pointer(&channel)) == s.applyCh {
		stack := t.stack(nil)
		stack[0] = site
		s.sends = append(s.sends, send{t.id, t.top().site, stack, runtime.RaftkitNow()})
	}
	return channel
}

// Spawned follows a go statement.
func (t *Thread) Spawned() {
	if t.isOfRaft() {
		t.server.begin(t.id, spawnedTag, 1).integer(int64(runtime.RaftkitLastGoid()))
	}
}

// Built follows an assignment to a variable that points to a server's struct. In Make, that is this server's.
func (t *Thread) Built(object interface{}) *Thread {
	if v := reflect.ValueOf(object); t.isRecorded() && !t.server.isMade && !v.IsNil() {
		t.server.object, t.server.isMade = v, WatchesService() // a KVServer comes before its RSM
		t.look()
	}
	return t
}
