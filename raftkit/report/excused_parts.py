"""Finds the parts of which an inference has excused every test. They do not pass, because it may be wrong.

A follower that overwrites its log with each request looks like one that compacts, and so ends every test of 2B early.
"""

from raftkit.course.names import shown_part
from raftkit.model import NO_SAVING, NO_SNAPSHOTS, Verdict
from raftkit.support.text import sanitize_line

_REASONS = {
    NO_SNAPSHOTS: "the app compacts its log. Add `compacts = True` or `compacts = False` to the adapter",
    NO_SAVING: "the app loads no state at startup. Make it load its state first, or add `saves = False` to the adapter",
}
_OTHER_DESIGN = "the tests do not apply to the design of this Raft. Run more tests of that part"


class ExcusedParts:
    """Takes the runs of a command in any order."""

    def __init__(self) -> None:
        self._judged: set[str] = set()
        self._inferences: set[tuple[str, str]] = set()

    def add(self, part: str, verdict: Verdict, inference: str) -> None:
        """Take one run. ``inference`` is as in ``Result``."""
        if inference:
            self._inferences.add((part, inference))
        elif verdict is not Verdict.NOT_APPLICABLE:
            self._judged.add(part)

    def sentences(self) -> tuple[str, ...]:
        """Say for each such part what was inferred, and what the user can do."""
        return tuple(
            f"part {sanitize_line(shown_part(part))} did not pass: raftkit counted none of its tests, because "
            f"it inferred that {_REASONS.get(inference, _OTHER_DESIGN)}"
            for part, inference in sorted(self._inferences)
            if part not in self._judged
        )
