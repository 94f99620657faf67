"""A wrong commit is reported by the rule that it breaks, and at the server that has broken it."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import CommitSafety


def failure_of(history):
    with pytest.raises(RunFailed) as caught:
        judge(CommitSafety(), history)
    return caught.value.failure


@pytest.mark.parametrize(("vouched", "blamed"), [(1, 0), (2, 1)])
def test_a_false_success_excuses_the_leader_only_up_to_its_index(vouched, blamed):
    history = History().vote(0, 1, 1)
    history.send_append(0, 1, 1, (0, 0), [(1, "a"), (1, "b")])  # it never arrives
    history.append(0, 1, 1, (vouched, 1)).send_append(0, 2, 1, (2, 1), [], commit=2)
    failure = failure_of(history)
    assert failure.servers[0] == blamed
    assert (failure.kind == "CommittedWithoutMajority") is (blamed == 0)
