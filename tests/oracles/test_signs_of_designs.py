"""Messages that only look like a transfer, a withheld change or a leader without votes do not count as one."""

import pytest
from history import History

from raftkit.model import MS, SECOND, Configuration, Quorum
from raftkit.oracles.must_happen._run_state import RunState
from raftkit.oracles.must_happen._sound_designs import Transfers, UnsentChanges
from raftkit.trace import ChangeAsked


class Timed(History):
    """A history whose clock the test sets."""

    now = 0


@pytest.mark.parametrize(("apart_ns", "is_transfer"), [(100 * MS, False), (2 * SECOND, True)])
def test_a_message_that_comes_all_the_time_tells_no_server_to_stand(apart_ns, is_transfer):
    history, transfers = Timed(), Transfers()
    for _ in range(2):
        history.now += apart_ns
        history.deliver(history.send(0, 1, "nudge", term=1))
    history.stand(1, 2, 2)
    assert any(transfers.shows(event, leader=0) for event in history.events) is is_transfer


@pytest.mark.parametrize(("entries", "is_unsent"), [([], True), (b"packed", False)])
def test_an_unreadable_request_may_carry_a_change_only_if_it_has_entries(entries, is_unsent):
    history, changes = Timed().append(0, 1, 1, entries=[(1, "a")]), UnsentChanges()
    history.add(ChangeAsked(history.now, 0, 1, Configuration((0, 1))))
    history.now += SECOND
    history.send(0, 1, "append_entries", term=1, entries=entries)
    assert any(changes.shows(event, {1: ["a"]}) for event in history.events) is is_unsent


@pytest.mark.parametrize(("target", "term", "is_probe"), [(0, 0, True), (1, 0, False), (0, 1, False)])
def test_a_server_that_probes_itself_in_term_0_has_not_made_itself_leader(target, term, is_probe):
    history, state = History(), RunState(Quorum.of_size(3))
    history.send_append(0, target, term, (0, 0), [])
    for event in history.vote(0, 1, term).events:
        state.note(event)
    assert state.may_be_elected(0, term) is is_probe
