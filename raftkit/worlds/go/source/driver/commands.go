package driver

import (
	"bytes"
	"encoding/binary"
	"runtime"
	"sync/atomic"
)

// commandOf turns what the service offers into what Start is given.
func commandOf(data []byte) interface{} {
	switch value := (&unpacker{data}).value().(type) {
	case int64:
		return int(value)
	case string:
		return value
	default:
		return theLab.NewCommand(string(data))
	}
}

var commands atomic.Uint64

// CommandBytes is labrpc.RaftkitBytes.
func CommandBytes(command interface{}) []byte {
	defer runtime.RaftkitHide()()
	data := binary.BigEndian.AppendUint64(bytes.Clone(inBytes), uint64(now())+commands.Add(1))
	return append(data, view(command)...)
}
