package driver

import (
	"bytes"
	"encoding/binary"
	"encoding/gob"
	"fmt"
	"reflect"
	"runtime"
	"strings"
	"sync/atomic"
	"time"
	"unsafe"
)

// A call of a killed server fails after this time: the lab's network takes up to twice as long.
const unheardCall = 50 * time.Millisecond

// The name of the goroutine that calls Kill.
const killCall = "Kill"

// A server is one incarnation. After a crash its goroutines live on behind cut ends, until they call a peer: what they
// still say is heard by nobody.
type server struct {
	number      int64        // first: the runtime reads it from a goroutine's label
	isStopped   atomic.Int64 // second, likewise: unless it is 0, none of its goroutines runs again
	kv          *machine     // nil for a Raft below the harness's own service
	incarnation int64
	servers     int
	world       *world
	cut         atomic.Bool
	isInKill    atomic.Bool // its Kill has not returned, and may wait for its other goroutines
	isBuried    bool        // the test is over: its calls fail, as in the lab, and end no goroutine
	isSlow      bool        // its goroutines are held at slow places
	lab                     // once it is made
	made        chan struct{}
	taken       chan struct{}
	snapshots   atomic.Int32  // calls of Snapshot that have not returned
	returned    chan struct{} // one of them has
	caller      sequence      // the service of a Raft, or the client of a clerk
	savesLeft   atomic.Int64  // until one fails; below 0 none does

	tester            tester
	hasLostDisk       bool // a failed save has ended a goroutine, which may hold a lock; then no call can return
	checksSnapshots   bool
	isCalledAfterKill bool
	startPanic        string // of that call
}

func (s *server) nameOf(machine int64) string {
	if s.kv != nil {
		return s.kv.nameOf(machine)
	}
	return fmt.Sprintf("server %d", machine)
}

// A question is what the harness wants of a server, in a goroutine of its own.
type question struct {
	name    string
	askedAt int64
}

func (s *server) spawn(name string, f func()) {
	q := question{name, now()}
	go func() {
		runtime.RaftkitSetLabel(unsafe.Pointer(s))
		w, goid := s.world, runtime.RaftkitGoid()
		w.locked(func() { w.asked[goid] = q })
		recorder.Keep(true)
		f()
		recorder.Keep(false)
		w.locked(func() { delete(w.asked, goid) })
	}()
}

func (s *server) isMade() bool {
	select {
	case <-s.made:
		return true
	default:
		return false
	}
}

func (s *server) emit(kind string, fields ...field) {
	if kind == "RpcReply" || kind == "Answer" || kind == "ApplyMessage" || kind == "ApplySeen" {
		s.reportUnseenWrites()
	}
	if !s.cut.Load() {
		s.watchOutput(kind)
		s.world.emit(kind, fields...)
	}
}

func (s *server) from() []field {
	return []field{{"server", s.number}, {"incarnation", s.incarnation}}
}

// take does what the harness wants.
func (w *world) take(m map[string]interface{}) {
	if m["type"] == "CreateServer" {
		setClock(m)
		w.create(m)
		return
	}
	line, _ := m["line"].(int64)
	if m["type"] == "DeliverReply" {
		watchDelivery(m["call"].(int64), line)
		w.answered(m["call"].(int64), m["reply"])
		return
	}
	number, ok := m["server"]
	if !ok {
		number = m["target"]
	}
	s := w.servers[int(number.(int64))]
	if s == nil || s.kv != nil && s.kv.take(m) {
		return
	}
	switch m["type"] {
	case "KillServer":
		s.cut.Store(true)
		recorder.Cut(unsafe.Pointer(s))
		w.locked(func() { delete(w.servers, int(s.number)) })
		s.kill()
	case "Start":
		offered := commandOf(m["command"].([]byte))
		s.ask("Start", m["call"].(int64), func() raw {
			index, term, leads := s.start(offered)
			return packed([]interface{}{index, term, leads})
		})
	case "GetState":
		s.ask("GetState", m["call"].(int64), func() raw {
			term, leads := s.state()
			return packed([]interface{}{term, leads})
		})
	case "Snapshot":
		s.snapshot(m["call"].(int64), line, int(m["index"].(int64)), m["snapshot"].([]byte))
	case "Invoke":
		s.invoke(m["call"].(int64), m["method"].(string), m["args"].([]byte))
	case "SetClock":
		setClock(m)
	case "SetSlowPlaces":
		s.setSlow(m)
	case "FailSave":
		s.savesLeft.Store(m["after"].(int64))
	case "DeliverRequest":
		numbers, _ := m["numbers"].(map[string]interface{})
		s.handle(m["call"].(int64), line, m["source"].(int64), m["method"].(string), m["args"].([]byte), numbers)
	case "TakeApply":
		s.taken <- struct{}{}
	case "ReportLocks":
		recorder.ReportLocks(unsafe.Pointer(s))
	}
}

// kill calls Kill. Until that returns, the server's calls fail, as in the lab.
func (s *server) kill() {
	if !s.tester.callsKill {
		s.isStopped.Store(1) // the tester ends a process
		return
	}
	if s.tester.isOfCourse {
		s.releaseService()
	}
	if !s.isMade() {
		return
	}
	if kill := s.killer(); kill != nil {
		s.isInKill.Store(s.tester.isOfCourse)
		s.spawn(killCall, func() {
			lifecycle.do(kill)
			s.isInKill.Store(false)
		})
	}
}

// create starts a server, and its service.
func (w *world) create(m map[string]interface{}) {
	s := &server{
		number: m["server"].(int64), incarnation: m["incarnation"].(int64), servers: int(m["servers"].(int64)), world: w,
		made: make(chan struct{}), taken: make(chan struct{}, 1), returned: make(chan struct{}, 1),
	}
	s.savesLeft.Store(-1)
	s.isCalledAfterKill, _ = m["is_called_after_kill"].(bool)
	s.tester = testerOf(m)
	if !s.tester.callsKill {
		allowStops()
	}
	s.checksSnapshots = m["checks_snapshots"] == true
	if m["fields_only"] == true {
		recorder.OmitStatements()
	}
	created = append(created, incarnation{s.number, s.incarnation})
	w.locked(func() { w.servers[int(s.number)] = s })
	peers := make([]Peer, s.servers)
	for target := range peers {
		target := target
		peers[target] = Peer{target, func(timeout time.Duration, method string, args interface{}, reply interface{}) bool {
			return s.call(target, timeout, method, args, reply)
		}}
	}
	ends := theLab.NewEnds(peers)
	if m["role"] != "raft" {
		s.kv = &machine{server: s, awaited: map[int64]chan []byte{}}
		s.kv.create(m, ends)
		return
	}
	prepared := theLab.Prepare(ends, int(s.number), s.disk(m), firstVoters(m))
	recorder.Create(unsafe.Pointer(s), s.number, s.incarnation, prepared.ApplyCh)
	go func() {
		if !s.tester.readsDuringMake {
			<-s.made
		}
		s.serve(prepared.Receive)
	}()
	s.spawn("Make", func() {
		lifecycle.step()
		rf, start, state := prepared.Make()
		recorder.Made(rf)
		s.lab = lab{rf, start, state}
		w.addServices(rf)
		lifecycle.step()
		close(s.made)
		if !s.cut.Load() {
			s.watchOutput("Answer")
			w.locked(func() {
				s.declare()
				w.say("Answer", field{"call", m["call"]}, field{"server", s.number}, field{"value", []byte{0xc0}})
			})
		}
	})
}

func (s *server) ask(name string, call int64, f func() raw) {
	s.spawn(name, func() {
		<-s.made
		s.answer(call, f())
	})
}

func (s *server) answer(call int64, value raw) {
	s.emit("Answer", field{"call", call}, field{"server", s.number}, field{"value", []byte(value)})
}

// -- RPCs --

// pauseOfRequest says for how long a call is held before its arguments are encoded.
var pauseOfRequest = func() int64 { return 0 }

// call asks another server, for ever if there is no timeout. For a Raft that was crashed it does not return.
func (s *server) call(target int, timeout time.Duration, method string, args interface{}, reply interface{}) bool {
	runtime.RaftkitSetLabel(unsafe.Pointer(s))
	if pause := pauseOfRequest(); pause > 0 {
		time.Sleep(time.Duration(pause))
	}
	if s.cut.Load() {
		return s.failsUnheard()
	}
	s.checkCall(method, args)
	name := method[strings.LastIndex(method, ".")+1:]
	if s.kv != nil {
		name = s.kv.sentName(method)
	}
	var data bytes.Buffer
	if err := gob.NewEncoder(&data).Encode(args); err != nil && !s.tester.ignoresGobErrors {
		panic(fmt.Sprintf("the arguments of %s cannot be sent: %v", method, err))
	}
	s.reportUnseenWrites()
	w, shown, answer, number := s.world, view(args), make(chan []byte, 1), int64(0)
	w.locked(func() { // calls are heard of in the order of their numbers
		w.call++
		number = w.call
		w.calls[w.call] = answer
		sent := data.Bytes()
		if timeout > 0 {
			time.AfterFunc(timeout, func() { w.close(number, answer) })
			until := binary.BigEndian.AppendUint64([]byte{overConnection}, uint64(now())+uint64(timeout))
			sent = append(until, sent...)
		}
		s.watchOutput("RpcRequest")
		w.say("RpcRequest",
			field{"call", w.call}, field{"source", s.number}, field{"incarnation", s.incarnation},
			field{"target", target}, field{"method", name},
			field{"args", sent}, field{"view", shown})
	})
	if s.kv != nil {
		defer s.kv.awaits(number, answer)()
	}
	began := now()
	replied := <-answer
	watchReply(number)
	if s.cut.Load() {
		return s.failsUnheard()
	}
	s.checkLocks(target, name, began)
	if replied == nil {
		return false
	}
	if err := gob.NewDecoder(bytes.NewReader(replied)).Decode(reply); err != nil {
		panic(fmt.Sprintf("the reply of %s cannot be read into a %T: %v", method, reply, err))
	}
	return true
}

// failsUnheard lets a killed server go on where its Kill may wait for the goroutine that calls.
func (s *server) failsUnheard() bool {
	if s.kv == nil && !s.isBuried && !s.isInKill.Load() || s.isStopped.Load() != 0 {
		runtime.RaftkitEnd()
	}
	time.Sleep(unheardCall)
	return false
}

// close ends the connection of a call whose timeout is over, unless it has been answered.
func (w *world) close(call int64, answer chan []byte) {
	w.locked(func() {
		if w.calls[call] == answer {
			w.calls[call] = make(chan []byte, 1) // for the reply that may still come
			answer <- nil
		}
	})
}

// overConnection stands before arguments that come over a connection, with the time when that is closed; gob never begins
// with it.
const overConnection = 0

// accept returns the arguments of a request. Over a connection no copy comes, which has a negative number, nor anything
// when it is closed.
func accept(call int64, args []byte) (received []byte, ok bool) {
	if len(args) == 0 || args[0] != overConnection {
		return args, true
	}
	until := int64(binary.BigEndian.Uint64(args[1:]))
	return args[9:], call > 0 && now() < until
}

func (w *world) answered(call int64, reply interface{}) {
	data, _ := reply.([]byte)
	w.locked(func() {
		w.calls[call] <- data // there is room for one
		delete(w.calls, call)
	})
}

// handle runs the handler of a request, as the lab's network does: a method with two arguments, the second a pointer.
func (s *server) handle(call int64, line int64, source int64, method string, args []byte, numbers map[string]interface{}) {
	s.spawn(fmt.Sprintf("%s from %s", method, s.nameOf(source)), func() {
		beforeHandling()
		<-s.made
		args, ok := accept(call, args)
		if !ok {
			return
		}
		recorder.Received(line)
		receiver, kind := s.rf, "rf *Raft"
		if s.kv != nil {
			receiver, kind, method = s.kv.receiver(source, method)
			receiver = handlersOf(receiver)
		}
		handler := reflect.ValueOf(receiver).MethodByName(method)
		if !handler.IsValid() || handler.Type().NumIn() != 2 || handler.Type().In(1).Kind() != reflect.Ptr {
			s.outOfShape("there is no handler "+method, "func ("+kind+") "+method+"(args *Args, reply *Reply)",
				field{"variant", clip(method)})
			return
		}
		wanted := s.argumentType(method, handler.Type().In(0))
		value := reflect.New(wanted)
		if err := gob.NewDecoder(bytes.NewReader(args)).DecodeValue(value); err != nil && !s.tester.ignoresGobErrors {
			panic(fmt.Sprintf("the arguments of %s cannot be read into a %v: %v", method, wanted, err))
		}
		for name, number := range numbers { // a name that the request lacks panics, and ends the side run
			target := reflect.Indirect(value.Elem()).FieldByName(name)
			target.Set(reflect.ValueOf(number).Convert(target.Type()))
		}
		reply := reflect.New(handler.Type().In(1).Elem())
		handler.Call([]reflect.Value{value.Elem(), reply})
		var data bytes.Buffer
		if err := gob.NewEncoder(&data).EncodeValue(reply); err != nil {
			panic(fmt.Sprintf("the reply of %s cannot be sent: %v", method, err))
		}
		fields := append([]field{{"call", call}}, s.from()...)
		s.emit("RpcReply", append(fields, field{"reply", data.Bytes()}, field{"view", view(reply.Interface())})...)
	})
}

func (s *server) outOfShape(found string, wanted string, more ...field) {
	summary := s.nameOf(s.number) + ": " + found
	s.raised("failed", "ContractBroken", summary, "", "", wanted, "see `raftkit docs go`", more...)
}

func (s *server) raised(verdict, kind, summary, place, details, expected, advice string, more ...field) {
	s.emit("ServerRaised", append(append(s.from(), more...),
		field{"verdict", verdict}, field{"kind", kind}, field{"summary", clip(summary)}, field{"place", clip(place)},
		field{"details", clip(details)}, field{"expected", clip(expected)}, field{"advice", advice})...)
}
