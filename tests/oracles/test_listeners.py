"""How oracles are shown events, and when no longer."""

from history import History, show

from raftkit.oracles import (
    ORACLES,
)


def test_who_has_given_up_is_shown_nothing_more() -> None:
    oracle = ORACLES["commit_safety"]()
    calls = []
    oracle.on_done = lambda: calls.append(oracle.gave_up)
    history = History()
    for _ in range(2):
        history.send(0, 1, "AppendEntries", Term=1, Packed=[1, 2])
    show(oracle, history.events)
    assert calls == ["AppendEntries"]
