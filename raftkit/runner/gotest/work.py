"""How much work a run of a lab's own test was, in events. The count follows from the seed, unlike any time.

One event stands for about 10 microseconds of processor time. The weights were fitted on published labs.
"""

import re

from raftkit.model import SECOND
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.single_run import GoTestRun

START_EVENTS = 1_200
"""Starting a process and reading its output."""
EVENTS_AN_RPC = 4
"""It is sent, delivered, replied to and answered."""
BYTES_AN_EVENT = 1_000
"""A long log is encoded at each save, and often in each request."""
EVENTS_A_SECOND = 200
"""Most labs have goroutines that wake up every few milliseconds, whether or not anything happens."""
TAPS_FACTOR = 2
"""A program with taps is this much slower."""
MESSAGES_FACTOR = 3
FIELDS_FACTOR = 15
"""Each event of a checked run counts so many times: if only its messages are read, and with the fields."""
CHECKED_BYTES_AN_EVENT = 150
"""The oracles compare each entry of each request."""


def work_of_process(run: GoTestRun) -> int:
    """Return the work of the test program itself."""
    rpcs, saved_bytes = _counts(run)
    events = START_EVENTS + EVENTS_AN_RPC * rpcs + EVENTS_A_SECOND * run.ended.lab_ns // SECOND
    events += (saved_bytes + run.output.numbers.bytes) // BYTES_AN_EVENT
    has_taps = run.program.recorded_servers is not None
    return events * TAPS_FACTOR if has_taps else events


def work_of_check(run: GoTestRun) -> int:
    """Return the work of reading a run's taps, and of judging them; 0 if that was not done."""
    if run.check is None:
        return 0
    factor = FIELDS_FACTOR if run.check.rules else MESSAGES_FACTOR
    _, saved_bytes = _counts(run)
    sent_bytes = run.output.numbers.bytes or saved_bytes  # the tester prints no numbers after a failure
    return factor * run.check.events + sent_bytes // CHECKED_BYTES_AN_EVENT


def _counts(run: GoTestRun) -> tuple[int, int]:
    """Read the RPCs and the saved bytes that ``source/timing/work.go`` has noted last."""
    note = run.ended.notes.get(Note.WORK, [""])[-1]
    if not re.fullmatch(r"[0-9]{1,18} [0-9]{1,18}", note):
        return 0, 0
    rpcs, saved_bytes = note.split()
    return int(rpcs), int(saved_bytes)
