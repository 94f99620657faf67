// Added to ../timing in the build for a debugger. With these names, Delve's `step` passes over the calls in loops.

package raftkit_timing

import _ "unsafe"

//go:linkname Jump runtime.raftkitGoto

//go:linkname Turn runtime.raftkitTurn
func Turn(l *Loop, place string) { l.Turn(place) }
