// Added to ../world in the build for a debugger.

package main

import (
	driver "RAFTKIT_DRIVER"
	raftkit "RAFTKIT_PROBES"
)

func init() { raftkit.Owner = driver.Owner }
