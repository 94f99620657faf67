"""Weather: a few messages are late or come twice, on a calm network by no more than the lab's own would allow."""

import pytest
from network_fakes import Net

from raftkit.cluster.network import Weather
from raftkit.cluster.network._message_faults import CALM_MS, LATE, ROUGH_MS, TWICE, VERY_LATE, VERY_LATE_MS
from raftkit.trace import RpcDelayed, RpcDuplicated

pytestmark = pytest.mark.slow

MS = 1_000_000
MANY = 10_000


def _near(count: int, share: float) -> bool:
    return abs(count - MANY * share) < 5 * (MANY * share * (1 - share)) ** 0.5


def _net(*, unreliable: bool) -> Net:
    net = Net(weather=Weather("7"))
    net.network.unreliable = unreliable
    for _ in range(MANY):
        net.send()
    net.run()
    return net


@pytest.mark.parametrize(("unreliable", "longest_ms"), [(False, CALM_MS), (True, ROUGH_MS)])
def test_a_few_requests_are_late_and_a_few_come_twice(unreliable: bool, longest_ms: float) -> None:
    """Later where the network is unreliable anyhow; a calm one must not unseat a leader."""
    net = _net(unreliable=unreliable)
    late = [event for event in net.of(RpcDelayed) if event.held == "request"]
    assert _near(len(late), LATE)
    assert _near(len(net.of(RpcDuplicated)), TWICE)
    usual_ms = 26 if unreliable else 0.5
    assert max(event.until_ns - event.at_ns for event in late) <= (longest_ms + usual_ms) * MS


def test_only_an_unreliable_network_answers_very_late() -> None:
    """Whoever asks followers one after the other would lose two seconds, and with them tests that the lab's pass."""
    calm, rough = (
        [event.until_ns - event.at_ns for event in _net(unreliable=unreliable).of(RpcDelayed)]
        for unreliable in (False, True)
    )
    assert max(calm) <= (CALM_MS + 0.5) * MS
    very_late = [ns for ns in rough if ns > 300 * MS]
    assert 0 < len(very_late) < MANY * VERY_LATE
    assert max(very_late) <= (VERY_LATE_MS[1] + 0.5) * MS


def test_without_weather_nothing_is_late() -> None:
    """Tests that count messages have none."""
    net = Net()
    for _ in range(MANY):
        net.send()
    net.run()
    assert net.of(RpcDelayed) == net.of(RpcDuplicated) == []
