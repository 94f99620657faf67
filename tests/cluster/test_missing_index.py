"""An index that a service has not got: whether it comes later is found out after the failure."""

import pytest
from fake_world import FakeWorld, encode

from raftkit.cluster.raft_group._applied_logs import MissingIndex
from raftkit.errors import RunFailed
from raftkit.model import MS
from raftkit.model.evidence import LateIndex
from raftkit.worlds.messages import ApplyMessage, Idle


def command(index: int, server: int = 0) -> ApplyMessage:
    return ApplyMessage(server, 1, index, encode("x"))


class Later(FakeWorld):
    """Its servers hand these over, each a millisecond later than the one before."""

    def __init__(self, *messages: ApplyMessage) -> None:
        super().__init__()
        self.messages = list(messages)

    def run_until(self, at_ns: int) -> Idle:
        super().run_until(at_ns)
        self.now_ns = at_ns
        if not self.messages:
            return Idle(at_ns, [])
        return Idle((5 + 4 - len(self.messages)) * MS, [self.messages.pop(0)])


@pytest.mark.parametrize(
    ("waiting", "later", "delay_ns"),
    [
        pytest.param([4, 2], [], 0, id="behind-it"),
        pytest.param([4], [command(5), command(3), command(2)], 3 * MS, id="a-moment-later"),
        pytest.param([4], [command(5), command(2, server=1)], None, id="never"),
    ],
)
def test_an_index_comes_later_or_never(
    waiting: list[int], later: list[ApplyMessage], delay_ns: int | None
) -> None:
    """Other servers' entries have nothing to do with it."""
    missing = MissingIndex(0, 2, 5 * MS, [command(index) for index in waiting])
    assert missing.fate(Later(*later)) == LateIndex(delay_ns)


def test_of_a_world_that_has_ended_nothing_is_said() -> None:
    class Ended(FakeWorld):
        def run_until(self, at_ns: int) -> Idle:
            raise RunFailed.of("Ended", "", expected="", observed="", advice="")

    assert MissingIndex(0, 2, 0, []).fate(Ended()) is None
