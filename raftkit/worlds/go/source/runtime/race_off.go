// Beside the runtime's own files, in a program without the race detector. race_on.go explains these.

//go:build !race

package runtime

var RaftkitOnRace func(server int64)

func RaftkitHide() (show func()) { return func() {} }

func RaftkitIsHidden() bool { return false }

func raftkitSetHidden(bool) {}

func raftkitMarkProcess(*g) {}
