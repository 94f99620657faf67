"""Recovers fields from the texts in results of older versions. No other file parses a sentence of raftkit's.

The patterns describe what those versions wrote, so they stay as they are when today's wording changes.
"""

import re
from dataclasses import replace
from typing import Any

import msgspec

from raftkit.evidence import Evidence, RaisedException
from raftkit.model import SECOND, BareCause, Explanation, Failure

_BARE_CAUSE = re.compile(r"S(\d{1,9})(?: at|: it has done nothing since) t=(\d{1,12})\.(\d{1,9})s")
_THREAD = re.compile(r"server \d+, thread ")
_VALUES = re.compile(r"^ +where (.*)\n?\Z", re.MULTILINE)


def read_failure(stored: Any) -> Failure | None:
    """Return the failure in the JSON of any version; None if it is no failure."""
    try:
        failure = msgspec.convert(stored, Failure)
    except msgspec.ValidationError:
        return None
    if "thread_lines" in stored:
        return failure
    lines = enumerate(failure.details.splitlines())
    return replace(
        failure,
        explanation=failure.explanation and _with_bare_cause(failure.explanation),
        evidence=failure.evidence or _exception_evidence(failure),
        thread_lines=tuple(number for number, line in lines if _THREAD.match(line)),
    )


def lacked_module(refused: str) -> bool:
    """Whether a grading's journal says that a submission imports a module which was not installed."""
    return " cannot be imported: No module" in refused


def _with_bare_cause(explanation: Explanation) -> Explanation:
    if (found := _BARE_CAUSE.fullmatch(explanation.broken_by)) is None:
        return explanation
    at_ns = int(found[2]) * SECOND + int(found[3].ljust(9, "0"))
    return replace(explanation, bare_cause=BareCause(int(found[1]), at_ns))


def _exception_evidence(failure: Failure) -> Evidence | None:
    _, _, rest = failure.summary.partition(f" raised {failure.kind}: ")
    place = failure.observed.removeprefix(failure.kind)
    message = rest.removesuffix(place) if place and rest.endswith(place) else ""
    values = found[1] if (found := _VALUES.search(failure.details)) else ""
    return Evidence(exception=RaisedException(message, values)) if message or values else None
