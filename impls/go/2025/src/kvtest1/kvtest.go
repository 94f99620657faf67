// Package kvtest is the lab's harness for key/value services, as far as a clerk sees it.
//
// A harness puts a package of its own in this one's place.
package kvtest

import "6.5840/kvsrv1/rpc"

type IKVClerk interface {
	Get(key string) (string, rpc.Tversion, rpc.Err)
	Put(key string, value string, version rpc.Tversion) rpc.Err
}
