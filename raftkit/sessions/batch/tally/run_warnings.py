"""The warnings of a batch's runs, such as that a handler of an app has raised an exception."""

import re

from raftkit.report.failure.advised_commands import with_argument
from raftkit.sessions.batch.record.journal import Entry

MOST_WARNINGS = 20
"""A text may have the implementation's own words in it, so each of a million runs could have another."""
TOO_MANY = f"there are more than {MOST_WARNINGS} different warnings, so the rest are omitted"
_NUMBER = re.compile(r"(?<![\w:])\d+")
"""A server, a term or a time, but not the digits in ``TestBackup2B`` or in ``raft.py:88``."""


class RunWarnings:
    """Keeps one of all the warnings that differ only in their numbers."""

    def __init__(self) -> None:
        self._first: dict[str, str] = {}

    @property
    def texts(self) -> list[str]:
        return list(self._first.values())

    def add(self, entry: Entry) -> list[str]:
        """Take a run, and return its warnings that are new."""
        known = len(self._first)
        # The folder of a run may be removed later, so no warning of `stress` leads there.
        texts = (
            entry.result.warnings if entry.result else (with_argument(text, None) for text in entry.warnings)
        )
        for text in texts:
            kind = _NUMBER.sub("", text)
            if kind in self._first or len(self._first) < MOST_WARNINGS:
                self._first.setdefault(kind, text)
            else:
                self._first[TOO_MANY] = TOO_MANY
        return self.texts[known:]
