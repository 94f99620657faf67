package sync

import "runtime"

// raftkitDropsItem tells Put to keep nothing for Go's own library. A Get comes after the Put of its item, and one
// processor passes one item on for ever: the race detector would take all users of fmt or gob for ordered.
func (p *Pool) raftkitDropsItem() bool {
	if !p.raftkitIsKnown {
		_, pool, _, _ := runtime.Caller(1)
		_, user, _, _ := runtime.Caller(2)
		library := pool[:len(pool)-len("sync/pool.go")]
		p.raftkitIsKnown, p.raftkitIsOfLibrary = true, len(user) > len(library) && user[:len(library)] == library
	}
	return p.raftkitIsOfLibrary
}
