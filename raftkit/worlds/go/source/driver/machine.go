// The driver's part for a key/value service: its servers and clerks.

package driver

import (
	"fmt"
	"maps"
	"reflect"
	"strings"
	"time"
	"unsafe"
)

// After so long, nothing of a killed server runs any more. The tests of rsm wait as long for calls to end.
const afterKill = 11 * time.Second

// A machine is one incarnation of a key/value server with its Raft, or of a clerk.
type machine struct {
	*server
	observed
	parts   []interface{} // what the lab's tester would kill; with the Raft, they handle RPCs
	clerk   func(method string, args []interface{}) interface{}
	awaited map[int64]chan []byte // its calls without an answer; guarded by the world's lock
}

func (m *machine) isClerk() bool { return m.number >= int64(m.servers) }

func (m *machine) nameOf(number int64) string {
	if number >= int64(m.servers) {
		return fmt.Sprintf("clerk C%d", int(number)-m.servers)
	}
	return fmt.Sprintf("server %d", number)
}

func (m *machine) create(message map[string]interface{}, ends Ends) {
	constructor := "StartKVServer"
	if m.isClerk() {
		constructor = "MakeClerk"
		println("clerks from", m.servers) // for the report of a panic; see _crash_dump.py
	}
	m.spawn(constructor, func() {
		lifecycle.step()
		if m.isClerk() {
			m.clerk = theService.MakeClerk(ends, message["peers"].([]interface{}))
		} else {
			m.pauses, _ = message["start_pauses_ns"].([]interface{})
			m.parts = theService.StartServer(ends, int(m.number), m.disk(message), int(message["max_state"].(int64)))
			if m.rf == nil {
				m.outOfShape("StartKVServer has returned without a Raft", "a StartKVServer that calls raft.Make")
				return
			}
			m.world.addServices(append([]interface{}{m.rf}, m.parts...)...)
		}
		lifecycle.step()
		close(m.made)
		m.answer(message["call"].(int64), raw{0xc0})
	})
}

func (m *machine) take(message map[string]interface{}) bool {
	switch message["type"] {
	case "Invoke":
		method, args := message["method"].(string), (&unpacker{message["args"].([]byte)}).value().([]interface{})
		m.ask("Clerk."+strings.ToUpper(method[:1])+method[1:], message["call"].(int64), func() raw {
			m.caller.step()
			defer m.caller.step()
			return view(m.clerk(method, args))
		})
	case "StallService":
		m.stalled.Store(message["is_stalled"].(bool))
	case "KillServer":
		m.kill()
	default:
		return false
	}
	return true
}

// -- RPCs

// usualPrefix is left out of the names of methods on the wire.
func usualPrefix(isFromClerk bool) string {
	if isFromClerk {
		return "KVServer."
	}
	return "Raft."
}

func (m *machine) sentName(method string) string {
	return strings.TrimPrefix(method, usualPrefix(m.isClerk()))
}

// receiver finds the part that a call names by its type, as the lab's network does.
func (m *machine) receiver(source int64, sent string) (receiver interface{}, declared string, method string) {
	if !strings.Contains(sent, ".") {
		sent = usualPrefix(source >= int64(m.servers)) + sent
	}
	kind, method, _ := strings.Cut(sent, ".")
	for _, part := range append([]interface{}{m.rf}, m.parts...) {
		if value := reflect.Indirect(reflect.ValueOf(part)); value.IsValid() && value.Type().Name() == kind {
			return part, "*" + kind, method
		}
	}
	return struct{}{}, "*" + kind, method
}

// handlersOf returns raftkit's Raft in the place of the lab's, if the service runs on that.
func handlersOf(part interface{}) interface{} {
	if shell, isOnReference := part.(interface{ RaftkitHandlers() interface{} }); isOnReference {
		return shell.RaftkitHandlers()
	}
	return part
}

func (m *machine) awaits(call int64, answer chan []byte) (done func()) {
	m.world.locked(func() { m.awaited[call] = answer })
	return func() { m.world.locked(func() { delete(m.awaited, call) }) }
}

// -- Crashes

// kill calls Kill of each part. The edition of 2026 has none: there the tester ends a process.
func (m *machine) kill() {
	m.cut.Store(true)
	recorder.Cut(unsafe.Pointer(m.server))
	var awaited map[int64]chan []byte
	m.world.locked(func() {
		delete(m.world.servers, int(m.number))
		awaited = maps.Clone(m.awaited)
	})
	if !m.isMade() || len(m.parts) == 0 || !theService.HasKill {
		m.isStopped.Store(1)
		return
	}
	for call, answer := range awaited {
		m.world.close(call, answer)
	}
	m.spawn(killCall, func() {
		lifecycle.step()
		defer lifecycle.step()
		for _, part := range m.parts {
			if part, ok := part.(interface{ Kill() }); ok {
				part.Kill()
			}
		}
	})
	time.AfterFunc(afterKill, func() {
		if theService.CallsEndAtKill && !m.hasLostDisk {
			m.checkCallsHaveEnded()
		}
		m.isStopped.Store(1)
	})
}

func (m *machine) checkCallsHaveEnded() {
	open := m.world.goroutines(func(s *server, _ uint64, q question) bool { return s == m.server && q.askedAt >= 0 })
	if len(open) == 0 {
		return
	}
	summary := fmt.Sprintf("%s has not returned %.0f s after %s was killed", open[0].name, afterKill.Seconds(), m.nameOf(m.number))
	m.world.emit("ServerRaised", append(m.from(),
		field{"verdict", "failed"}, field{"kind", "CallOutlivesKill"}, field{"summary", summary},
		field{"place", clip(place(open[0].stack))}, field{"details", clip(open[0].stack)},
		field{"expected", "every call of Submit returns after Kill(), as the lab's TestShutdown4A demands"},
		field{"advice", "let Raft close applyCh after Kill(), and end all waiting calls when the reader of applyCh ends"})...)
}
