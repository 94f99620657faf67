package raft

import (
	"fmt"
	"testing"
	"time"

	"6.5840/tester1"
	"6.5840/tester1/sockrpc"
)

type counter struct{ beats int }

func (c *counter) Handle(string, []byte) []byte { c.beats++; return nil }

func begin() (*counter, *tester.Daemon) {
	calls := &counter{}
	sockrpc.NewRPCSrv("tester").AddService(calls)
	return calls, tester.StartDaemon("raft1d", "server")
}

func TestKill3A(t *testing.T) {
	calls, server := begin()
	var reply int
	if !server.RPCMarshall("Echo", 7, &reply) || reply != 7 {
		t.Fatal("no answer")
	}
	time.Sleep(30 * time.Second)
	time.AfterFunc(time.Millisecond, server.Kill)
	if server.RPCMarshall("Echo", 8, &reply) {
		t.Fatal("a killed server answered")
	}
	before := calls.beats
	time.Sleep(10 * time.Second)
	if calls.beats != before {
		t.Fatal("a killed server still runs")
	}
	if !tester.StartDaemon("raft1d", "server").RPCMarshall("Echo", 9, &reply) {
		t.Fatal("no answer after the restart")
	}
	fmt.Printf("  ... Passed --  time 42.0s #peers 1 #RPCs %5d #Ops    2\n", calls.beats)
}

func TestPanic3A(t *testing.T) {
	_, server := begin()
	server.RPC("Panic", nil)
}
