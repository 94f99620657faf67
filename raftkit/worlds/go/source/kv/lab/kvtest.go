// What a key/value service of 2025 or later uses of the course's package kvtest.

package RAFTKIT_PACKAGE

import (
	"time"

	tester "RAFTKIT_PERSISTER"
	rpc "RAFTKIT_RPC"
)

const ElectionTimeout = time.Second

type IKVClerk interface {
	Get(key string) (string, rpc.Tversion, rpc.Err)
	Put(key string, value string, version rpc.Tversion) rpc.Err
}

func RandValue(length int) string { return tester.Randstring(length) }
