//go:build faketime

package driver

import (
	"fmt"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"
	"unsafe"
)

// What remains of the servers when a test has passed: goroutines that run on after Kill, and log entries in memory.

const (
	// A sleep that began before Kill may end first.
	graceSeconds = 2
	// Both together stay below afterKill in machine.go, which stops a service by force.
	watchedSeconds = 8
	// A goroutine that has run in so many of these seconds, and is still there, loops. A long sleeper runs once and ends.
	leastSeconds = 3
	// The limit for a test. The course's tester waits for Kill.
	killSeconds = 120
	// Far more than a Raft of the lab has; a library may lead to the whole heap.
	mostValues = 500_000
)

// bury ends all servers as the lab's tester does, by Kill alone, and describes what remains.
func (w *world) bury(countsEntries bool) (remains []interface{}) {
	runtime.RaftkitOnPlace = nil
	var servers []*server
	var held []*holdings
	for _, s := range w.servers {
		servers = append(servers, s)
	}
	slices.SortFunc(servers, func(a, b *server) int { return int(a.number - b.number) })
	for _, s := range servers {
		h := &holdings{seen: map[visit]bool{}, live: map[unsafe.Pointer]bool{}}
		if held = append(held, h); countsEntries && s.isMade() {
			h.search(reflect.ValueOf(s.rf), "")
		}
	}
	running := w.survivors(servers)
	stuckKill := w.stuckKill()
	for i, s := range servers {
		var threads []interface{}
		for _, each := range running {
			if each.server == s {
				threads = append(threads, each.asSurvivor())
			}
		}
		hidden, holder := held[i].hidden()
		remains = append(remains, []field{
			{"server", s.number}, {"threads", threads}, {"entries", held[i].entries},
			{"hidden", hidden}, {"hidden_by", clip(holder)},
			{"stuck_start", s.stuckStart()}, {"start_raised", clip(s.startPanic)}, {"stuck_kill", stuckKill},
		})
	}
	return remains
}

// survivors kills the servers that have a Kill, lets time pass, and returns their goroutines that keep running.
func (w *world) survivors(servers []*server) []goroutine {
	killed := slices.DeleteFunc(slices.Clone(servers), func(s *server) bool {
		return s.kv == nil && (!s.isMade() || s.killer() == nil || !s.tester.callsKill)
	})
	if len(killed) == 0 {
		return nil
	}
	for _, s := range servers {
		s.isBuried = true
		w.take(map[string]interface{}{"type": "KillServer", "server": s.number})
		s.releaseService()
	}
	for call, answer := range w.calls {
		w.close(call, answer)
	}
	turns, seconds := map[uint64]uint8{}, map[uint64]int{}
	for second := 1; second <= graceSeconds+watchedSeconds; second++ {
		time.Sleep(time.Second)
		sendMessage("Beat")
		for i := 0; second == 1 && i < len(killed); i++ {
			killed[i].startAfterKill()
		}
		runtime.RaftkitTurns(func(goid uint64, now uint8) {
			if before, isKnown := turns[goid]; isKnown && now != before && second > graceSeconds {
				seconds[goid]++
			}
			turns[goid] = now
		})
	}
	return w.goroutines(func(s *server, goid uint64, _ question) bool {
		return seconds[goid] >= leastSeconds && slices.Contains(killed, s)
	})
}

// stuckKill waits for all calls of Kill, also those at crashes. It returns one that does not end, or else nil.
func (w *world) stuckKill() interface{} {
	isKill := func(s *server, _ uint64, q question) bool {
		return q.name == killCall && s.tester.isOfCourse && !s.hasLostDisk
	}
	for second := graceSeconds + watchedSeconds; ; second++ {
		open := w.goroutines(isKill)
		if len(open) == 0 {
			return nil
		}
		if second >= killSeconds {
			return open[0].asStuck()
		}
		time.Sleep(time.Second)
		sendMessage("Beat")
	}
}

const lateStart = "Start after Kill"

// startAfterKill does what a client in the course's tests of churn does now and then.
func (s *server) startAfterKill() {
	if !s.isCalledAfterKill || s.kv != nil {
		return
	}
	s.spawn(lateStart, func() {
		defer func() {
			if cause := recover(); cause != nil {
				s.startPanic = fmt.Sprint("panic: ", cause)
			}
		}()
		lifecycle.step()
		s.start(0)
	})
}

// stuckStart returns that call as a StuckThread if it waits for a lock, or else nil.
func (s *server) stuckStart() interface{} {
	for _, each := range s.world.goroutines(func(of *server, _ uint64, q question) bool { return of == s && q.name == lateStart }) {
		if strings.Contains(each.state, "Mutex") {
			return each.asStuck()
		}
	}
	return nil
}

// asStuck returns a goroutine as a StuckThread.
func (g goroutine) asStuck() []field {
	return []field{{"server", g.server.number}, {"name", g.name}, {"waits_for", g.state}, {"stack", clip(g.stack)}}
}

// asSurvivor names a goroutine by its outermost function, and gives the place where it waits.
func (g goroutine) asSurvivor() []field {
	own, _, _ := strings.Cut(g.stack, "\ncreated by ")
	lines := strings.Split(own, "\n")
	function := func(line string) string { return line[:max(0, strings.LastIndex(line, "("))] } // without arguments
	return []field{
		{"server", g.server.number}, {"name", goroutineName(function(lines[len(lines)-2]))}, {"waits_for", g.state},
		{"stack", baseName(lines[1]) + " in " + shortName(function(lines[0]))},
	}
}

// holdings are the log entries that can be reached from a Raft's fields.
type holdings struct {
	entries int
	seen    map[visit]bool
	live    map[unsafe.Pointer]bool // the identities of the entries in all slices
	slices  []namedSlice
}

type visit struct {
	address unsafe.Pointer
	kind    reflect.Type
}

type namedSlice struct {
	name  string
	slice reflect.Value
}

// search follows a value, which is in the field of this name.
func (h *holdings) search(v reflect.Value, name string) {
	if v.CanAddr() {
		key := visit{unsafe.Pointer(v.UnsafeAddr()), v.Type()}
		if h.seen[key] || len(h.seen) > mostValues {
			return
		}
		h.seen[key] = true
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		h.search(v.Elem(), name)
	case reflect.Struct:
		if command := commandField(v.Type()); command >= 0 {
			if !v.Field(command).IsNil() {
				h.entries++
			}
			return
		}
		// Timers and locks lead into the runtime, and from there to other servers.
		if path := v.Type().PkgPath(); path != "time" && path != "sync" && path != "reflect" {
			for i := 0; i < v.NumField(); i++ {
				h.search(v.Field(i), v.Type().Field(i).Name)
			}
		}
	case reflect.Map:
		if key := (visit{v.UnsafePointer(), v.Type()}); !h.seen[key] {
			h.seen[key] = true
			for each := v.MapRange(); each.Next(); {
				h.search(each.Value(), name)
			}
		}
	case reflect.Slice, reflect.Array:
		element := v.Type().Elem()
		isLog := v.Kind() == reflect.Slice && commandField(indirect(element)) >= 0
		if isLog {
			h.slices = append(h.slices, namedSlice{name, v})
		}
		for i := 0; i < v.Len() && element.Kind() > reflect.Complex128; i++ { // the kinds up to there are numbers
			if isLog {
				h.live[identity(v.Index(i).Addr().UnsafePointer(), element)] = true
			}
			h.search(v.Index(i), name)
		}
	}
}

// hidden finds the slice whose array has the most discarded entries before the slice's start, as after log = log[10:].
func (h *holdings) hidden() (most int, name string) {
	for _, each := range h.slices {
		start, element := each.slice.UnsafePointer(), each.slice.Type().Elem()
		size, offset := element.Size(), runtime.RaftkitOffset(start)
		const header = 8 // Go puts a word before some arrays
		if offset < header || offset%size != 0 && offset%size != header {
			continue // the array lies inside something else
		}
		count := 0
		for i := int((offset - header) / size); i > 0; i-- {
			if old := identity(unsafe.Add(start, -i*int(size)), element); old != nil && !h.live[old] {
				count++
			}
		}
		if count > most {
			most, name = count, each.name
		}
	}
	return most, name
}

// identity returns what the copies of the entry in a slice's element share: the address of its command, or its own.
func identity(slot unsafe.Pointer, element reflect.Type) unsafe.Pointer {
	if element.Kind() == reflect.Pointer {
		return *(*unsafe.Pointer)(slot)
	}
	return (*[2]unsafe.Pointer)(unsafe.Add(slot, element.Field(commandField(element)).Offset))[1]
}

func indirect(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// commandField returns the index of a log entry's command, or -1 for another type. An entry has a term, and an
// interface{} for the command, as in struct{ Term int; Cmd interface{} }. An ApplyMsg has both too, and is no entry.
func commandField(t reflect.Type) int {
	command, hasTerm := -1, false
	for i := 0; t.Kind() == reflect.Struct && t.Name() != theLab.MessageName && t.Name() != "Raft" && i < t.NumField(); i++ {
		each := t.Field(i)
		hasTerm = hasTerm || strings.Contains(strings.ToLower(each.Name), "term")
		if each.Type.Kind() == reflect.Interface && each.Type.NumMethod() == 0 && each.IsExported() {
			command = i
		}
	}
	if !hasTerm {
		return -1
	}
	return command
}
