"""Remarks: what oracles say about habits that the lab's own tests let pass."""

from collections.abc import Callable

from raftkit.model import Remark
from raftkit.trace import Event


class Remarks:
    """What an oracle says about habits that the lab's own tests let pass: the first time of each habit.

    Attributes:
        made: The remarks, by habit.
        listener: Called at once for each remark; what it raises ends the run.
    """

    def __init__(self) -> None:
        self.made: dict[str, Remark] = {}
        self.listener: Callable[[Remark], None] = lambda _: None

    def make(
        self,
        event: Event,
        kind: str,
        summary: str,
        *,
        expected: str,
        observed: str,
        advice: str,
        term: int | None = None,
    ) -> None:
        """Remark on something that an event shows."""
        if kind not in self.made:
            self.add(
                Remark(
                    kind=kind,
                    summary=summary,
                    expected=expected,
                    observed=observed,
                    advice=advice,
                    at_ns=event.at_ns,
                    term=term,
                )
            )

    def add(self, remark: Remark) -> None:
        """Take a remark, unless there is one on the same habit."""
        if remark.habit not in self.made:
            self.made[remark.habit] = remark
            self.listener(remark)
