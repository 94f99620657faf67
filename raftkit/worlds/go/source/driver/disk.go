package driver

// The lab keeps its own Persister. The driver reads and fills the two fields that hold the state and the snapshot, and
// the build lets each method that writes them call BeginSave.
//
// These bytes can also change without such a method: the package raft can assign the fields, and until 2020 the Persister
// shares its bytes with the caller. The course's tester would keep that over a crash. So before anything leaves a server,
// the driver compares the fields with its copy of the last save. A crash loses only changes that nobody has seen, just
// as a slightly earlier crash would.

import (
	"bytes"
	"runtime"
	"slices"
	"sync"
)

// A Disk fills the fields of a new Persister with what a server had saved, and watches them from then on.
type Disk = func(state *[]byte, snapshot *[]byte)

type watchedPersister struct {
	server                  *server
	state, snapshot         *[]byte
	lastState, lastSnapshot []byte
	saves                   []*openSave
}

// An openSave is the outermost saving method in a goroutine. What the methods that it calls write is one save.
type openSave struct {
	goid         uint64
	withSnapshot bool
}

var persisters struct {
	mu      sync.Mutex // also of each one's fields; taken before the world's lock
	watched []*watchedPersister
}

func withPersisters(f func()) {
	defer runtime.RaftkitHide()()
	persisters.mu.Lock()
	defer persisters.mu.Unlock()
	f()
}

// disk returns what a server had saved, from its CreateServer.
func (s *server) disk(m map[string]interface{}) Disk {
	return func(state *[]byte, snapshot *[]byte) {
		withPersisters(func() {
			// What was never saved stays as MakePersister has left it, which is usually nil.
			if saved := m["state"].([]byte); len(saved) > 0 {
				*state = bytes.Clone(saved)
			}
			if saved := m["snapshot"].([]byte); len(saved) > 0 {
				*snapshot = bytes.Clone(saved)
			}
			p := &watchedPersister{server: s, state: state, snapshot: snapshot}
			p.lastState, p.lastSnapshot = bytes.Clone(*state), bytes.Clone(*snapshot)
			isDown := func(old *watchedPersister) bool { return old.server.cut.Load() }
			persisters.watched = append(slices.DeleteFunc(persisters.watched, isDown), p)
		})
	}
}

// BeginSave is called by a method that writes to a Persister, which is known by the address of its state.
func BeginSave(state *[]byte, withSnapshot bool) (end func()) {
	var found *watchedPersister
	var outer *openSave
	goid := runtime.RaftkitGoid()
	withPersisters(func() {
		for _, p := range persisters.watched {
			if p.state == state {
				found, outer = p, p.saveOf(goid)
			}
		}
		if outer != nil && withSnapshot {
			outer.withSnapshot = true
		}
	})
	if found == nil || outer != nil { // a Persister that the lab has made itself belongs to no server
		return func() {}
	}

	defer runtime.RaftkitHide()()
	beforeSaving()
	save := &openSave{goid, withSnapshot}
	withPersisters(func() { found.saves = append(found.saves, save) })
	return func() { found.endSave(save) }
}

func (p *watchedPersister) saveOf(goid uint64) *openSave {
	for _, save := range p.saves {
		if save.goid == goid {
			return save
		}
	}
	return nil
}

func (p *watchedPersister) endSave(save *openSave) {
	defer runtime.RaftkitHide()()
	if s := p.server; s.savesLeft.Load() >= 0 && s.savesLeft.Add(-1) < 0 {
		s.loseDisk() // the save stays open, so its bytes are never reported
	}
	site := siteOfSave()
	withPersisters(func() {
		p.saves = slices.DeleteFunc(p.saves, func(open *openSave) bool { return open == save })
		p.report(save.withSnapshot, site)
	})
}

// reportUnseenWrites is called before an output that others can act on. A log line is none.
func (s *server) reportUnseenWrites() {
	withPersisters(func() {
		for _, p := range persisters.watched {
			if p.server != s || len(p.saves) > 0 { // in the middle of a save, the two fields may not fit together
				continue
			}
			if !bytes.Equal(*p.state, p.lastState) || !bytes.Equal(*p.snapshot, p.lastSnapshot) {
				p.report(false, "")
			}
		}
	})
}

func (p *watchedPersister) report(withSnapshot bool, site string) {
	p.lastState = append(p.lastState[:0], *p.state...)
	var snapshot interface{}
	if withSnapshot || !bytes.Equal(*p.snapshot, p.lastSnapshot) {
		p.lastSnapshot = append(p.lastSnapshot[:0], *p.snapshot...)
		snapshot = p.lastSnapshot
	}
	s := p.server
	s.emit("Persisted", append(s.from(), field{"state", p.lastState}, field{"snapshot", snapshot}, field{"site", site})...)
}

// siteOfSave returns the lines of the lab that have led to a save. They are known only in virtual time.
var siteOfSave = func() string { return "" }

// loseDisk lets a save fail. A lab's persister cannot say so: the server goes down, as if the save had panicked.
func (s *server) loseDisk() {
	s.hasLostDisk = true
	s.emit("SaveFailed", s.from()...)
	s.emit("ServerRaised", append(s.from(),
		field{"verdict", "crashed"}, field{"kind", "DiskError"}, field{"summary", "a save has failed"},
		field{"place", ""}, field{"details", ""}, field{"by_disk", true})...)
	s.cut.Store(true)
	runtime.RaftkitEnd()
}
