"""Summarises the remarks of many runs, each once: what the lab's page asks for but its tests let pass."""

from collections.abc import Container, Iterable
from typing import Any

import msgspec

from raftkit.model import Remark
from raftkit.report.screen.folding import wrap_words
from raftkit.support.text import sanitize_line

WIDTH = 80
"""Characters of a line."""
_GAP = " " * 10
ADVICE = "these warnings fail a test only if you add --fail-on-warnings"
_MORE_ADVICE = {"EarlyElection": "; --fail-on-warnings shows the code"}
"""By kind, what only the remark says. With that option, its own advice becomes the advice of a failure."""


class RemarksTold:
    """Adds up the remarks of runs."""

    def __init__(self, runs: Iterable[tuple[Remark, ...]] = ()) -> None:
        self._first: dict[str, Remark] = {}
        self._counts: dict[str, int] = {}
        self._runs = 0
        self._of_extra_runs: set[str] = set()
        for remarks in runs:
            self.add(remarks)

    def add(self, remarks: tuple[Remark, ...]) -> None:
        """Take in one run."""
        self._runs += 1
        for remark in remarks:
            self._first.setdefault(remark.habit, remark)
            self._counts[remark.habit] = self._counts.get(remark.habit, 0) + 1

    def add_extra_run(self, remark: Remark) -> None:
        """Take in the remark of an extra run of another test. The counted runs could not have had it."""
        self._first.setdefault(remark.habit, remark)
        self._counts[remark.habit] = self._counts.get(remark.habit, 0) + 1
        self._of_extra_runs.add(remark.habit)

    def first_of(self, kinds: Container[str]) -> Remark | None:
        """Return the first remark of one of these kinds."""
        return next((remark for remark in self._first.values() if remark.kind in kinds), None)

    def lines(self, error: Remark | None = None) -> list[str]:
        """Return each habit with its first occurrence, but not the one that is shown as an ``error``."""
        remarks = [remark for remark in self._first.values() if remark != error]
        lines = [line for remark in remarks for line in self._lines(remark)]
        return [*lines, ADVICE] if any(remark.can_fail for remark in remarks) else lines

    def headlines(self, error: Remark | None = None) -> list[str]:
        """Return only the first sentence of each of those."""
        remarks = [remark for remark in self._first.values() if remark != error]
        return [line for remark in remarks for line in labelled_rows("warning: ", remark.summary)]

    def as_json(self) -> list[dict[str, Any]]:
        """Return the same for programs."""
        return [
            {**msgspec.to_builtins(remark), "runs": self._counts[remark.habit]}
            for remark in self._first.values()
        ]

    def _lines(self, remark: Remark) -> list[str]:
        runs = f" (in {self._counts[remark.habit]:,} of {self._runs:,} runs)" if self._runs > 1 else ""
        if remark.habit in self._of_extra_runs:
            runs = ""
        return remark_lines(remark, "warning: ", runs)


def remark_lines(remark: Remark, label: str, runs: str = "") -> list[str]:
    """Return the report of a remark. ``runs`` follows its first sentence."""
    return [
        *labelled_rows(label, remark.summary + runs),
        *labelled_rows("  wanted  ", remark.expected),
        *labelled_rows("  seen    ", remark.observed),
        *labelled_rows("  try     ", remark.advice + _MORE_ADVICE.get(remark.kind, "")),
    ]


def labelled_rows(label: str, text: str) -> list[str]:
    """Return a row of a warning, wrapped."""
    return wrap_words(sanitize_line(text), WIDTH, initial_indent=label, subsequent_indent=_GAP)
