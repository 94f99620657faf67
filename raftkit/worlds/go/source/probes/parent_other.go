//go:build !linux

package raftkit

// dieWithDelve does nothing: only Linux can tie a process to its parent.
func dieWithDelve() {}
