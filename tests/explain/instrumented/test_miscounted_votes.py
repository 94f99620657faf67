"""After a partition, a candidate can get a refusal and a vote of earlier terms at once."""

from unittest.mock import Mock

from raftkit.explain.instrumented import inputs


def old_reply(term, is_granted):
    call = Mock(term=term, target=1, accepts=lambda _: is_granted)
    return Mock(answered=call, position=term, at_ns=0, state=Mock(term=6))


def test_an_old_vote_is_blamed_before_an_old_refusal(monkeypatch):
    monkeypatch.setattr(inputs, "Execution", lambda *_: Mock(after=lambda *_: [Mock(number=1)]))
    life = Mock(received=[old_reply(3, False), old_reply(4, True)])
    win = Mock(position=9, state=Mock(role=inputs.LEADER, term=6), life=life)
    first, second = inputs._miscounted_votes(Mock(), Mock(step=Mock(place=win), tested={1}))
    assert "a vote of term 4" in first.text
    assert "a vote" not in second.text
