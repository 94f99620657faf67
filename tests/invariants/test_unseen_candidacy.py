"""An app can stand and win between two looks at its fields, so only a vote for another server proves that it did not."""

from types import SimpleNamespace

import pytest

from raftkit.invariants.rules import elections


@pytest.mark.parametrize(("vote", "says_never"), [(None, False), (elections.NOBODY, False), (1, True)])
def test_a_winner_is_said_not_to_have_stood_only_if_it_voted_for_another(monkeypatch, vote, says_never):
    monkeypatch.setattr(elections, "_miscounted_reply", lambda *_: "")
    history = SimpleNamespace(voters=lambda server, *_: {server})
    life = SimpleNamespace(states_in=lambda *_: [])
    win = SimpleNamespace(
        server=2, who="S2", when="at t=1s", position=9, life=life, state=SimpleNamespace(vote=vote)
    )
    assert ("never a candidate" in elections._elected_without_majority(history, win, 4).text) is says_never
