// Hands a key/value service to the driver. The program of a plain Raft has none of the files in this folder.

package main

import (
	"unsafe"

	driver "RAFTKIT_DRIVER"
	messages "RAFTKIT_MESSAGES"
	raft "RAFTKIT_RAFT"
)

func init() {
	driver.InitService(driver.Service{
		StartServer:          startServer,
		MakeClerk:            makeClerk,
		MessageAt:            func(address unsafe.Pointer) interface{} { return *(*messages.ApplyMsg)(address) },
		HasKill:              hasKill,
		CallsEndAtKill:       callsEndAtKill,
		AsksBeforeInstalling: asksBeforeInstalling,
	})
	raft.RaftkitObserver = driver.Observer{}
}
