// The editions until 2024: Get, Put and Append.

package main

import (
	driver "RAFTKIT_DRIVER"
	labrpc "RAFTKIT_LABRPC"
	disk "RAFTKIT_PERSISTER"
	kvraft "RAFTKIT_SERVICE"
)

const callsEndAtKill = false

func startServer(ends driver.Ends, me int, saved driver.Disk, maxState int) []interface{} {
	return []interface{}{kvraft.StartKVServer(ends.([]*labrpc.ClientEnd), me, disk.RaftkitPersister(saved), maxState)}
}

func makeClerk(ends driver.Ends, order []interface{}) func(string, []interface{}) interface{} {
	var shuffled []*labrpc.ClientEnd
	for _, server := range order {
		shuffled = append(shuffled, ends.([]*labrpc.ClientEnd)[server.(int64)])
	}
	clerk := kvraft.MakeClerk(shuffled)
	return func(method string, args []interface{}) interface{} {
		switch method {
		case "get":
			return clerk.Get(args[0].(string))
		case "put":
			clerk.Put(args[0].(string), args[1].(string))
		case "append":
			clerk.Append(args[0].(string), args[1].(string))
		}
		return nil
	}
}
