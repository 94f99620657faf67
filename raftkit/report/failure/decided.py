"""When chance decided a failure: the result of ``raftkit replay --when-decided``, its file, and its sentences."""

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path

import msgspec

from raftkit.model import MS, ExplanationStep, seconds
from raftkit.support.files import read_json
from raftkit.support.text import sanitize_line

DECIDED_FILE = "decided.json"
"""In the failure's folder."""
LOW_PERCENT, HIGH_PERCENT = 30, 80
"""Up to the first share of failures, most continuations pass; from the second on, most fail."""
SHARP_LINES, SHARP_NS = 10, 10 * MS
"""So few lines of a trace are one moment, and so is this much time."""
NOT_THE_BUG = "This shows when the failure became almost certain. The bug itself may be earlier or later."


class Rate(msgspec.Struct, frozen=True, kw_only=True):
    """How the continuations from one line of the trace ended.

    Attributes:
        line: They all have the failed run's trace up to this line, counted from 1.
        runs: How many were made.
        failed: How many of them failed, in any way.
    """

    line: int
    runs: int = 0
    failed: int = 0

    @property
    def is_low(self) -> bool:
        """Whether most of them pass."""
        return self.runs > 0 and 100 * self.failed <= LOW_PERCENT * self.runs

    @property
    def is_high(self) -> bool:
        """Whether most of them fail."""
        return self.runs > 0 and 100 * self.failed >= HIGH_PERCENT * self.runs

    def __str__(self) -> str:
        return f"{self.failed} of {self.runs}"


class Decided(msgspec.Struct, frozen=True, kw_only=True):
    """Between which lines of its trace a failure became nearly certain.

    Attributes:
        before: The last line from which most continuations pass; line 1 if there is none.
        after: The next line from which most fail.
        events: Those two lines, and what matters most between them; untrusted.
    """

    before: Rate
    after: Rate
    events: tuple[ExplanationStep, ...] = ()

    @property
    def is_sharp(self) -> bool:
        """Whether one moment took the run from passing to failing."""
        times = [event.at_ns for event in self.events if event.at_ns is not None] or [0]
        is_short = self.after.line - self.before.line <= SHARP_LINES or times[-1] - times[0] <= SHARP_NS
        return is_short and self.before.is_low and self.after.is_high


def load_decided(folder: Path) -> Decided | None:
    """Return what was found for the failure in a folder; None if nothing was, or the file is damaged."""
    return read_json(folder / DECIDED_FILE, Decided)


def finding(decided: Decided) -> str:
    """Say in a few sentences what was found."""
    before, after = decided.before, decided.after
    if before.is_high and before.failed == before.runs:
        return f"This failure does not depend on chance: {before} runs with other random numbers fail."
    if before.is_high:
        return f"The failure was likely from the start: {before} runs with other random numbers fail, too."
    first, last = _time(decided.events[:1]), _time(decided.events[-1:])
    if decided.is_sharp:
        when = f"At {last}" if first == last else f"Between {first} and {last}"
        return (
            f"{when}. With new random numbers from just before this moment, {before} runs fail. With "
            f"new random numbers from just after it, {after} fail."
        )
    start = "the start" if before.line == 1 else first
    return (
        f"No single moment decided the failure. With new random numbers from {start}, {before} runs "
        f"fail. With new random numbers from {last}, {after} fail."
    )


def steps(decided: Decided) -> list[ExplanationStep]:
    """Return the events from one line to the other, with each rate behind its line."""
    if not decided.events:
        return []
    first, *rest = (replace(event, text=sanitize_line(event.text)) for event in decided.events)
    between, shown = decided.after.line - decided.before.line - 1, len(rest) - 1
    some = [ExplanationStep(text=f"{shown} of the {between:,} events in between:")] if shown < between else []
    return [first, _rate_step(decided.before), *some, *rest, _rate_step(decided.after)]


def _rate_step(rate: Rate) -> ExplanationStep:
    return ExplanationStep(text=f"from here (line {rate.line}), {rate} runs fail")


def _time(events: Iterable[ExplanationStep]) -> str:
    return next((f"t={seconds(event.at_ns)}" for event in events if event.at_ns is not None), "t=?")
