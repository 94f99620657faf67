// Added to package testing: the notes from which raftkit judges a test. notes.py lists them.

package testing

import (
	"bytes"
	"os"
	"strconv"
	"syscall"
)

// Memory that is shared with raftkit. A write to it cannot fail or block, and Go's race detector does not watch it.
var raftkitNotes []byte

// RaftkitOnTimeout is called when the test has reached its time limit, before Go's panic.
var RaftkitOnTimeout = func() {}

func init() {
	var file syscall.Stat_t
	if fd, err := strconv.Atoi(os.Getenv("RAFTKIT_NOTES")); err == nil && syscall.Fstat(fd, &file) == nil {
		raftkitNotes, _ = syscall.Mmap(fd, 0, int(file.Size), syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
		syscall.Close(fd)
	}
	os.Unsetenv("RAFTKIT_NOTES")
}

// RaftkitNote adds a line, unless it is there already.
func RaftkitNote(kind, text string) {
	line := []byte("\n" + kind + ": " + text + "\n")
	if end := bytes.IndexByte(raftkitNotes, 0); end >= 0 && !bytes.Contains(raftkitNotes[:end], line) {
		copy(raftkitNotes[end:], line)
	}
}

func (t *T) raftkitNoteEnd() {
	switch {
	case t.level != 1: // a subtest
	case t.Failed():
		RaftkitNote("end", "FAIL")
	case t.Skipped():
		RaftkitNote("end", "SKIP")
	default:
		RaftkitNote("end", "PASS")
	}
}
