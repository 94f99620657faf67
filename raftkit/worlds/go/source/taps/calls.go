package taps

import (
	"reflect"
	"runtime"
	"slices"
	"strings"

	recorder "RAFTKIT_RECORDER"
)

// A call is an RPC. Its context goes with its request to the handler: by each go statement, and by Pass and Carry.
type call struct {
	number  int
	method  string
	end     uintptr
	peer    int     // the position of its end among the caller's peers, or -1
	channel uintptr // in its request, while that is on the way to the network's goroutine
}

var (
	calls   int
	passing []context
	targets map[uintptr][2]interface{} // by the address of an end: its network, and the name of its server
)

// Call taps ClientEnd.Call.
func Call(_ string, given ...interface{}) ending {
	method, ok := given[1].(string)
	if !ok || len(given) < 4 {
		return nothing
	}
	calls++
	c, end := here(), address(given[0])
	c.call = &call{number: calls, method: method, end: end, peer: -1}
	if s := last(func(s *server) bool { return slices.Contains(s.peers, end) }); s != nil {
		c.server, c.call.peer = s, slices.Index(s.peers, end)
	}
	recorder.Emits()
	write("Sent", calls, c.server.numberOrNone(), c.operation, end, method, given[2])
	if calls == lastWatchedCall {
		recorder.End()
	}
	return within(c, func(results ...interface{}) {
		if len(results) == 1 {
			write("Returned", c.call.number, results[0])
			recorder.Received(1)
		}
	})
}

// replyChannel identifies a request of labrpc.
func replyChannel(request interface{}) uintptr {
	v := reflect.Indirect(reflect.ValueOf(request))
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		if v.Field(i).Kind() == reflect.Chan {
			return v.Field(i).Pointer()
		}
	}
	return 0
}

// Pass is called before an end sends a request to the network's goroutine.
func Pass(request interface{}) {
	if c := here(); c.call != nil {
		c.call.channel = replyChannel(request)
		passing = append(passing, c)
	}
}

// Carry taps the function that the network starts for a request.
func Carry(_ string, given ...interface{}) ending {
	channel := replyChannel(given[len(given)-1])
	enter(context{})
	if i := slices.IndexFunc(passing, func(c context) bool { return c.call.channel == channel }); i >= 0 {
		enter(context{call: passing[i].call, operation: passing[i].operation})
		passing = slices.Delete(passing, i, i+1)
	}
	return nothing
}

func lastName(method string) string { return method[strings.LastIndex(method, ".")+1:] }

// Handler wraps the call of a handler. The tester of 2026 has RPCs of its own, which forward the lab's.
func Handler(method string, handle func([]reflect.Value) []reflect.Value) func([]reflect.Value) []reflect.Value {
	c := here()
	if c.call == nil || lastName(c.call.method) != lastName(method) {
		return handle
	}
	return func(given []reflect.Value) []reflect.Value {
		receiver := address(given[0])
		s := last(func(s *server) bool {
			if len(given) == 2 { // the handler has its receiver already; each group has a server with this me
				return s.me == c.call.peer && targets[s.peers[s.me]] == targets[c.call.end]
			}
			return s.raft == receiver || slices.Contains(s.services, receiver)
		})
		write("Delivered", c.call.number, s.numberOrNone())
		replied := func(...interface{}) { recorder.Emits(); write("Replied", c.call.number, s.numberOrNone(), given[len(given)-1]) }
		end := within(context{server: s, operation: c.operation, handler: handler{c.call.number, runtime.RaftkitGoid()}}, nothing)
		if s != nil && (len(given) == 2 || s.raft == receiver) {
			replied = s.inRaft(replied)
			recorder.Received(1)
		} else if recorder.WatchesService() {
			recorder.Keep(true)
			defer recorder.Keep(false)
			recorder.Received(1)
		}
		results := handle(given)
		replied()
		end()
		return results
	}
}

// Service taps MakeService, which a tester calls for each object of the server that it has just made.
func Service(_ string, given ...interface{}) ending {
	if s := here().server; s != nil && len(given) == 1 {
		s.services = append(s.services, address(given[0]))
	}
	return nothing
}

// Network taps the methods by which a tester names ends and servers, and cuts links.
func Network(method string, given ...interface{}) ending {
	if method == "AddServer" || method == "Serve" {
		enter(context{})
	}
	return func(results ...interface{}) {
		var values []interface{}
		for _, each := range append(given, results...) {
			if pointer := address(each); pointer != 0 {
				each = pointer
			}
			values = append(values, each)
		}
		if method == "NewEnd" && len(given) == 2 && len(results) == 1 {
			noteTarget(address(results[0]), given[0], given[1])
		}
		write("Configured", method, values)
	}
}

func noteTarget(end uintptr, network, name interface{}) {
	runtime.RaftkitKeepChance(func() {
		if targets == nil {
			targets = map[uintptr][2]interface{}{}
		}
		targets[end] = [2]interface{}{network, name}
	})
}

// -- Clerks --

var (
	clerks     map[interface{}]int
	operations int
)

// Clerk taps a clerk's methods. If a server or another clerk calls one, its requests belong to that caller.
func Clerk(method string, given ...interface{}) ending {
	c := here()
	if c.server != nil && method != "Submit" || c.operation != 0 {
		return nothing
	}
	runtime.RaftkitKeepChance(func() {
		if clerks == nil {
			clerks = map[interface{}]int{}
		}
		if _, ok := clerks[given[0]]; !ok {
			clerks[given[0]] = len(clerks)
		}
	})
	operations++
	c.operation = operations
	write("Called", c.operation, clerks[given[0]], method, given[1:])
	return within(c, func(results ...interface{}) { write("Answered", c.operation, results) })
}
