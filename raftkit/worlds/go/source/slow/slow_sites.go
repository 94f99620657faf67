//go:build faketime

// Finds the place in the user's code at which a goroutine does an operation. This folder is copied into the driver, and
// into the timing of `raftkit gotest --harsh`. It makes no map, because that would draw one of the run's random numbers.

package RAFTKIT_PACKAGE

import (
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// A site includes its callers: a lab may lock in rf.lock(), call that in rf.term(), and have its gap between two calls
// of rf.term().
const siteDepth = 3

// The operations that raftkit's own code reports, and not the runtime. A save has a site, but no slow place.
const saving, calling, requesting = "save", "call", "request"

// A slowSite is an operation and the lines that lead to it. Unlike addresses, lines are the same in every build.
type slowSite struct {
	operation string
	lines     string // as in "raft.go:31/raft.go:88", the innermost first
	isInStart bool
	places    [situations]*slowPlace
}

var (
	slowSites []*slowSite
	// Looking up lines takes a hundred times as long as a lock does.
	sitesByStack [1 << 13]struct {
		stack uint64
		site  *slowSite
	}
)

// siteOf returns the caller's site, or nil if the operation is not that of the user's code.
func siteOf(operation string) *slowSite {
	stack := runtime.RaftkitStackHash()
	known := &sitesByStack[stack>>32%uint64(len(sitesByStack))]
	if known.stack != stack || stack == 0 {
		known.stack, known.site = stack, lookUpSite(operation)
	}
	return known.site
}

func lookUpSite(operation string) *slowSite {
	var calls [16]uintptr
	const below = 4 // Callers, this function, siteOf, and atPlace
	frames := runtime.CallersFrames(calls[:runtime.Callers(below, calls[:])])
	frame, _ := frames.Next()
	isReportedByRaftkit := operation == saving || operation == calling || operation == requesting
	for isInOperation(frame.Function) || isReportedByRaftkit && frame.PC != 0 && !hasPlaces(frame) {
		frame, _ = frames.Next()
	}
	// Only one method is skipped. So the Mutex inside an RWMutex, a Once or a Pool has no site.
	if strings.HasPrefix(frame.Function, "sync.") {
		frame, _ = frames.Next()
	}
	if frame.Function == "sync.(*Cond).Wait" && operation == "lock" {
		operation = "wake"
		frame, _ = frames.Next()
	}
	var lines []string
	isInStart := false
	for ; len(lines) < siteDepth && hasPlaces(frame); frame, _ = frames.Next() {
		lines = append(lines, frame.File[strings.LastIndex(frame.File, "/")+1:]+":"+strconv.Itoa(frame.Line))
		isInStart = isInStart || strings.HasSuffix(frame.Function, ").Start")
	}
	if len(lines) == 0 {
		return nil
	}
	site := &slowSite{operation: operation, lines: strings.Join(lines, "/"), isInStart: isInStart}
	isSame := func(each *slowSite) bool { return each.operation == site.operation && each.lines == site.lines }
	if i := slices.IndexFunc(slowSites, isSame); i >= 0 {
		return slowSites[i]
	}
	slowSites = append(slowSites, site)
	return site
}

// isInOperation accepts no other function of the runtime: any allocation may start the collector's goroutines.
func isInOperation(function string) bool {
	prefixes := []string{"runtime.raftkit", "sync.raftkit", "runtime.chan", "runtime.closechan", "runtime.select", "runtime.newproc"}
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(function, prefix) })
}
