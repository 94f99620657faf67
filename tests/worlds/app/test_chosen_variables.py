"""What a watched run is evidence for, and what its lines may put into an adapter. No app runs here."""

import json

import pytest

from raftkit.commands.new_app_adapter._variables import choose_getters
from raftkit.commands.new_app_adapter._watched_run import WatchedRun
from raftkit.model import SECOND
from raftkit.model.log_topics import WATCH_TOPIC
from raftkit.trace import Logged, RpcSent, ServerCreated


def leader_from_the_start(path):
    """Server 0 leads term 0 for ever. The variable begins at -1, and then is 0 on all servers."""
    facts = [(server, ["set", path, ["int", -1]]) for server in range(3)]
    facts += [(server, ["rests", None, None]) for server in range(3)]
    facts += [(server, ["set", path, ["int", 0]]) for server in range(3)]
    facts += [(0, ["append", 0, None]), *((server, ["rests", None, None]) for server in range(3))]
    return WatchedRun([Logged(0, server, WATCH_TOPIC, json.dumps(fact), {}) for server, fact in facts], 1)


@pytest.mark.parametrize(("path", "is_chosen"), [
    ('self.find("Node").election_term', True),
    ('self.find("Node").commit_index', False),
    ('self.find("Node").term; print(1).term', False),
    ('self.find("Node").__class__.term', False),
], ids=["its name agrees", "one term proves nothing", "code", "a special name"])  # fmt: skip
def test_the_term_needs_evidence_and_a_plain_path(path, is_chosen):
    assert choose_getters(leader_from_the_start(path)) == ({"term": path} if is_chosen else {})


def test_unknown_messages_still_show_slow_timers():
    events = [ServerCreated(0, 1, 1, 0, 0), RpcSent(5 * SECOND, 1, 1, 2, "bytes", 9, "")]
    assert WatchedRun(events, 1).fitting_factor == 10
