"""Warnings: what oracles say about habits that the lab's own tests let pass."""

from collections.abc import Callable

from raftkit.model import BehaviourWarning
from raftkit.trace import Event


class WarningRecorder:
    """What an oracle says about habits that the lab's own tests let pass: the first time of each habit.

    Attributes:
        made: The warnings, by habit.
        listener: Called at once for each warning; what it raises ends the run.
    """

    def __init__(self) -> None:
        self.made: dict[str, BehaviourWarning] = {}
        self.listener: Callable[[BehaviourWarning], None] = lambda _: None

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
        """Warn of something that an event shows."""
        if kind not in self.made:
            self.add(
                BehaviourWarning(
                    kind=kind,
                    summary=summary,
                    expected=expected,
                    observed=observed,
                    advice=advice,
                    at_ns=event.at_ns,
                    term=term,
                )
            )

    def add(self, warning: BehaviourWarning) -> None:
        """Take a warning, unless there is one on the same habit."""
        if warning.habit not in self.made:
            self.made[warning.habit] = warning
            self.listener(warning)
