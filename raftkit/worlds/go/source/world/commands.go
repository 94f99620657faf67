package main

import (
	"bytes"
	"encoding/binary"
	"runtime"
	"sync/atomic"

	labrpc "RAFTKIT_LABRPC"
)

// commandOf turns what the service offers into what Start is given.
func commandOf(data []byte) interface{} {
	switch value := (&unpacker{data}).value().(type) {
	case int64:
		return int(value)
	case string:
		return value
	default:
		return command(data)
	}
}

var commands atomic.Uint64

func init() {
	inBytes = []byte(labrpc.RaftkitCommand)
	labrpc.RaftkitBytes = func(command interface{}) []byte {
		defer runtime.RaftkitHide()()
		data := binary.BigEndian.AppendUint64(bytes.Clone(inBytes), uint64(now())+commands.Add(1))
		return append(data, view(command)...)
	}
}
