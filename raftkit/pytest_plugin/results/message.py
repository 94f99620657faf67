"""What a worker tells the controller about one test. It travels on pytest's report of that test."""

import msgspec

from raftkit.model import Result


class RunOverview(msgspec.Struct, frozen=True, kw_only=True):
    """What was collected. With pytest-xdist only the workers collect, so each message brings this along.

    Attributes:
        planned: How many runs each part has.
        not_waiting: How many runs come before those that wait for all others.
        names: The arguments of ``raftkit test`` that name all tests of the run.
    """

    planned: dict[str, int] = {}
    not_waiting: int = 0
    names: list[str] = []


class ResultMessage(msgspec.Struct, frozen=True, kw_only=True):
    """One result.

    Attributes:
        order: Its place in suite order.
        folder: The name of its folder, within the run's.
        is_early: Whether it is a failure that the worker is still explaining. A second message then follows.
    """

    order: int
    suite: str
    folder: str
    result: Result
    overview: RunOverview
    is_early: bool = False
