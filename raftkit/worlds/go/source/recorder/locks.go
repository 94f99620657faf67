package recorder

import (
	"runtime"
	"slices"
	"unsafe"
)

// A hold is a lock of package sync that a thread has taken. Go's locks do not know their owners.
type hold struct {
	lock   uintptr
	server *server
	thread uint64
	at     int64
	taken  [8]int // the innermost sites of the stack
	sites  int
	depth  int // of the function that must release it; 0 once that has returned
	left   int
}

var holds []hold

// Of one server. They are reported even if the recording is full, and must fit into what is left of its memory.
const mostWaiting = 50_000

// onLock is called by package sync when a goroutine asks for a lock, and when it releases one.
func onLock(lock uintptr, isWanted bool) {
	if fieldsOnly {
		return
	}
	t := find(runtime.RaftkitGoid())
	if t != nil && !(isWanted && t.wantedLock == lock) { // an RWMutex begins with a Mutex, at the same address
		t.hasLock()
	}
	if isWanted {
		if t != nil && t.server != nil && !t.server.isCut && len(t.frames) > 0 {
			t.wantedLock = lock
		}
		return
	}
	i := slices.IndexFunc(holds, func(each hold) bool { return each.lock == lock && t != nil && each.thread == t.id })
	if i < 0 { // a goroutine may release what another has taken
		i = slices.IndexFunc(holds, func(each hold) bool { return each.lock == lock })
	}
	if i >= 0 {
		holds = slices.Delete(holds, i, i+1)
	}
}

// hasLock is called whenever the thread runs again. So it has got the lock that it wanted.
func (t *Thread) hasLock() {
	if t.wantedLock != 0 {
		t.addHold()
	}
}

func (t *Thread) addHold() {
	h := hold{lock: t.wantedLock, server: t.server, thread: t.id, at: runtime.RaftkitNow() - epoch, depth: len(t.frames), left: noSite}
	stackBuffer = t.stack(stackBuffer[:0])
	h.sites = copy(h.taken[:], stackBuffer)
	holds, t.wantedLock = append(holds, h), 0
}

// leaveLocks notes the statement by which a function returns with a lock.
func (t *Thread) leaveLocks() {
	for i := range holds {
		if h, last := &holds[i], t.top().last; h.thread == t.id && h.depth == len(t.frames) {
			if last == noSite || tables.Sites[last].IsWrapper {
				h.depth--
			} else {
				h.depth, h.left = 0, last
			}
		}
	}
}

// ReportLocks records the locks of a server for which threads wait, and where each of its threads waits.
func ReportLocks(label unsafe.Pointer) {
	if WatchesService() || fieldsOnly {
		return
	}
	left := mostWaiting
	for _, t := range buckets {
		for ; t != nil; t = t.next {
			if t.server != nil && t.server.label == label && len(t.frames) > 0 && left > 0 {
				left--
				p := t.server.begin(t.id, waitingTag, 2)
				p.stack(t)
				p.integer(int64(takenAt(t.wantedLock)))
			}
		}
	}
	for _, h := range holds {
		waiters := countWaiters(h.lock)
		if h.server.label != label || waiters == 0 || h.sites == 0 {
			continue
		}
		p := h.server.begin(h.thread, heldLockTag, 6)
		p.text(printable(tables.Sites[h.taken[0]].Lock, longestName))
		p.sites(h.taken[:h.sites])
		p.integer(h.at)
		if holder := find(h.thread); holder != nil && len(holder.frames) > 0 {
			p.stack(holder)
		} else {
			p.array(0)
		}
		p.integer(int64(h.left))
		p.integer(waiters)
	}
}

// takenAt returns the statement by which the holder of a lock has taken it.
func takenAt(lock uintptr) int {
	for _, h := range holds {
		if h.lock == lock && h.sites > 0 {
			return h.taken[0]
		}
	}
	return noSite
}

func countWaiters(lock uintptr) (waiters int64) {
	for _, t := range buckets {
		for ; t != nil; t = t.next {
			if t.wantedLock == lock {
				waiters++
			}
		}
	}
	return waiters
}
