"""Sound ways to number the beginning of a log raise no alarm, and hide no bug."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES
from raftkit.trace import ServerCreated


def elected() -> History:
    return History().vote(0, 1, term=2).start(0, "a", 1, 2)


def judge_by_all(history: History) -> None:
    for name in (name for name, oracle in ORACLES.items() if oracle.judges_safety):
        judge(ORACLES[name](), history)


@pytest.mark.parametrize("placeholder", [(0, 0), (0, None), (-1, None), (1, "dummy"), (2, None)])
@pytest.mark.parametrize("prev_term", [-1, 0, 2])
def test_a_placeholder_at_index_0_may_be_sent(placeholder: tuple[int, object], prev_term: int) -> None:
    history = elected().append(0, 1, 2, (-1, prev_term), [placeholder], saves=False)
    history.append(0, 1, 2, (0, placeholder[0]), [(2, "a")]).append(
        0, 2, 2, (-1, prev_term), [placeholder, (2, "a")]
    )
    judge_by_all(history.apply(0, 1, "a").restart(1))


def test_a_placeholder_does_not_shift_the_indexes() -> None:
    history = elected().append(0, 1, 2, (-1, -1), [(0, None)]).apply(0, 1, "a")
    with pytest.raises(RunFailed, match="commits index 1 without a majority"):
        judge(ORACLES["commit_safety"](), history)


def test_a_heartbeat_with_index_minus_1_does_not_shift_the_indexes() -> None:
    history = elected().append(0, 1, 2, (-1, -1)).append(0, 1, 2, (0, 0), [(2, "a")], answered=False)
    with pytest.raises(RunFailed, match="commits index 1 without a majority"):
        judge(ORACLES["commit_safety"](), history.append(0, 2, 2, (-1, -1)).apply(0, 1, "a"))


def test_only_index_0_can_be_a_placeholder() -> None:
    with pytest.raises(RunFailed, match="term 0 at index 1"):
        judge_by_all(elected().append(0, 1, 2, (-1, -1), [(0, None), (0, "a")]))


@pytest.mark.parametrize("prev", [-1, 0])
def test_the_term_in_front_of_the_first_entry_may_be_anything(prev: int) -> None:
    history = elected().append(0, 1, 2, (prev, -1), [(2, "a")])
    judge_by_all(history.vote(1, 2, term=3).append(1, 2, 3, (prev, 3), [(2, "a")]))


@pytest.mark.parametrize("commit", [0, 1], ids=["index", "count"])
def test_a_log_from_0_may_send_its_commit_index_as_a_count(commit: int) -> None:
    history = elected().append(0, 1, 2, (-1, -1), [(2, "a")]).append(0, 1, 2, (0, 2), commit=commit)
    judge_by_all(history.apply(1, 1, "a"))


def test_a_log_from_0_may_not_commit_more_than_a_majority_has() -> None:
    history = elected().append(0, 1, 2, (-1, -1), [(2, "a")]).append(0, 1, 2, (0, 2), commit=2)
    with pytest.raises(RunFailed, match="without a majority"):
        judge_by_all(history)


def test_first_index_is_not_advised_for_an_entry_that_a_leader_has_sent() -> None:
    history = elected().append(0, 1, 2, (0, 0), [(2, "a")]).append(0, 2, 2, (1, 2), [(2, "b")])
    with pytest.raises(RunFailed) as caught:
        judge(ORACLES["consistency_check"](), history)
    assert (caught.value.failure.kind, caught.value.failure.advice) == ("AcceptedOnAnotherLog", "")


def test_an_entry_that_all_have_from_the_start_needs_no_leader() -> None:
    def sending(*entries):
        history = History().add(ServerCreated(0, 0, 1, 0, 0, first_index=2))
        return history.vote(0, 1, term=2).append(0, 1, 2, (0, 0), list(entries))

    judge_by_all(sending((1, "members"), (2, "a")))
    with pytest.raises(RunFailed, match="term 1 at index 2"):
        judge_by_all(sending((1, "members"), (1, "a")))
