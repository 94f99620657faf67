// Beside the Persister, whether that is the lab's or raftkit's: its way to the driver. See ../driver/disk.go.

package RAFTKIT_PACKAGE

// RaftkitBeginSave is the driver's BeginSave, once the driver has set it. The lab's package may save before that.
var RaftkitBeginSave = func(state *[]byte, withSnapshot bool) (end func()) { return func() {} }

// RaftkitPersister returns a server's Persister.
func RaftkitPersister(disk func(state *[]byte, snapshot *[]byte)) *Persister {
	ps := MakePersister()
	disk(&ps.raftstate, &ps.snapshot)
	return ps
}
