"""The record of the failures and findings that have not passed since. ``--last-failed`` and ``--watch`` repeat them.

``_outcomes.py`` says what is recorded, and when an entry leaves the record. ``_files.py`` says where it is stored, and
what runs next.

Each test is repeated with the seeds with which it has failed, and a finding with ``--oracles all``. A seed that has
crossed the total limit repeats all tests. A test that no longer exists leaves the record. A run that checks less, as
with ``--oracles lab`` or ``--calm``, clears nothing. In a copy of the user's folder, the copy is tested.
"""

from raftkit.sessions.open_failures._files import (
    find_repeats,
    forget_tests,
    next_after_repeat,
    none_has_failed,
    open_entries,
    other_simulator_notes,
    remember,
    repeat_notes,
    with_changes,
)
from raftkit.sessions.open_failures._outcomes import Command, FailedRuns, Outcomes, whole_command

__all__ = [
    "Command",
    "FailedRuns",
    "Outcomes",
    "find_repeats",
    "forget_tests",
    "next_after_repeat",
    "none_has_failed",
    "open_entries",
    "other_simulator_notes",
    "remember",
    "repeat_notes",
    "whole_command",
    "with_changes",
]
