package raftkit

import "syscall"

// dieWithDelve is for a Delve that is killed. Linux would let its program run on, perhaps in an endless loop.
func dieWithDelve() {
	syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_PDEATHSIG, uintptr(syscall.SIGKILL), 0)
}
