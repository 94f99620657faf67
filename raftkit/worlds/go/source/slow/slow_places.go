//go:build faketime

// Decides which places are slow, and how long each pause is. raftkit/simulator/injected_pauses/_holding.py does the same for
// Python, and gives the reasons for the rules and their numbers.

package RAFTKIT_PACKAGE

import "runtime"

// The situations in which a goroutine can come to a site. Each makes a place of its own.
const (
	inGap = iota // it has just released a lock, or is about to start
	unlocked
	locked
	situations
)

const slowMillisecond = 1_000_000

var slowRules = [situations]struct {
	percentSlow int64
	longestMs   [4]int64
	mostRest    int64
}{
	inGap:    {70, [4]int64{50, 400, 900, 900}, 1},
	unlocked: {12, [4]int64{10, 30, 200, 600}, 4},
	locked:   {25, [4]int64{2, 10, 20, 40}, 20},
}

const fewSlowPlaces = 12

// Machines beyond this share their rests.
const slowMachines = 8

type slowPlace struct {
	number     int
	chance     uint64
	longest    int64 // 0 if it is not slow
	restsUntil [slowMachines]int64
}

// draw is SplitMix64.
func (p *slowPlace) draw(below int64) int64 {
	p.chance += 0x9e3779b97f4a7c15
	mixed := (p.chance ^ p.chance>>30) * 0xbf58476d1ce4e5b9
	mixed = (mixed ^ mixed>>27) * 0x94d049bb133111eb
	return int64((mixed ^ mixed>>31) % uint64(below))
}

// A lastPause is a LastPause of raftkit/model/injected_pauses.py.
type lastPause struct{ at, place, percent, othersUntil int64 }

func (last *lastPause) hasBegun(moment int64) bool { return moment > last.at-slowMillisecond/1000 }

var slow struct {
	seed        uint64
	places      int
	slowPlaces  int64
	last        *lastPause
	aimed       func(*slowSite) int64 // a pause that comes whether or not the place is slow, or 0
	isOnlyAimed bool
	// Only one goroutine runs at a time, and the clock moves only if all wait.
	unlockedBy uint64
	unlockedAt int64
}

// atPlace is runtime.RaftkitOnPlace.
func atPlace(operation string) int64 {
	defer runtime.RaftkitHide()()
	machine, moment, mayBeHeld := slowCaller()
	if !mayBeHeld {
		if slow.aimed != nil {
			// A goroutine that was held over a Kill releases its lock unseen, and would count as its owner for ever.
			*runtime.RaftkitLocks() = 0
		}
		return 0
	}
	site := siteOf(operation)
	if site == nil {
		return 0
	}
	situation := situationAt(site.operation, moment)
	if site.places[situation] == nil {
		site.places[situation] = newSlowPlace(situation)
	}
	place := site.places[situation]
	var pause int64
	if slow.aimed != nil && situation != locked {
		pause = slow.aimed(site)
	}
	if pause == 0 {
		restsUntil := &place.restsUntil[machine%slowMachines]
		if slow.isOnlyAimed || place.longest == 0 || moment < *restsUntil || place.draw(2) == 0 {
			return 0
		}
		pause = 1 + place.draw(place.longest)
		*restsUntil = moment + pause + place.draw(pause*(slowRules[situation].mostRest+max(slow.slowPlaces-fewSlowPlaces, 0)))
	}
	return hold(place, site, pause, moment, situation == inGap)
}

// hold reports a pause that was drawn, and returns it. A run with a last pause may shorten it, or leave it out.
func hold(place *slowPlace, site *slowSite, pause int64, moment int64, isInGap bool) int64 {
	if last := slow.last; last != nil {
		isItsPlace := int64(place.number) == last.place
		if moment > last.othersUntil || isItsPlace && moment > last.at {
			return 0
		}
		if isItsPlace && last.hasBegun(moment) {
			pause = pause * last.percent / 100
			if slow.aimed != nil {
				pause = max(pause, 1) // or its goroutine would be held at its next place, in the same moment
			}
		}
	}
	onHeld(place.number, site.operation, pause, isInGap, site.lines)
	return pause
}

// situationAt also counts the goroutine's locks.
func situationAt(operation string, moment int64) int {
	locks, goroutine := runtime.RaftkitLocks(), runtime.RaftkitGoid()
	followsUnlock := slow.unlockedBy == goroutine && slow.unlockedAt == moment
	held := *locks
	switch operation {
	case "start":
		return inGap
	case "wake":
		return unlocked
	case "lock":
		*locks = min(held, 100) + 1 // another goroutine may release them
	case "unlock":
		held = max(held-1, 0)
		*locks, slow.unlockedBy, slow.unlockedAt, followsUnlock = held, goroutine, moment, false
	}
	if held > 0 {
		return locked
	} else if followsUnlock {
		return inGap
	}
	return unlocked
}

func newSlowPlace(situation int) *slowPlace {
	slow.places++
	place, rule := &slowPlace{number: slow.places, chance: slow.seed + uint64(slow.places)}, &slowRules[situation]
	if place.draw(100) < rule.percentSlow {
		place.longest = rule.longestMs[place.draw(int64(len(rule.longestMs)))] * slowMillisecond
		slow.slowPlaces++
	}
	return place
}
