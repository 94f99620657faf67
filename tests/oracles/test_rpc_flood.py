"""``rpc_flood`` convicts a loop without pause, and nobody else."""

import pytest

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES, RpcFlood
from raftkit.oracles.rpc_flood import BUDGET, MORE_FOR_EACH_COMMAND
from raftkit.trace import RpcAnswered, RpcSent, Started

SECOND = 1_000_000_000


def _sent(at_ns: int, source: int = 0) -> RpcSent:
    return RpcSent(at_ns, 1, source, 1, "append_entries", 10, None)


def test_it_is_on_in_every_run() -> None:
    """The table is what a run subscribes."""
    assert ORACLES["rpc_flood"] is RpcFlood


def test_one_call_more_than_the_budget_in_a_lab_second_is_a_flood() -> None:
    """The error carries who, how many, when and what."""
    oracle = RpcFlood()
    for count in range(BUDGET):
        oracle(_sent(3 * SECOND + count))
    with pytest.raises(RunFailed) as caught:
        oracle(_sent(4 * SECOND - 1))
    failure = caught.value.failure
    assert failure.kind == "RpcFlood"
    assert failure.summary == "server 0 sends RPCs without pause, more than 2500 in one second"
    assert failure.observed.startswith(
        f"{BUDGET + 1} RPCs in the second that began at t=3s; the last one was AppendEntries"
    )


def test_a_leader_with_many_commands_may_send_more() -> None:
    """Only in the second in which it accepts them."""
    oracle = RpcFlood()
    more = 100 * MORE_FOR_EACH_COMMAND
    for index in range(100):
        oracle(Started(index, 0, index, index + 1, 1, True))
    for count in range(BUDGET + more):
        oracle(_sent(count))
    with pytest.raises(RunFailed):
        oracle(_sent(SECOND - 1))
    for count in range(BUDGET):
        oracle(_sent(SECOND + count))
    with pytest.raises(RunFailed):
        oracle(_sent(2 * SECOND - 1))


@pytest.mark.parametrize("spread", ["over-two-seconds", "over-servers", "answers"])
def test_as_much_traffic_spread_out_is_none(spread: str) -> None:
    """The same number of events in a shape that sane implementations come near."""
    oracle = RpcFlood()
    for count in range(2 * BUDGET):
        if spread == "over-two-seconds":
            oracle(_sent(count * SECOND // BUDGET))
        elif spread == "over-servers":
            oracle(_sent(count, source=count % 2))
        else:
            oracle(RpcAnswered(count, 1, 0, 1, "append_entries"))
