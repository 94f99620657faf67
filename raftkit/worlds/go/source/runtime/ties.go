// Beside the runtime's own files, in virtual time. A real sleep ends a little late; ours ends exactly on time. So
//
//	deadline := time.Now().Add(d); time.Sleep(d); if time.Now().After(deadline) { ... }
//
// would never be true. Once a goroutine has met such a tie at two moments in a row, and has started no goroutine in
// between, the servers' sleeps and timers end late. One tie is common and harmless, and those runs keep their traces.

package runtime

// By goroutine: the last moment at which it compared times, and whether it met a tie then, and the time before.
var raftkitTies [509]struct {
	goid          uint64
	at            int64
	isTie, wasTie bool
}

var raftkitOvershoots bool

// RaftkitCompare is called with the monotonic readings that Time.After and Time.Before compare.
func RaftkitCompare(t, u int64) {
	gp, isTie := getg(), t == u && t == faketime
	last := &raftkitTies[gp.goid%uint64(len(raftkitTies))]
	if gp.labels == nil || last.goid != gp.goid && !isTie {
		return
	}
	if last.at != faketime || last.goid != gp.goid {
		last.wasTie = last.isTie && last.goid == gp.goid
		last.goid, last.at, last.isTie = gp.goid, faketime, false
	}
	last.isTie = last.isTie || isTie
	raftkitOvershoots = raftkitOvershoots || isTie && last.wasTie
}

// raftkitForgetTie is called for a goroutine that starts another: the tie has not kept it from acting.
func raftkitForgetTie(gp *g) {
	if gp != nil && raftkitTies[gp.goid%uint64(len(raftkitTies))].goid == gp.goid {
		raftkitTies[gp.goid%uint64(len(raftkitTies))].isTie = false
	}
}

// The chance by which timers are late; 0 while they are exact.
var raftkitTimerChance uint64

// RaftkitLetTimersVary lets each of the servers' longer sleeps and timers end up to 0.3 ms late, as on a quiet machine.
// Without pauses, candidates with equal timeouts would else stay in step for ever, and split each vote.
func RaftkitLetTimersVary(seed uint64) { raftkitTimerChance = seed | 1 }

// RaftkitOvershot returns for how long a sleep or a timer of this length lasts.
func RaftkitOvershot(ns int64) int64 {
	const microsecond = 1000
	if raftkitTimerChance != 0 && getg().labels != nil && ns >= raftkitMillisecond && ns < maxWhen-raftkitMillisecond {
		raftkitTimerChance *= 6364136223846793005
		return ns + 1 + int64(raftkitTimerChance>>33%(300*microsecond))
	}
	if raftkitOvershoots && getg().labels != nil && ns > 0 && ns < maxWhen-microsecond {
		return ns + microsecond
	}
	return ns
}
