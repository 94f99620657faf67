// In place of syscall/time_fake.go, or of syscall/time_nofake.go: what a program writes to descriptors 1 and 2 is
// handed to the world's driver.

package syscall

import "runtime"

const faketime = true

// RaftkitPrint takes what is written to descriptor 1 or 2.
var RaftkitPrint func(p []byte)

func faketimeWrite(fd int, p []byte) int {
	if RaftkitPrint != nil {
		RaftkitPrint(p)
	}
	return len(p)
}

// RaftkitWrite is Write without the detour through RaftkitPrint.
func RaftkitWrite(fd int, p []byte) (int, error) { return write(fd, p) }

// RaftkitRawRead and RaftkitRawWrite do not tell the scheduler that they wait. Unlike RawSyscall, they call libc on
// macOS, where the numbers of system calls are not a stable interface.
func RaftkitRawRead(fd int, p []byte) (int, error)  { return raftkitResult(runtime.RaftkitRead(fd, p)) }
func RaftkitRawWrite(fd int, p []byte) (int, error) { return raftkitResult(runtime.RaftkitWrite(fd, p)) }

func raftkitResult(n int32) (int, error) {
	if n < 0 {
		return 0, errnoErr(Errno(-n))
	}
	return int(n), nil
}
