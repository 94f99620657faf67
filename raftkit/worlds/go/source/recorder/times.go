package recorder

import (
	"reflect"
	"runtime"
	"time"
	_ "unsafe" // for go:linkname
)

// The kinds of times, as TimeKind in records.py has them.
const (
	duration = iota
	moment
	runningTimer
	stoppedTimer
	zeroTime
)

var (
	durationType = reflect.TypeOf(time.Duration(0))
	momentType   = reflect.TypeOf(time.Time{})
	timerType    = reflect.TypeOf((*time.Timer)(nil))
	tickerType   = reflect.TypeOf((*time.Ticker)(nil))

	monotonicStart = nanotime() - 1 // package time counts from here
)

// nanotime reads the clock of the server's timers. Unlike time.Now, it has no effect on the run.
//
//go:linkname nanotime runtime.nanotime
func nanotime() int64

// noteTime records a time, unless the field had it before. A moment is recorded as its distance from now.
func (f *part) noteTime(t *Thread, kind int64, ns int64) {
	if f.isKnown && f.timeKind == kind && f.ns == ns {
		return
	}
	f.isKnown, f.timeKind, f.ns = true, kind, ns
	switch kind {
	case moment:
		ns -= runtime.RaftkitShownTime()
	case runningTimer:
		ns -= nanotime()
	}
	p := f.changed(t, changedTag, 3)
	p.array(2)
	p.integer(kind)
	p.integer(ns)
	p.stack(t)
}

// lookAtMoment reads the two numbers of a time.Time, which the comment on that type explains.
func (f *part) lookAtMoment(t *Thread, v reflect.Value) {
	const hasMonotonic, nanoseconds, secondsBefore1970 = 1 << 63, 1<<30 - 1, 62135596800
	switch wall, ext := v.Field(0).Uint(), v.Field(1).Int(); {
	case wall&hasMonotonic != 0:
		f.noteTime(t, moment, monotonicStart+ext)
	case wall == 0 && ext == 0:
		f.noteTime(t, zeroTime, 0)
	default: // as after UTC() or time.Unix: it has only a time of day, which is recorded in seconds since 1970
		f.noteScalar(t, float(float64(ext-secondsBefore1970)+float64(wall&nanoseconds)/1e9))
	}
}

// lookAtTimer records what NewTimer, Reset and Stop do. That a timer fires is not the doing of any statement.
func (f *part) lookAtTimer(t *Thread, pointer reflect.Value) {
	if pointer.IsNil() {
		return
	}
	when, period, isReadable := runtime.RaftkitTimer(pointer.UnsafePointer())
	wasDue := f.timeKind == runningTimer && f.ns <= nanotime()
	hasFired := wasDue && (when == 0 || period > 0 && (when-f.ns)%period == 0)
	switch {
	case !isReadable || hasFired:
	case when == 0:
		f.noteTime(t, stoppedTimer, 0)
	default:
		f.noteTime(t, runningTimer, when)
	}
}
