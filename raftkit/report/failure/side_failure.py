"""The report of a safety rule that was broken in the run that learns the names in messages."""

from dataclasses import dataclass
from typing import Any

import msgspec

from raftkit.model import SIMULATOR_VERSION, Failure
from raftkit.report.other_simulator import repeat_lines
from raftkit.support.text import sanitize_line


@dataclass(frozen=True, slots=True)
class ReportedSideFailure:
    """The failure, and the command that makes its run as a test. That command also finds the cause."""

    failure: Failure
    repeat: str

    @property
    def title(self) -> str:
        return sanitize_line(f"{self.failure.kind}: {self.failure.summary}")

    def lines(self, simulator_version: int = SIMULATOR_VERSION) -> list[str]:
        """Return the report."""
        repeat, *repeat_needs = repeat_lines(self.repeat, simulator_version)
        rows = [
            ("in", "the trial run in which raftkit learns the field names of your messages"),
            ("seen", self.failure.observed),
            ("repeat", repeat),
            *(("", line) for line in repeat_needs),
        ]
        return [self.title, *(f"  {label:<8}{sanitize_line(text)}" for label, text in rows if text)]

    def as_json(self) -> dict[str, Any]:
        """Return the same for programs."""
        return {"failure": msgspec.to_builtins(self.failure), "repeat": self.repeat}
