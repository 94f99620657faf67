"""How oracles are shown events, and when no longer."""

import pytest
from history import History, show

from raftkit.oracles import (
    ORACLES,
    ChecksRetainedEntries,
    JudgesAtEnd,
    MakesRemarks,
    MayAbstain,
    ReadsTheRecord,
    StopsListening,
    Warns,
    offers,
)
from raftkit.oracles.shared.by_kind import GivesUp

OFFERS = (
    ChecksRetainedEntries,
    JudgesAtEnd,
    MakesRemarks,
    MayAbstain,
    ReadsTheRecord,
    StopsListening,
    Warns,
)


@pytest.mark.parametrize("what", OFFERS)
def test_what_an_oracle_offers_depends_on_its_class_alone(what: type) -> None:
    """So it is asked once for each class."""
    for make in ORACLES.values():
        assert offers(make(), what) == offers(make(), what) == isinstance(make(), what)


def test_who_has_given_up_is_shown_nothing_more() -> None:
    oracle = ORACLES["commit_safety"]()
    assert isinstance(oracle, GivesUp)
    calls = []
    oracle.on_done = lambda: calls.append(oracle.gave_up)
    history = History()
    for _ in range(2):
        history.send(0, 1, "AppendEntries", Term=1, Packed=[1, 2])
    show(oracle, history.events)
    assert calls == ["AppendEntries"]
