//go:build faketime

package driver

import (
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"
)

// Finds locks that a goroutine holds during an RPC while another waits for them.
//
// The search must not change a run. So nothing here takes a lock, makes a map or uses fmt, which all draw random
// numbers, and what is found waits for the next output instead of stopping the world.

// The wait for a lock that is reported, as for Python. A reply on a reliable network takes a tenth of it.
const longWait = int64(10 * time.Millisecond)

// A claim is a lock that a goroutine has asked for, and not yet released. Go's locks do not know their owners, but a
// goroutine that runs has all that it has claimed, and the others with a claim on the same lock wait.
type claim struct {
	lock  uintptr
	goid  uint64
	at    int64
	calls [3]uintptr // the lock's method, perhaps Cond.Wait, and the lab's function
}

var (
	claims        []claim
	reportedLocks []string // by the places where they were taken
)

func (w *world) watchLocks() {
	recorder := sync.RaftkitOnLock
	sync.RaftkitOnLock = func(lock uintptr, isWanted bool) {
		defer runtime.RaftkitHide()()
		if recorder != nil {
			recorder(lock, isWanted)
		}
		if lock == uintptr(unsafe.Pointer(&w.mu)) {
			return
		}
		if !isWanted {
			release(lock, runtime.RaftkitGoid())
		} else if s := speaker(); s != nil && !s.cut.Load() {
			claims = append(claims, claim{lock: lock, goid: runtime.RaftkitGoid(), at: now()})
			const below = 3 // Callers, this function, and its caller in package sync
			runtime.Callers(below, claims[len(claims)-1].calls[:])
		}
	}
}

func release(lock uintptr, goid uint64) {
	for i := len(claims) - 1; i >= 0; i-- {
		if claims[i].lock == lock && claims[i].goid == goid {
			claims = slices.Delete(claims, i, i+1)
			return
		}
	}
	// Another goroutine has taken it, and which one is unknown. Forgetting all of them never accuses the wrong one.
	claims = slices.DeleteFunc(claims, func(each claim) bool { return each.lock == lock })
}

// checkLocks is called when a call returns that began at a moment.
func (s *server) checkLocks(target int, method string, began int64) {
	defer runtime.RaftkitHide()()
	if len(claims) < 2 || now()-began < longWait {
		return
	}
	goid := runtime.RaftkitGoid()
	for _, held := range claims {
		if held.goid != goid {
			continue
		}
		taken, isShared := ownFrame(held.calls[:])
		if taken.File == "" || slices.Contains(reportedLocks, placeOf(taken)) {
			continue
		}
		for _, other := range claims {
			waited := now() - max(began, other.at)
			if other.lock != held.lock || other.goid == goid || waited < longWait {
				continue
			}
			if waits, reads := ownFrame(other.calls[:]); waits.File != "" && !(reads && isShared) {
				s.reportLock(taken, waits, "the reply of S"+strconv.Itoa(target)+" to "+method, waited)
				break
			}
		}
	}
}

func (s *server) reportLock(taken, waits runtime.Frame, over string, waited int64) {
	var stack [16]uintptr
	calls, _ := ownFrame(stack[:runtime.Callers(1, stack[:])])
	reportedLocks = append(reportedLocks, placeOf(taken))
	s.world.found.count++
	s.world.found.values.message("LockHeld", append(s.from(),
		field{"lock", "a lock, taken at " + placeOf(taken)}, field{"over", clip(over)}, field{"waited_ns", waited},
		field{"holder", goroutineName(taken.Function)}, field{"holder_stack", placeIn(calls)},
		field{"waiter", goroutineName(waits.Function)}, field{"waiter_stack", placeIn(waits)})...)
}

// ownFrame returns the innermost frame of the lab's code, and whether it calls RLock.
func ownFrame(calls []uintptr) (own runtime.Frame, reads bool) {
	frames := runtime.CallersFrames(calls)
	for more := true; more; {
		if own, more = frames.Next(); isOwn(own.Function, own.File) {
			return own, reads
		}
		reads = reads || own.Function == "sync.(*RWMutex).RLock"
	}
	return runtime.Frame{}, false
}

func placeOf(frame runtime.Frame) string {
	return baseName(frame.File) + ":" + strconv.Itoa(frame.Line)
}

func placeIn(frame runtime.Frame) string { return placeOf(frame) + " in " + shortName(frame.Function) }

func goroutineName(function string) string { return "goroutine " + shortName(function) }

func baseName(path string) string { return clip(path[strings.LastIndex(path, "/")+1:]) }

// shortName returns ticker.func1 for 6.824/raft.(*Raft).ticker.func1.
func shortName(function string) string {
	_, name, _ := strings.Cut(baseName(function), ".")
	if _, method, isMethod := strings.Cut(name, ")."); isMethod {
		return method
	}
	return name
}
