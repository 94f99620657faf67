"""The record of an extra run, also of one that only the tester has judged; see ``plan/extra_runs.py``."""

import msgspec

from raftkit.model import BehaviourWarning, DroppedViolation
from raftkit.model.harshness import Harshness
from raftkit.runner.explaining.failure_signature import FailureSignature


class CheckedRun(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """All that is kept of it. To show a finding, raftkit makes the run again.

    Attributes:
        seed: None for that of the run that passed.
        has_pauses: Whether it had a harsh condition.
        condition: Which one, if its mode names that.
        has_oracles: False if only the tester has judged it, as in a lab without a Raft.
        broke: What the oracles or the tester have found, if anything.
        violations: What the invariants have found, once for each kind.
        rules: How many invariants have judged it.
        has_messages: Whether the oracles have judged its messages. In a suite, they do that in the first run.
        blind_spot: Why not all rules could be checked; mostly empty.
        skipped_checks: The checks that could not judge all of it, sorted.
        suspicions: Those of them that were skipped at an apparent violation, sorted.
        could_not_start: Whether an error of raftkit is that reason, and nothing was checked.
        turn: The row of ``extra_run_budget.py`` that has paid for it, and ``work`` how much.
        crash_test: The test of raftkit's own that it has run instead; see ``crash_tests.py``.
        warning: The warning with which ``TestRefusedVotesChaos`` has ended, if any.
    """

    seed: int | None = None
    has_pauses: bool = False
    condition: Harshness | None = None
    has_oracles: bool = True
    broke: FailureSignature | None = None
    violations: tuple[FailureSignature, ...] = msgspec.field(default=(), name="wrong_steps")
    rules: int = 0
    has_messages: bool = False
    blind_spot: str = ""
    skipped_checks: tuple[str, ...] = ()
    suspicions: tuple[DroppedViolation, ...] = ()
    could_not_start: bool = False
    crash_test: str = ""
    warning: BehaviourWarning | None = msgspec.field(default=None, name="remark")
    turn: str = ""
    work: int = 0
    wall_seconds: float = 0.0

    @property
    def is_checked(self) -> bool:
        """Whether anything but the tester has judged it."""
        return bool(self.rules) or self.has_messages
