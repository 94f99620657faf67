"""How the log's indexes in messages relate to the service's indexes, which are the only ones that raftkit knows."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from raftkit.trace.meanings._calls import Run


@dataclass(frozen=True, slots=True)
class Numbering:
    """The log index of a command is the service's index plus a shift.

    The shift is -1 where the log begins at 0. It grows with each entry that the service never sees, such as a no-op.

    Attributes:
        is_unknown: Whether no message showed a command at an index, so that the two are only bounds.
        terms: The terms of the commands that messages showed at a log index.
    """

    least: int
    most: int
    is_unknown: bool = False
    terms: Mapping[int, set[int]] = field(default_factory=dict)

    @classmethod
    def like_service(cls, shift: int) -> "Numbering":
        """A log that holds nothing but the service's commands."""
        return cls(shift, shift)

    @classmethod
    def unknown(cls, run: Run, least: int = 0) -> "Numbering":
        """A log to which each leader may have added one entry."""
        return cls(least, least + len(run.won), is_unknown=True)

    @classmethod
    def of_commands(cls, commands: Sequence[tuple[int, int, int]]) -> "Numbering":
        """A log that has these commands: log index, service's index and term of each."""
        shifts = {log_index - index for log_index, index, _ in commands}
        if len(shifts) == 1:
            return cls.like_service(*shifts)
        terms = defaultdict(set)
        for log_index, _, term in commands:
            terms[log_index].add(term)
        return cls(min(shifts), max(shifts) + 1, terms=terms)  # a no-op may follow the last command

    @property
    def is_exact(self) -> bool:
        """Whether one shift holds for all commands."""
        return self.least == self.most

    def in_log(self, first: int, last: int) -> range:
        """The log indexes that may stand for the service's indexes from first to last; 0 is an empty log."""
        return range(first + self.least if first else min(self.least, 0), last + self.most + 1)
