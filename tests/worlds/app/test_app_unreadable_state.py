"""An app's variables may be unreadable in the middle of a change, but not after it. No app runs here."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from raftkit.errors import ContractError
from raftkit.worlds.app._getters import Getters
from raftkit.worlds.app._state import AppState


@pytest.fixture
def app():
    """An app in which a running thread has just set the term to None."""
    app = SimpleNamespace(
        term=1,
        server=Mock(peers=[0, 1, 2], incarnation=1),
        thread=Mock(done=False, waits_for=None, on_park=None),
    )
    app.server.shared.cut_logs = {}
    adapter = SimpleNamespace(
        term=lambda: app.term, is_leader=lambda: False, log=list, commit_index=lambda: 0
    )
    getters = Getters(adapter, Mock(find_snapshot_index=lambda: None))
    app.state = AppState(app.server)
    app.state.begin(getters, getters.try_read(), 0)
    app.term = None
    app.state.after_step(app.thread)
    return app


def test_a_term_that_is_back_when_its_thread_ends_is_no_mistake(app):
    app.term, app.thread.done = 2, True
    app.state.after_step(app.thread)
    assert app.state.get_state() == (2, False)
    app.server.report.assert_not_called()


def test_a_term_that_stays_unreadable_is_reported(app):
    app.thread.done = True
    app.state.after_step(app.thread)
    (error,) = app.server.report.call_args.args
    assert isinstance(error, ContractError)
    assert "its type is NoneType, and not int" in error.found
