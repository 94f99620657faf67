"""The election timeouts that a side run has measured."""

from typing import NamedTuple


class FirstTimeouts(NamedTuple):
    """How long each server has waited before its first election; empty if one has never begun any.

    Attributes:
        are_certain: False if no election was recognised, so that an unknown request was taken for one.
    """

    times_ns: list[int]
    are_certain: bool = False
