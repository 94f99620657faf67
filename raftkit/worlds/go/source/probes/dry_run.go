package raftkit

import "reflect"

const (
	fnvPrime     = 1099511628211
	stepsPerHash = 8
	// A loop that never waits has no last turn, and the dry run is ended after seconds of it.
	mostVisitsAtOnce = 100_000
)

// A search asks the dry run for a statement: the first one from a moment on, or the last one up to it.
type search struct {
	sites             []byte // 1 for each site that counts
	server, ns, visit int64
	looksBack         bool
	visits            int64 // at the moment of the statement that was found last
}

func noteCandidates(here stop, isMatch bool) {
	if isMatch && progress.firstMatch.step == 0 {
		progress.firstMatch = here
	}
	for i := range plan.searches {
		s, found := &plan.searches[i], &progress.found[i]
		if s.sites[here.site] == 1 && isOn(s.server, here) && s.prefers(here, *found) {
			*found = here
		}
	}
}

func (s *search) prefers(here stop, found stop) bool {
	if !s.looksBack {
		return found.step == 0 && here.ns >= s.ns
	}
	if here.ns != found.ns {
		s.visits = 0
	}
	s.visits++
	isTooLate := here.ns > s.ns || here.ns == s.ns && s.visit > 0 && s.visits > s.visit
	return !isTooLate && s.visits <= mostVisitsAtOnce
}

// hashNumbers adds the numbers in a request to the hash. With each term higher by 100, the same statements would run.
func hashNumbers(args interface{}) {
	v := reflect.Indirect(reflect.ValueOf(args))
	for i := 0; v.Kind() == reflect.Struct && i < v.NumField(); i++ {
		if v.Field(i).CanInt() {
			progress.hash = (progress.hash ^ v.Field(i).Int()) * fnvPrime
		}
	}
}

// leavesDryRun counts a step. It reports, once, that the hash is no longer that of the dry run.
func leavesDryRun(here stop) bool {
	progress.steps, progress.hash = here.step, ((progress.hash^here.site)*fnvPrime^here.ns)*fnvPrime
	index, hash := here.step/stepsPerHash, byte(progress.hash>>56)
	if here.step%stepsPerHash != 0 || index >= int64(len(progress.hashes)) {
		return false
	}
	if plan.isDryRun {
		progress.hashes[index] = hash
	} else if progress.leftAtNs < 0 && here.step < dryRun.steps && dryRun.hashes[index] != hash {
		progress.leftAtNs = here.ns
		return true
	}
	return false
}
