"""Whether every nemesis has bitten: a fault that never had an effect has tested nothing."""

from raftkit.model.injected_pauses import SLOWNESS
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.trace import FaultBegan, FaultBit


class FaultEffects(TakesByKind):
    """Watches a run for faults that have no effect.

    A nemesis is a place in a suite: of the faults that it brings, one must bite.

    Args:
        announced: Nemeses that ought to bring faults: by line in the suite, the kind of fault and its text.
        one_is_enough: Whether one that bites speaks for all, as in weather that chance has put together.
    """

    def __init__(self, announced: dict[int, tuple[str, str]], *, one_is_enough: bool = False) -> None:
        self._one_is_enough = one_is_enough
        self._waiting = dict(announced)
        self._bitten: set[int] = set()
        self._lines: dict[int, int] = {}
        super().__init__({FaultBegan: self._on_began, FaultBit: self._on_bit})

    def _on_began(self, event: FaultBegan) -> None:
        if event.kind != SLOWNESS:  # no test is about that
            self._lines[event.fault] = event.line
            if event.line not in self._bitten:
                self._waiting.setdefault(event.line, (event.kind, event.text))

    def _on_bit(self, event: FaultBit) -> None:
        line = self._lines[event.fault]
        self._bitten.add(line)
        self._waiting.pop(line, None)

    @property
    def toothless(self) -> list[tuple[int, str, str]]:
        """Those without the effect that a pass needs, by line: the line, the kind, and the text."""
        if self._one_is_enough and self._bitten:
            return []
        return sorted((line, kind, text) for line, (kind, text) in self._waiting.items())
