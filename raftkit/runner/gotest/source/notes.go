// Added to package testing: the notes from which raftkit judges a test. notes.py lists them.

package testing

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
)

// Memory that is shared with raftkit. A write to it cannot fail or block, and Go's race detector does not see it.
var raftkitNotes []byte

// RaftkitTaps is the rest of that memory. Only a tapped run has any.
var RaftkitTaps []byte

const raftkitTapsAt = 8 + 1<<16 // TAPS_AT

// RaftkitOnTimeout is called when the test has reached its time limit, before Go's panic.
var RaftkitOnTimeout = func() {}

// Names the descriptor of a file that has the clock in its first 8 bytes, and then the notes.
const raftkitShared = "RAFTKIT_SHARED"

func init() {
	var file syscall.Stat_t
	if fd, err := strconv.Atoi(os.Getenv(raftkitShared)); err == nil && syscall.Fstat(fd, &file) == nil {
		if all, err := syscall.Mmap(fd, 0, int(file.Size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED); err == nil {
			raftkitNotes, RaftkitTaps = all[8:raftkitTapsAt], all[raftkitTapsAt:]
		}
		syscall.Close(fd)
	}
	os.Unsetenv(raftkitShared)
}

// RaftkitNote adds a note of another package, which cannot tell how a test has ended.
func RaftkitNote(kind, text string) {
	if kind != "end" && !strings.ContainsAny(kind, ":\n") {
		raftkitNote(kind, strings.ReplaceAll(text, "\n", " "))
	}
}

// raftkitNote adds a line, unless it is there already.
func raftkitNote(kind, text string) {
	line := []byte("\n" + kind + ": " + text + "\n")
	if end := bytes.IndexByte(raftkitNotes, 0); end >= 0 && !bytes.Contains(raftkitNotes[:end], line) {
		copy(raftkitNotes[end:], line)
	}
}

func (eg *InternalExample) raftkitNoteEnd(passed *bool) {
	if *passed {
		raftkitNote("end", "PASS "+eg.Name)
	} else {
		raftkitNote("end", "FAIL")
	}
}

// raftkitSubtests is a field of each test. Go says that a test has passed even if all its subtests were skipped.
type raftkitSubtests struct{ someSkipped, someRan atomic.Bool }

func (s *raftkitSubtests) allSkipped() bool { return s.someSkipped.Load() && !s.someRan.Load() }

// raftkitNoteEnd is called for a test after all its subtests, also the parallel ones.
func (t *common) raftkitNoteEnd() {
	switch {
	case t.level == 0: // the parent of all tests
	case t.level > 1 && (t.Skipped() || t.raftkitSubtests.allSkipped()):
		t.parent.raftkitSubtests.someSkipped.Store(true)
	case t.level > 1:
		t.parent.raftkitSubtests.someRan.Store(true)
	case t.Failed():
		raftkitNote("end", "FAIL")
	case t.Skipped():
		raftkitNote("end", "SKIP")
	case t.raftkitSubtests.allSkipped():
		raftkitNote("end", "SKIP SUBTESTS")
	default:
		raftkitNote("end", "PASS "+t.name)
	}
}
