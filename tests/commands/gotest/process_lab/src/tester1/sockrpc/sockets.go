// Package sockrpc stands for the tester's RPCs over sockets. In virtual time, raftkit must leave this file out.
package sockrpc

func init() { panic("sockets are used in virtual time") }
