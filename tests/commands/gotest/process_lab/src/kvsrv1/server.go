// Package kvsrv is a student's part of a key/value lab of 2025 and 2026. The variable KV_BUG turns on a bug.
package kvsrv

import (
	"os"
	"sync"
	"time"

	"6.5840/tester1/sockrpc"
)

type KVServer struct {
	mu    sync.Mutex
	value []byte
}

func StartKVServer(*sockrpc.RPCClnt) any {
	go func() {
		for {
			time.Sleep(time.Second)
		}
	}()
	return &KVServer{}
}

// Handle stores a value, and returns the one before it.
func (kv *KVServer) Handle(method string, value []byte) (before []byte) {
	kv.mu.Lock()
	if os.Getenv("KV_BUG") != "lock" {
		defer kv.mu.Unlock()
	}
	if before = kv.value; os.Getenv("KV_BUG") != "lost" {
		kv.value = value
	}
	return before
}
