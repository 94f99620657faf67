// Added to ../taps in the build for a debugger.

package taps

import (
	_ "unsafe"

	raftkit "RAFTKIT_PROBES"
)

func init() {
	raftkit.Owner = func() (int64, *bool) {
		if s := here().server; s != nil {
			return raftkit.NumberOf(s.number, s.me), &s.isStopped
		}
		return -1, nil
	}
}
