"""A candidate crashes, and then gives the vote of its term to another. That is wrong only if it had voted."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES
from raftkit.trace import SaveFailed, StateRead


def history_of(story: str) -> History:
    history, term = History(), 1
    for step in story.split():
        match step:
            case "saves":
                history.save(1)
            case "fails":
                history.add(SaveFailed(history.now, 1))
            case "stands":
                term += 1
                history.stand(1, 0, term)
            case "leads":
                history.append(1, 0, term)
            case "waits":
                for _ in range(100):
                    history.add(StateRead(history.now, 0, 1, False))
    return history.restart(1).vote(2, 1, term)


@pytest.mark.parametrize(
    "story",
    [
        "saves waits stands",
        "saves waits stands fails",
        "saves stands fails",
        "stands saves waits stands",
        pytest.param("stands saves waits " * 2 + "saves stands", id="another save is just before by chance"),
        pytest.param("stands saves", id="the disk may have written an older state"),
    ],
)
def test_a_vote_that_may_be_unsaved_is_free_again(story: str) -> None:
    judge(ORACLES["one_vote"](), history_of(story))


@pytest.mark.parametrize(
    "story",
    [
        "saves stands",
        "stands saves waits",
        "saves waits stands leads",
        "saves stands saves fails",
        pytest.param("saves stands saves stands saves waits stands", id="one thread is late"),
    ],
)
def test_a_vote_that_was_saved_or_counted_stays_given(story: str) -> None:
    with pytest.raises(RunFailed) as raised:
        judge(ORACLES["one_vote"](), history_of(story))
    assert raised.value.failure.kind == "VotedTwice"
