"""What a recorded hunt has shown, by its JSON report, its journal and its screen."""

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from hunt_recording import Moment

NEWS_ON_SCREEN = re.compile(rb"^(finding|[A-Z][a-z]+(?:[A-Z][a-z]+)*)( at [^:\s]+:\d+)?: ", re.MULTILINE)
"""The start of a finding, or the kind of a failure, as in `TestFailed at config.go:539: `."""


@dataclass(frozen=True, slots=True)
class Symptom:
    """The failures or findings of one kind. ``place`` is a file and a line, or empty."""

    kind: str
    place: str
    text: str
    count: int


@dataclass(frozen=True, slots=True)
class Outcome:
    """All that a hunt has shown. Times are CPU seconds, or None for never.

    Attributes:
        causes: The row `cause` of each defect that has one, with the line.
        first_stored: When the journal first had a failure or a finding.
        first_shown: When the screen first had one.
    """

    seeds: int
    runs: int
    failures: list[Symptom]
    causes: list[Symptom]
    findings: list[Symptom]
    findings_in_failed_runs: list[Symptom]
    first_stored: float | None
    first_shown: float | None

    @property
    def first_mistake(self) -> float | None:
        """The earlier of both times, because a version may show a mistake before it stores the seed."""
        times = [time for time in (self.first_stored, self.first_shown) if time is not None]
        return min(times, default=None)


def outcome_of(report: dict[str, Any], journal: bytes, screen: bytes, moments: list[Moment]) -> Outcome:
    counts = report["counts"]
    defects = report.get("defects", [])
    return Outcome(
        seeds=len({entry["seed"] for entry, _ in _entries(journal)}),
        runs=counts["passed"] + counts["failed"] + counts["inconclusive"],
        failures=[
            Symptom(group["kind"], group["place"], group["summary"], group["count"])
            for group in report["groups"]
        ],
        causes=[_symptom(defect, defect["cause"]) for defect in defects if defect["cause"]],
        findings=[_symptom(finding, finding["headline"]) for finding in report["findings"]],
        findings_in_failed_runs=[
            _symptom(finding, finding["headline"]) for finding in report.get("findings_in_failed_runs", [])
        ],
        first_stored=_first_stored(journal, moments),
        first_shown=_first_shown(screen, moments),
    )


def _symptom(reported: dict[str, Any], text: str) -> Symptom:
    failure = reported["failure"]
    place = ""
    if code := failure["code"]:
        place = f"{code['file']}:{code['line']}"
    return Symptom(failure["kind"], place, text, reported.get("count", 1))


def _entries(journal: bytes) -> Iterator[tuple[dict[str, Any], int]]:
    """Yield each entry with the offset of its end. A journal also has empty lines."""
    for line in re.finditer(rb".+", journal):
        yield json.loads(line[0]), line.end()


def _first_stored(journal: bytes, moments: list[Moment]) -> float | None:
    for entry, end_of_line in _entries(journal):
        is_inconclusive = entry["verdict"] == "not_applicable"
        if not is_inconclusive and _has_mistake(entry):
            return _earliest(moment for moment in moments if moment.journal_bytes >= end_of_line)
    return None


def _has_mistake(value: object) -> bool:
    """Look at any depth, so that it does not matter how a version arranges the further runs of a seed."""
    if isinstance(value, dict):
        return bool(value.get("broke") or value.get("wrong_steps")) or _has_mistake(list(value.values()))
    return isinstance(value, list) and any(_has_mistake(item) for item in value)


def _first_shown(screen: bytes, moments: list[Moment]) -> float | None:
    news = NEWS_ON_SCREEN.search(screen)
    if news is None:
        return None
    return _earliest(moment for moment in moments if moment.screen_bytes >= news.end())


def _earliest(moments: Iterator[Moment]) -> float | None:
    return min((moment.cpu_seconds for moment in moments), default=None)
