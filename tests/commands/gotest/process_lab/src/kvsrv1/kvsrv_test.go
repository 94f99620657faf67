package kvsrv

import (
	"fmt"
	"testing"
	"time"

	"6.5840/tester1"
	"6.5840/tester1/sockrpc"
)

func TestReliablePut(t *testing.T) {
	fmt.Println("Test: one client (4B basic) (reliable network)...")
	sockrpc.NewRPCSrv("tester")
	first := tester.StartDaemon("kvsrv1d", "server")
	time.Sleep(time.Second)
	first.Kill()
	server := tester.StartDaemon("kvsrv1d", "server")
	server.RPC("Put", []byte("x"))
	if before, _ := server.RPC("Put", []byte("y")); string(before) != "x" {
		fatal(t, fmt.Sprintf("wrong value %q", before))
	}
	fmt.Println("  ... Passed --  time  1.0s #peers 1 #RPCs     2 #Ops    2")
}
