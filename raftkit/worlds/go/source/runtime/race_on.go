// Beside the runtime's own files, in a program with the race detector.
//
// The detector reports two accesses if no lock, channel or atomic operation orders them. raftkit's own code must not
// take part in that: its accesses would be reported, and its locks would order the lab's goroutines.

//go:build race

package runtime

import (
	"internal/abi"
	"unsafe"
)

// -- Code that the detector does not see

// The runtime passes on an access or a lock only if its address lies in the heap or among the global variables.
// While a hidden goroutine runs, both ranges are empty. That is exact, because no other goroutine runs beside it.
const raftkitNowhere = 1 << 62

var raftkitHeapStart, raftkitDataStart uintptr

//go:nosplit
func raftkitBlindDetector(isBlind bool) {
	if wasBlind := racedatastart == raftkitNowhere; wasBlind && !isBlind {
		racearenastart, racedatastart = raftkitHeapStart, raftkitDataStart
	} else if isBlind && !wasBlind {
		raftkitHeapStart, raftkitDataStart = racearenastart, racedatastart
		racearenastart, racedatastart = raftkitNowhere, raftkitNowhere
	}
}

// RaftkitHide hides all that this goroutine does from the detector, until it calls the result.
func RaftkitHide() (show func()) {
	if RaftkitIsHidden() {
		return func() {}
	}
	raftkitSetHidden(true)
	return func() { raftkitSetHidden(false) }
}

func RaftkitIsHidden() bool { return getg().raftkitIsHidden }

func raftkitSetHidden(isHidden bool) {
	getg().raftkitIsHidden = isHidden
	raftkitBlindDetector(isHidden)
}

// raftkitReleaseTimer orders the setting of a timer before its firing, also for a hidden goroutine. The firing is
// never hidden, and reads variables of package time.
func raftkitReleaseTimer(t unsafe.Pointer) {
	raftkitBlindDetector(false)
	racerelease(t)
	raftkitBlindDetector(RaftkitIsHidden())
}

// -- Orders that come from having only one processor; sync_race.go has another

// raftkitRenewTimerContext is called before a timer fires. Go fires all timers of a processor as one thread, so each
// would come after the setting of all earlier ones. The end of a sleep orders nothing, and needs no new thread.
func raftkitRenewTimerContext(context *uintptr, t *timer) {
	if abi.FuncPCABIInternal(t.f) != abi.FuncPCABIInternal(goroutineReady) {
		racectxend(*context)
		*context = racegostart(abi.FuncPCABIInternal(raftkitRenewTimerContext) + 1)
	}
}

// -- The same race in every folder

// raftkitHashOfType hashes a key that is a type, or that holds types, without regard to their addresses.
//
// The detector remembers four accesses to a word, and the number of steps that a goroutine has made decides which one it
// forgets. Packages reflect and gob look up types in a sync.Map, where that number depends on the key's hash. And the
// address of a type depends on the paths that are linked in, so one seed would find a race in one folder but not in another.
func raftkitHashOfType(key *eface, seed uintptr) (hash uintptr, isType bool) {
	if key._type == nil {
		return 0, false
	}
	switch toRType(key._type).string() {
	case "*reflect.rtype", "*abi.Type":
		if key.data != nil {
			return memhash(unsafe.Pointer(&(*_type)(key.data).Hash), seed, 4), true
		}
	case "reflect.cacheKey", "reflect.layoutKey": // a program has so few of these that they may all collide
		return seed, true
	}
	return 0, false
}

// -- Reports

// RaftkitOnRace is called after the first report, in a new goroutine. The server made the later access; -1 if unknown.
var RaftkitOnRace func(server int64)

var raftkitRace struct {
	isFound, isAnnounced bool
	server               int64
}

// raftkitBeforeSchedule is called whenever a goroutine has stopped running. Timers fire next.
//
//go:yeswritebarrierrec
func raftkitBeforeSchedule() {
	raftkitBlindDetector(false)
	if raftkitRace.isFound && !raftkitRace.isAnnounced && RaftkitOnRace != nil {
		raftkitRace.isAnnounced = true
		go raftkitAnnounceRace()
	}
}

func raftkitAnnounceRace() { RaftkitOnRace(raftkitRace.server) }

// No code lies below this address. In the detector's stacks, such an address is the number of a process.
const raftkitMostProcesses = 1 << 20

//go:linkname __tsan_func_enter __tsan_func_enter
var __tsan_func_enter byte

// raftkitMarkProcess adds a goroutine's process to its stacks in all reports, if `raftkit gotest` runs a tester's
// processes as goroutines. Their labels have no server's number, and the process's number in third place.
func raftkitMarkProcess(gp *g) {
	if label := (*[3]int64)(gp.labels); label != nil && label[0] < 0 && gp.labels != unsafe.Pointer(&raftkitSomeServer) {
		for i := 0; i < 2; i++ { // the detector leaves out the outermost frame
			racecall(&__tsan_func_enter, gp.racectx, uintptr(label[2])+1, 0, 0) // and subtracts 1
		}
	}
}

// raftkitSymbolize is called for each frame of a report, and says whether it has described that frame.
func raftkitSymbolize(frame *symbolizeCodeContext) bool {
	if !raftkitRace.isFound {
		raftkitRace.isFound, raftkitRace.server = true, -1
		if gp := getg().m.curg; gp != nil && gp.labels != nil {
			raftkitRace.server = *(*int64)(gp.labels)
		}
	}
	if frame.pc >= raftkitMostProcesses {
		return false
	}
	frame.fn, frame.file = unsafe.StringData("raftkit\x00"), unsafe.StringData("process\x00")
	frame.line, frame.res = frame.pc, 1
	return true
}
