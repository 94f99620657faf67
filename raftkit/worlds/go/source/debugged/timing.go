// Added to ../timing in the build for a debugger.

package raftkit_timing

import _ "unsafe"

// Turn stands in for the method, which _instrumenting.py could not hide from Delve's `step`.
func Turn(l *Loop, place string) { l.Turn(place) }
