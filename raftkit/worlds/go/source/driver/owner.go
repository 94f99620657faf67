package driver

import (
	"runtime"
	"unsafe"
)

// Owner tells a debugger for which server this goroutine works, and where to read whether that has crashed.
func Owner() (number int64, isDown *bool) {
	if s := (*server)(runtime.RaftkitLabel()); s != nil {
		return s.number, (*bool)(unsafe.Pointer(&s.cut)) // its first byte: Delve runs only on little-endian machines
	}
	return -1, nil
}
