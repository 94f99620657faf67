// In place of syscall/time_fake.go, or of syscall/time_nofake.go: what a program writes to descriptors 1 and 2 is
// handed to the world's driver.

package syscall

import "runtime"

const faketime = true

// RaftkitPrint takes what is written to descriptor 1 or 2.
var RaftkitPrint func(p []byte)

func faketimeWrite(fd int, p []byte) int {
	raftkitNotePrint()
	if RaftkitPrint != nil {
		RaftkitPrint(p)
	}
	return len(p)
}

// RaftkitRecord takes a record of log/slog for the trace, as a line of JSON.
var RaftkitRecord func(line []byte)

// The record that a goroutine is handling. If another one comes in between, a line may reach the trace twice.
var raftkitHandling struct {
	goroutine             uint64
	hasRecord, hasPrinted bool
}

// RaftkitBeginRecord says that the caller's prints only repeat a record, until it calls the result.
func RaftkitBeginRecord() (end func()) {
	defer runtime.RaftkitHide()()
	if raftkitHandling.goroutine == runtime.RaftkitGoid() {
		return func() {}
	}
	raftkitHandling.goroutine, raftkitHandling.hasRecord, raftkitHandling.hasPrinted = runtime.RaftkitGoid(), false, false
	return func() {
		defer runtime.RaftkitHide()()
		raftkitHandling.goroutine = 0
	}
}

// RaftkitRecordState says what has been written since RaftkitBeginRecord.
func RaftkitRecordState() (hasRecord, hasPrinted bool) {
	defer runtime.RaftkitHide()()
	return raftkitHandling.hasRecord, raftkitHandling.hasPrinted
}

// RaftkitWriteRecord hands a record to the trace, if there is one.
func RaftkitWriteRecord(line []byte) {
	defer runtime.RaftkitHide()()
	raftkitHandling.hasRecord = true
	if RaftkitRecord != nil {
		RaftkitRecord(line)
	}
}

// RaftkitRepeatsRecord reports whether the trace should leave out what the caller prints.
func RaftkitRepeatsRecord() bool {
	defer runtime.RaftkitHide()()
	return raftkitHandling.goroutine == runtime.RaftkitGoid()
}

func raftkitNotePrint() {
	defer runtime.RaftkitHide()()
	raftkitHandling.hasPrinted = raftkitHandling.hasPrinted || RaftkitRepeatsRecord()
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
