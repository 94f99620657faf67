"""A verdict with its reason.

Invariants: a judgement lacks a failure only if it is a pass. But a failure need not count against the implementation:
it also says why a run was vacuous, not applicable, or an error of raftkit's. Only ``verdict.is_failure`` tells.
"""

from typing import NamedTuple

from raftkit.model import Failure, Verdict


class Judgement(NamedTuple):
    """How a run has ended. Every verdict but a pass has a ``failure``, also one that blames nobody."""

    verdict: Verdict
    failure: Failure | None = None
