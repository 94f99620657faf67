// Beside the runtime's own files, in virtual time: the true time, and the clock of this process, which may drift.
//
// Timers go by faketime, and time.Now is based on it. That is the true time until the fault `clock` strikes, which it
// does only where a server has the process to itself. The driver always speaks of the true time.

package runtime

// The microseconds that a true clock shows after a second.
const raftkitTrueRate = 1_000_000

// The clock showed shown at the true time since, and has run at rate from then on; rate is 0 until it is first set.
var raftkitClock struct{ shown, since, rate, wallAhead int64 }

// raftkitScale returns span * times / by, rounded up or down. The end of time stays far away, and does not overflow.
func raftkitScale(span, times, by int64, up bool) int64 {
	const never = 1 << 62
	if span/by > never/times {
		return never
	}
	rest := span % by * times
	if up {
		rest += by - 1
	}
	return span/by*times + rest/by
}

func raftkitTrueAt(shown int64, up bool) int64 {
	if c := raftkitClock; c.rate != 0 {
		return c.since + raftkitScale(shown-c.shown, raftkitTrueRate, c.rate, up)
	}
	return shown
}

func raftkitShownAt(at int64) int64 {
	if c := raftkitClock; c.rate != 0 {
		return max(faketime, c.shown+raftkitScale(at-c.since, c.rate, raftkitTrueRate, true))
	}
	return at
}

// RaftkitNow returns the true time; it does not count as a look at the clock.
func RaftkitNow() int64 { return raftkitTrueAt(faketime, false) }

// RaftkitSetTime moves the clock. Only the world's driver calls it, while every other goroutine waits.
func RaftkitSetTime(now int64) { faketime = raftkitShownAt(now) }

// RaftkitNext returns when the next timer is due, or the end of time.
func RaftkitNext() int64 { return raftkitTrueAt(timeSleepUntil(), true) }

// RaftkitUntil returns how long a goroutine must sleep to wake up at a true time.
func RaftkitUntil(at int64) int64 { return raftkitShownAt(at) - faketime }

// RaftkitSettle lets every goroutine run that can at this moment, and stays in it. It reports whether one of them has
// looked at the clock until it moved.
func RaftkitSettle() bool {
	now := faketime
	timeSleep(1)
	faketime--
	return faketime > now
}

// RaftkitSetClock puts the time of day ahead of the true time, and lets all clocks gain drift microseconds a second.
func RaftkitSetClock(ahead, drift int64) {
	now := RaftkitNow()
	c := &raftkitClock
	c.shown, c.since, c.rate, c.wallAhead = faketime, now, raftkitTrueRate+drift, now+ahead-faketime
}
