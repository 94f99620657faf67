package driver

// Which calls the lab's labrpc delivers, and which make it end the test.
//
// labrpc refuses a call when it arrives. Here the caller does that, because only it knows the type of its arguments, and
// because its line is the one to show. All servers run the same code, so it knows the handlers of the others.

import (
	"fmt"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
)

// A dispatch has what is known of the handlers in this process. It is guarded by the world's lock.
type dispatch struct {
	services []service
	accepted []callForm // finding a method takes longer than the rest of a call
}

// A service is a Raft or a key/value server. Calls know it by the name of its type.
type service struct {
	name     string
	handlers reflect.Type
}

type callForm struct {
	method string // as in "Raft.RequestVote"
	args   reflect.Type
}

// A refusal says why labrpc would end the test.
type refusal struct{ found, wanted string }

// addServices notes the parts of a server that has been made.
func (w *world) addServices(parts ...interface{}) {
	w.locked(func() {
		for _, part := range parts {
			if value := reflect.Indirect(reflect.ValueOf(part)); value.IsValid() {
				found := service{value.Type().Name(), reflect.TypeOf(handlersOf(part))}
				if !slices.Contains(w.dispatch.services, found) {
					w.dispatch.services = append(w.dispatch.services, found)
				}
			}
		}
	})
}

// checkCall ends the test if the lab's labrpc would.
func (s *server) checkCall(method string, args interface{}) {
	if !s.tester.isOfCourse {
		return
	}
	var refused *refusal
	s.world.locked(func() { refused = s.world.dispatch.refuse(callForm{method, reflect.TypeOf(args)}, s.tester) })
	if refused == nil {
		return
	}
	stack := ownFrames(string(debug.Stack()))
	summary := fmt.Sprintf("labrpc refuses the call of %q: %s", method, refused.found)
	s.raised("failed", "ContractBroken", summary, place(stack), stack, refused.wanted, "write "+refused.wanted,
		field{"variant", clip(method)}, field{"observed", "the course's labrpc ends the test when this call arrives"})
	runtime.RaftkitEnd()
}

// refuse returns nil for a call that labrpc delivers, and for each call in a process that has no server yet.
func (d *dispatch) refuse(call callForm, by tester) *refusal {
	if len(d.services) == 0 || slices.Contains(d.accepted, call) {
		return nil
	}
	dot := strings.LastIndex(call.method, ".")
	serviceName, name := call.method[:max(dot, 0)], call.method[dot+1:]
	known := slices.IndexFunc(d.services, func(each service) bool { return each.name == serviceName })
	if known < 0 {
		wanted := "the name of the handler's type before the dot"
		for _, other := range d.services {
			if _, exists := other.handlers.MethodByName(name); exists {
				wanted = fmt.Sprintf("%q, with the name of the handler's type before the dot", other.name+"."+name)
			}
		}
		return &refusal{fmt.Sprintf("there is no service %q", serviceName), wanted}
	}
	// The receiver reports a handler that is missing, or has other parameters.
	if handler, exists := d.services[known].handlers.MethodByName(name); exists && handler.Type.NumIn() == 3 {
		if handler.Type.NumOut() != 0 {
			return &refusal{"its handler returns a value", "a handler without a result"}
		}
		if wanted := handler.Type.In(1); by.keepsArgumentType && call.args != nil && !call.args.AssignableTo(wanted) {
			found := fmt.Sprintf("it passes a %v, but the handler takes a %v", call.args, wanted)
			return &refusal{found, "the same type for the arguments in the call and in the handler"}
		}
	}
	d.accepted = append(d.accepted, call)
	return nil
}

// argumentType returns the type into which a request is decoded. gob cannot decode into an interface, but labrpc gives
// a handler that takes one the caller's type.
func (s *server) argumentType(name string, declared reflect.Type) reflect.Type {
	found := declared
	if declared.Kind() == reflect.Interface && s.tester.keepsArgumentType {
		s.world.locked(func() {
			for _, call := range s.world.dispatch.accepted {
				if strings.HasSuffix(call.method, "."+name) {
					found = call.args
				}
			}
		})
	}
	return found
}
