package raftkit

import (
	"runtime"
	"strconv"
)

// A server is one incarnation.
type server struct {
	number  int64
	isDown  *bool
	Structs []interface{} // its Raft, and its service if it has one; nil for the types of other servers
}

// Owner says for which server this goroutine works. isDown identifies the incarnation; it is nil if there is none.
var Owner = func() (number int64, isDown *bool) { return anyServer, nil }

var (
	Servers      []*server // the newest incarnation of each, by its number; nil if it has not run in this process
	incarnations []*server
	owners       []*server // by the number of a goroutine: for whom it has last run the lab's code
)

// NumberOf returns the number that the report uses for the server of a call of Make. Several groups share each me.
func NumberOf(call int, me int) int64 {
	if call < len(plan.numbers) {
		return plan.numbers[call].(int64)
	}
	return int64(me)
}

func currentServer() *server {
	goroutine := int(runtime.RaftkitGoid())
	owners = grown(owners, goroutine)
	if number, isDown := Owner(); isDown == nil {
		owners[goroutine] = nil
	} else if s := owners[goroutine]; s == nil || s.isDown != isDown {
		owners[goroutine] = incarnationOf(number, isDown)
	}
	return owners[goroutine]
}

func incarnationOf(number int64, isDown *bool) *server {
	for i := len(incarnations) - 1; i >= 0; i-- {
		if incarnations[i].isDown == isDown {
			return incarnations[i]
		}
	}
	s := &server{number: number, isDown: isDown}
	incarnations, Servers = append(incarnations, s), grown(Servers, int(number))
	Servers[number] = s
	return s
}

// keep takes the first struct of each type. A tester's goroutine may go on to call the methods of other servers.
func (s *server) keep(kind int, receiver interface{}) {
	if s.Structs = grown(s.Structs, kind); s.Structs[kind] == nil && !isKept(kind, receiver) {
		s.Structs[kind] = receiver
	}
}

func isKept(kind int, receiver interface{}) bool {
	for _, s := range incarnations {
		if kind < len(s.Structs) && s.Structs[kind] == receiver {
			return true
		}
	}
	return false
}

func (s *server) numberOrAny() int64 {
	if s == nil {
		return anyServer
	}
	return s.number
}

func onServer(number int64) string {
	switch {
	case number == anyServer:
		return ""
	case plan.firstClerk > 0 && number >= plan.firstClerk:
		return " on C" + strconv.FormatInt(number-plan.firstClerk, 10)
	default:
		return " on S" + strconv.FormatInt(number, 10)
	}
}

// grown returns a list that has this index.
func grown[T any](list []T, index int) []T {
	if index < len(list) {
		return list
	}
	return append(list, make([]T, index+1-len(list))...)
}
