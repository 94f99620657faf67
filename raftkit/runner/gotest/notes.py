"""What a test program tells raftkit, apart from its output.

A lab may print anything, leave a line unfinished, or point ``os.Stdout`` at a log file. So no verdict is read from the
output: ``source/notes.go`` writes lines of the form ``KIND: TEXT`` into a file that only it uses.
"""

import os
from enum import StrEnum

from raftkit.errors import ContractError
from raftkit.runner.gotest.one_process import SOURCE
from raftkit.worlds.go import Replacements, Toolchain, way_to_known_go

CLOCK_BYTES = 8
"""The notes follow the clock, in the same file."""
NOTES_BYTES = 1 << 16
"""Enough for the names of a thousand tests."""
TAPS_AT, TAP_BYTES = CLOCK_BYTES + NOTES_BYTES, 1 << 28
"""In a tapped run, the taps follow the notes. The course's longest tests write some tens of megabytes."""
SHARED_FILE = "shared"


class Note(StrEnum):
    """The kinds of notes. Those after ``END`` come only in virtual time."""

    TEST = "test"  # the name of a test, for -test.list
    # PASS and the test's name, FAIL, SKIP, SKIP SUBTESTS or TIMEOUT; absent if the process ended during the test
    END = "end"
    UNFINISHED_SEARCH = (
        "unfinished search"  # why a search for linearizability gave up; the tester accepts that
    )
    NEEDS_REAL = "needs --real"  # why virtual time cannot judge the test; its failure then means nothing
    SPINNING = "spinning"  # the place of a loop that never waits, and was interrupted for a long time
    POLLING = "polling"  # the place of a loop in the student's code whose spins add up to a long time
    LAST_PAUSE = "last pause"  # the site of the pause that a repeat of a harsh run ends with
    LATE_REQUEST = "late request"  # in such a repeat: from when to when one was held over a restart
    FLOOD = "flood"  # once a second, while the servers of a test without clerks send RPCs without pause
    RESTART = "restart"  # a Raft was made after others had saved and talked
    SNAPSHOT = "snapshot"  # a service has called Snapshot
    AGREEMENT = "agreement"  # the nanoseconds of the slowest one() so far, and the seconds that it may take
    WORK = "work"  # about how many RPCs there have been so far, and how many bytes were saved
    CALLS = "calls"  # at the time limit: how far the tester's calls of clerks have got
    RETRYING = "retrying"  # at the time limit: the place of a clerk's loop that goes on, and what it has done


_CALLS = {
    "testing.go": {
        "type common struct {": " raftkitSubtests raftkitSubtests;",
        "func (t *T) report() {": " t.raftkitNoteEnd();",
        "m.timer = time.AfterFunc(*timeout, func() {": ' raftkitNote("end", "TIMEOUT"); RaftkitOnTimeout();',
        "examples []InternalExample) *M {": " defer raftkitRestoreArguments();",
        "\tparseCpuList()": "; raftkitFixSelection()",
        **{
            f"fmt.Println({each}.Name)": f'; RaftkitNote("test", {each}.Name)'
            for each in ("test", "fuzzTarget", "example")
        },
    },
    "fuzz.go": {"func (f *F) report() {": " f.raftkitNoteEnd();"},
    "example.go": {"(passed bool) {": " defer eg.raftkitNoteEnd(&passed);"},
}
"""Text in the files of Go's package testing, and what is put behind it."""


def add_notes(seen: Replacements, toolchain: Toolchain) -> None:
    """Let Go's package testing write the notes.

    Raises:
        ContractError: It has other lines than those that raftkit knows.
    """
    testing = toolchain.root / "src" / "testing"
    for name, calls in _CALLS.items():
        text = seen.read(testing / name)
        for known, call in calls.items():
            if text.count(known) != 1:
                raise ContractError(
                    f"raftkit cannot read the results of tests from {toolchain.version}",
                    where=str(testing / name),
                    found=f"no such line as {known!r}",
                    wanted="a Go version that raftkit knows",
                    advice=way_to_known_go(toolchain.version),
                )
            text = text.replace(known, known + call)
        seen.put(testing / name, text)
    for name in ("notes.go", "selection.go"):
        seen.put(testing / f"raftkit_{name}", (SOURCE / name).read_text("utf-8"))


def read_notes(descriptor: int) -> dict[str, list[str]]:
    """Return the texts of each kind, in their order."""
    notes: dict[str, list[str]] = {}
    written = os.pread(descriptor, NOTES_BYTES, CLOCK_BYTES).partition(b"\0")[0]
    for line in filter(None, written.decode("utf-8", "replace").split("\n")):
        kind, _, text = line.partition(": ")
        notes.setdefault(kind, []).append(text)
    return notes
