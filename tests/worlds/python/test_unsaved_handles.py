"""A Raft that pickles all of its fields must not save the simulation along with them."""

import pytest


@pytest.mark.parametrize(("field", "name"), [("persister", "a persister"), ("apply_ch", "an apply channel")])
def test_what_the_tester_has_given_cannot_be_pickled(hand, field, name):
    world = hand(f"def begin(self): pickle.dumps(self.{field})", before="import pickle")
    world.create()
    [raised] = world.raised()
    assert f"{name} stays with its server" in raised.summary
