//go:build faketime

// The driver's part in slow places; ../slow has the rest.

package driver

import (
	"runtime"
	"strings"
)

func init() {
	siteOfSave = func() (lines string) {
		runtime.RaftkitKeepChance(func() {
			if site := siteOf(saving); site != nil {
				lines = clip(site.lines)
			}
		})
		return lines
	}
	pauseOfRequest = atRequest
}

// setSlow does what SetSlowPlaces says.
func (s *server) setSlow(m map[string]interface{}) {
	var seed int64
	if seed, s.isSlow = m["seed"].(int64); !s.isSlow {
		return
	}
	slow.seed, runtime.RaftkitOnPlace = uint64(seed), atPlace
	if holds, _ := m["holds_calls"].(bool); holds {
		holdCalls()
	}
	if last, ok := m["last"].([]interface{}); ok {
		slow.last = &lastPause{last[0].(int64), last[1].(int64), last[2].(int64), last[3].(int64)}
	}
}

func slowCaller() (machine int64, moment int64, mayBeHeld bool) {
	if s := speaker(); s != nil && s.isSlow && !s.cut.Load() {
		return s.number, now(), true
	}
	return 0, 0, false
}

// hasPlaces leaves out the persister: a save has its pause, and its site, in the line that calls it.
func hasPlaces(frame runtime.Frame) bool {
	return isOwn(frame.Function, frame.File) && !strings.Contains(frame.Function, "(*Persister)")
}

func onHeld(place int, operation string, pause int64, isInGap bool, site string) {
	recorder.Held(operation, pause)
	s := speaker()
	s.world.emit("HeldAtPlace", append(s.from(),
		field{"place", place}, field{"operation", operation}, field{"pause_ns", pause},
		field{"is_in_gap", isInGap}, field{"site", clip(site)})...)
}
