"""A verdict with its reason."""

from typing import NamedTuple

from raftkit.model import Failure, Verdict


class Judgement(NamedTuple):
    """How a run has ended. Every verdict but a pass has a ``failure``, also one that blames nobody."""

    verdict: Verdict
    failure: Failure | None = None
