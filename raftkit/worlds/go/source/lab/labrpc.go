// Package labrpc stands in the place of the lab's: the same interface, and the harness's network behind it.
package RAFTKIT_PACKAGE

import "time"

// A ClientEnd is one server's way to another.
type ClientEnd struct {
	call func(timeout time.Duration, method string, args interface{}, reply interface{}) bool

	RaftkitName string // only with names of ends
}

func (e *ClientEnd) String() string { return e.RaftkitName } // only with names of ends

// RaftkitEnd returns an end whose calls are made by call.
func RaftkitEnd(call func(timeout time.Duration, method string, args interface{}, reply interface{}) bool) *ClientEnd {
	return &ClientEnd{call: call}
}

// Call asks a method of the other server, and waits for its reply; false when it was lost, or nobody is there.
func (e *ClientEnd) Call(method string, args interface{}, reply interface{}) bool {
	return e.call(0, method, args, reply)
}

// CallWithin is a call over a connection of its own, like TCP's, which is closed after a timeout: the other server handles
// the request until then and only once. So libraries expect it that have a transport of their own.
func (e *ClientEnd) CallWithin(timeout time.Duration, method string, args interface{}, reply interface{}) bool {
	return e.call(timeout, method, args, reply)
}

// RaftkitBytes turns a command into bytes, for Rafts that take nothing else. Where these bytes come up, the harness sees
// the command. No two commands have the same bytes.
var RaftkitBytes func(command interface{}) []byte

// RaftkitCommand begins such bytes.
const RaftkitCommand = "\x00raftkit"
