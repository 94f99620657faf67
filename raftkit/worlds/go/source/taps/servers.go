package taps

import (
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	recorder "RAFTKIT_RECORDER"
)

// A server is what one call of Make has made. The arguments of Make say which ends, persister and channel are its own.
type server struct {
	number, me int
	isStopped  bool // for a debugger
	peers      []uintptr
	persister  reflect.Value
	applyCh    reflect.Value
	raft       uintptr
	services   []uintptr // whose methods handle requests
	lastState  []byte    // as the last tapped save has left it
	openSaves  int
	saves      int
}

// A stoppedServer has the address of its channel at hand: each receive of a test looks at hundreds of them.
type stoppedServer struct {
	applyCh unsafe.Pointer
	server  *server
}

var (
	servers []*server
	running []*server
	stopped []stoppedServer
)

func (s *server) numberOrNone() int {
	if s == nil {
		return -1
	}
	return s.number
}

// last returns the newest server that fits, or nil.
func last(fits func(*server) bool) *server {
	for i := len(servers) - 1; i >= 0; i-- {
		if fits(servers[i]) {
			return servers[i]
		}
	}
	return nil
}

func valueOf(value interface{}) reflect.Value {
	if v, ok := value.(reflect.Value); ok {
		return v
	}
	return reflect.ValueOf(value)
}

// address identifies what a pointer points to, also through the address of a result; it is 0 for any other value.
func address(value interface{}) uintptr {
	v := valueOf(value)
	for v.Kind() == reflect.Interface || v.Kind() == reflect.Ptr && (v.Elem().Kind() == reflect.Ptr || v.Elem().Kind() == reflect.Interface) {
		v = v.Elem()
	}
	if v.Kind() != reflect.Ptr {
		return 0
	}
	return v.Pointer()
}

// Make taps Make. Forks leave out or add parameters, so each is known by its type.
func Make(_ string, given ...interface{}) ending {
	s := &server{number: len(servers), me: -1}
	for _, each := range given {
		switch v := reflect.ValueOf(each); {
		case v.Kind() == reflect.Slice && s.peers == nil:
			for i := 0; i < v.Len(); i++ {
				s.peers = append(s.peers, address(v.Index(i)))
			}
		case v.CanInt() && s.me < 0:
			s.me = int(v.Int())
		case v.Kind() == reflect.Ptr && v.Elem().Kind() == reflect.Struct && v.Elem().Type().Name() == "Persister":
			s.persister = v
		case v.Kind() == reflect.Chan && v.Type().Elem().Kind() == reflect.Struct && !s.applyCh.IsValid():
			s.applyCh = v
		}
	}
	if s.me < 0 || s.me >= len(s.peers) || !s.applyCh.IsValid() {
		return nothing
	}
	servers, running = append(servers, s), append(running, s)
	method, requests := s.insertDisk()
	s.reportDisk()
	s.checkArguments(given)
	state, snapshot := s.saved()
	write("Making", s.number, s.me, s.peers, len(state), len(snapshot), checksum(snapshot))
	if recorder.WatchesService() || watched == "all" || strings.Contains(watched, ","+strconv.Itoa(s.number)+",") {
		recorder.Create(unsafe.Pointer(s), int64(s.number), 1, s.applyCh.Interface()) // each group has a server with this me
	}
	end := s.inRaft(func(results ...interface{}) {
		if len(results) > 0 {
			s.raft = address(results[0])
			recorder.Made(reflect.ValueOf(results[0]).Elem().Interface())
		}
		recorder.Emits()
		write("Made", s.number)
	})
	return func(results ...interface{}) {
		end(results...)
		if len(requests) > 0 && len(results) > 0 {
			ask(reflect.ValueOf(reflect.ValueOf(results[0]).Elem().Interface()), method, requests)
		}
		enter(context{server: s}) // the caller now starts the service; the tap of the network ends this
	}
}

// inRaft begins a call of one of the Raft's functions from outside.
func (s *server) inRaft(end ending) ending {
	c := here()
	c.server, c.isInRaft = s, true
	leave := within(c, func(results ...interface{}) {
		end(results...)
		recorder.Keep(false)
	})
	recorder.Keep(true)
	return leave
}

// Raft taps the methods that a service calls. A Raft's own calls of them may come in the middle of a step.
func Raft(method string, given ...interface{}) ending {
	raft := address(given[0])
	s := last(func(s *server) bool { return s.raft == raft })
	if s == nil || here().isInRaft {
		return nothing
	}
	s.checkSaves()
	if method == "Kill" {
		s.stop()
	} else if data, ok := given[len(given)-1].([]byte); ok && method == "Snapshot" && len(given) == 3 {
		s.checkSnapshotField()
		write("Snapshotting", s.number, given[1], len(data), checksum(data))
		end := s.inRaft(nothing)
		recorder.Received(1)
		return end
	}
	return s.inRaft(func(results ...interface{}) {
		if method == "CondInstallSnapshot" && len(results) == 1 {
			write("Installed", s.number, results[0])
		} else if method == "Start" && len(given) == 2 && len(results) == 3 {
			recorder.Emits()
			write("StartReturned", s.number, here().operation, given[1], results[0], results[1], results[2])
		} else if n := len(results); method == "GetState" && (n == 2 || n == 3 && hasNumber) {
			recorder.Emits()
			write("GetStateReturned", s.number, results[n-2], results[n-1])
		}
	})
}

func (s *server) stop() {
	if i := slices.Index(running, s); i >= 0 {
		running, s.isStopped = slices.Delete(running, i, i+1), true
		stopped = append(stopped, stoppedServer{s.applyCh.UnsafePointer(), s})
		write("Stopped", s.number)
		recorder.Cut(unsafe.Pointer(s))
	}
}

// Persister taps saves and copies. A tester crashes a server by copying its persister: later saves are lost.
func Persister(method string, given ...interface{}) ending {
	persister := address(given[0])
	s := last(func(s *server) bool { return address(s.persister) == persister })
	if s == nil {
		return nothing
	}
	s.checkSaves()
	s.openSaves++
	return func(...interface{}) {
		s.openSaves--
		s.lastState, _ = s.saved()
		if state, snapshot := s.saved(); strings.HasPrefix(method, "Save") {
			recorder.Emits()
			write("SaveReturned", s.number, len(state), len(snapshot), len(given) > 2 || strings.Contains(method, "Snap"))
			s.saves++
			s.reportDisk()
		} else if !here().isInRaft {
			s.stop()
		}
	}
}

// saved reads the persister's fields. Its methods would take a lock.
func (s *server) saved() (state []byte, snapshot []byte) {
	for i := 0; s.persister.IsValid() && i < s.persister.Elem().NumField(); i++ {
		if field := s.persister.Elem().Field(i); field.Type() == reflect.TypeOf(state) {
			if isSnapshotField(s.persister.Elem().Type().Field(i)) {
				snapshot = field.Bytes()
			} else if state == nil {
				state = field.Bytes()
			}
		}
	}
	return state, snapshot
}

// checksum is FNV-1a.
func checksum(data []byte) uint32 {
	sum := uint32(2166136261)
	for _, each := range data {
		sum = (sum ^ uint32(each)) * 16777619
	}
	return sum
}

// received is called by each goroutine that has received a value from a channel.
func received(channel unsafe.Pointer, value unsafe.Pointer) {
	isOfRunning := false
	for _, s := range running {
		if s.applyCh.UnsafePointer() == channel {
			runtime.RaftkitKeepChance(func() { s.take(recorder.At(s.applyCh.Type().Elem(), value)) })
			isOfRunning = true
		}
	}
	for i := len(stopped) - 1; i >= 0 && !isOfRunning; i-- {
		if s := stopped[i].server; stopped[i].applyCh == channel {
			runtime.RaftkitKeepChance(func() { s.takeAfterStop(recorder.At(s.applyCh.Type().Elem(), value)) })
			return
		}
	}
}

func (s *server) takeAfterStop(message reflect.Value) {
	if index, isSnapshot := appliedIndex(message); index > 0 {
		write("TookAfterStop", s.number, index, isSnapshot)
	}
}

func (s *server) take(message reflect.Value) {
	if c := here(); c.server == nil { // some testers start the service before its Raft
		enter(context{server: s})
	}
	checkMessage(message)
	index, isSnapshot := appliedIndex(message)
	recorder.Takes(unsafe.Pointer(s), index, isSnapshot)
	recorder.Applies(unsafe.Pointer(s))
	if index, isCommand := commandIndex(message); isCommand {
		write("TookCommand", s.number, index, fieldOf(message, "Command"))
	} else if flagOf(message, "SnapshotValid") {
		index, term := numberOf(message, "SnapshotIndex"), numberOf(message, "SnapshotTerm")
		write("TookSnapshot", s.number, index, term, len(bytesOf(message, "Snapshot")))
	} else {
		write("TookOther", s.number)
	}
}
