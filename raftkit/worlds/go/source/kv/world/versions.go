// The editions from 2025 on: Get, and Put with a version.

package main

import (
	driver "RAFTKIT_DRIVER"
	labrpc "RAFTKIT_LABRPC"
	tester "RAFTKIT_PERSISTER"
	rpc "RAFTKIT_RPC"
	kvraft "RAFTKIT_SERVICE"
)

const callsEndAtKill = true

func startServer(ends driver.Ends, me int, saved driver.Disk, maxState int) (parts []interface{}) {
	tester.MaxRaftState = maxState
	for _, part := range kvraft.StartKVServer(ends.([]*labrpc.ClientEnd), tester.GRP0, me, tester.RaftkitPersister(saved), maxState) {
		parts = append(parts, part)
	}
	return parts
}

// makeClerk keeps the order of the servers, as the lab does: a server may tell a clerk which one leads.
func makeClerk(given driver.Ends, _ []interface{}) func(string, []interface{}) interface{} {
	ends := given.([]*labrpc.ClientEnd)
	var names []string
	for server := range ends {
		names = append(names, tester.ServerName(tester.GRP0, server))
	}
	clerk := kvraft.MakeClerk(tester.RaftkitClnt(names, ends), names)
	return func(method string, args []interface{}) interface{} {
		if method == "put" {
			return clerk.Put(args[0].(string), args[1].(string), rpc.Tversion(args[2].(int64)))
		}
		value, version, err := clerk.Get(args[0].(string))
		return []interface{}{value, version, err}
	}
}
