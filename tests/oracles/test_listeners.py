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
from raftkit.oracles.shared.record import Record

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
    """Leaders without a majority would be a breach, but one of the replies could not be read."""
    oracle = ORACLES["elected"]()
    oracle.record = Record(schedule=8)  # later ones go on
    assert isinstance(oracle, GivesUp)
    calls = []
    oracle.on_done = lambda: calls.append(oracle.gave_up)
    history = History()
    history.vote(0, 1, term=1)
    history.reply(history.stand(0, 2, term=1), reply="perhaps")
    history.leads(2, term=1)
    show(oracle, history.events)
    assert calls == ["a reply to RequestVote"]
