"""Summarises the warnings of many runs, each once: what the lab's page asks for but its tests let pass."""

from collections.abc import Container, Iterable
from typing import Any

import msgspec

from raftkit.model import BehaviourWarning
from raftkit.report.screen.folding import wrap_words
from raftkit.support.text import sanitize_line

WIDTH = 80
"""Characters of a line."""
_GAP = " " * 10
ADVICE = "these warnings fail a test only if you add --fail-on-warnings"
_MORE_ADVICE = {"EarlyElection": "; --fail-on-warnings shows the code"}
"""By kind, what only the warning says. With that option, its own advice becomes the advice of a failure."""


class WarningSummary:
    """Adds up the warnings of runs."""

    def __init__(self, runs: Iterable[tuple[BehaviourWarning, ...]] = ()) -> None:
        self._first: dict[str, BehaviourWarning] = {}
        self._counts: dict[str, int] = {}
        self._runs = 0
        self._of_extra_runs: set[str] = set()
        for behaviour_warnings in runs:
            self.add(behaviour_warnings)

    def add(self, behaviour_warnings: tuple[BehaviourWarning, ...]) -> None:
        """Take in one run."""
        self._runs += 1
        for warning in behaviour_warnings:
            self._first.setdefault(warning.habit, warning)
            self._counts[warning.habit] = self._counts.get(warning.habit, 0) + 1

    def add_extra_run(self, warning: BehaviourWarning) -> None:
        """Take in the warning of an extra run of another test. The counted runs could not have had it."""
        self._first.setdefault(warning.habit, warning)
        self._counts[warning.habit] = self._counts.get(warning.habit, 0) + 1
        self._of_extra_runs.add(warning.habit)

    def first_of(self, kinds: Container[str]) -> BehaviourWarning | None:
        """Return the first warning of one of these kinds."""
        return next((warning for warning in self._first.values() if warning.kind in kinds), None)

    def lines(self, error: BehaviourWarning | None = None) -> list[str]:
        """Return each habit with its first occurrence, but not the one that is shown as an ``error``."""
        behaviour_warnings = [warning for warning in self._first.values() if warning != error]
        lines = [line for warning in behaviour_warnings for line in self._lines(warning)]
        return [*lines, ADVICE] if any(warning.can_fail for warning in behaviour_warnings) else lines

    def headlines(self, error: BehaviourWarning | None = None) -> list[str]:
        """Return only the first sentence of each of those."""
        behaviour_warnings = [warning for warning in self._first.values() if warning != error]
        return [
            line for warning in behaviour_warnings for line in labelled_rows("warning: ", warning.summary)
        ]

    def as_json(self) -> list[dict[str, Any]]:
        """Return the same for programs."""
        return [
            {**msgspec.to_builtins(warning), "runs": self._counts[warning.habit]}
            for warning in self._first.values()
        ]

    def _lines(self, warning: BehaviourWarning) -> list[str]:
        runs = f" (in {self._counts[warning.habit]:,} of {self._runs:,} runs)" if self._runs > 1 else ""
        if warning.habit in self._of_extra_runs:
            runs = ""
        return warning_lines(warning, "warning: ", runs)


def warning_lines(warning: BehaviourWarning, label: str, runs: str = "") -> list[str]:
    """Return the report of a warning. ``runs`` follows its first sentence."""
    return [
        *labelled_rows(label, warning.summary + runs),
        *labelled_rows("  wanted  ", warning.expected),
        *labelled_rows("  seen    ", warning.observed),
        *labelled_rows("  try     ", warning.advice + _MORE_ADVICE.get(warning.kind, "")),
    ]


def labelled_rows(label: str, text: str) -> list[str]:
    """Return a row of a warning, wrapped."""
    return wrap_words(sanitize_line(text), WIDTH, initial_indent=label, subsequent_indent=_GAP)
