"""What a watched run is evidence for, and what its lines may put into an adapter. No app runs here."""

import json

import pytest

from raftkit.commands.new_app_adapter._variables import choose_getters
from raftkit.commands.new_app_adapter._watched_run import WatchedRun
from raftkit.model import MS, SECOND
from raftkit.model.log_topics import WATCH_TOPIC
from raftkit.trace import Disconnected, Logged, RpcSent, ServerCreated
from raftkit.worlds.app._watched_server import _summary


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


def commands_and_a_cut(commit_name, last_command, log_kind="list"):
    """Server 0 leads, commits each command at once, and is cut off. The followers never learn of a commit."""
    events = []

    def look(at_ms, server, length, commit, *occasion):
        commands = range(1, length + 1)
        values = {"log": [log_kind, [length, *commands]], "last_log_index": ["int", length], commit_name: ["int", commit]}  # fmt: skip
        facts = [["set", f'self.find("Node").{name}', value] for name, value in values.items() if name]
        events.extend(
            Logged(at_ms * MS, server, WATCH_TOPIC, json.dumps(fact), {}) for fact in [*facts, occasion]
        )

    for length in range(4):
        for server in range(3):
            look(1000 * length, server, length, 0 if server else length, "rests", None, None)
        for heartbeat in range(1, 9):
            look(1000 * length + 100 * heartbeat, 0, length, length, "append", 1, length)
    events.append(Disconnected(3900 * MS, 0))
    look(4000, 0, last_command, 3, "rests", None, None)
    return WatchedRun(events, 1)


@pytest.mark.parametrize(("name", "last_command", "chosen"), [
    ("wug", 4, 'self.find("Node").wug'),
    ("wug", 3, 'self.find("Node").wug'),
    ("", 4, None),
], ids=["only the leader commits", "no command gets in during the cut", "the commit index is hidden"])  # fmt: skip
def test_the_index_of_the_last_entry_is_not_taken_for_the_commit_index(name, last_command, chosen):
    getters = choose_getters(commands_and_a_cut(name, last_command))
    assert (getters["log"], getters.get("commit_index")) == ('self.find("Node").log', chosen)


@pytest.mark.parametrize(("log", "is_chosen"), [({1: "a", "2": "b"}, True), ({"term": 1, "logs/1": "a"}, False)])  # fmt: skip
def test_a_dictionary_is_a_log_only_if_its_keys_are_indexes(log, is_chosen):
    kind, _ = _summary(log)
    assert ("log" in choose_getters(commands_and_a_cut("wug", 4, kind))) is is_chosen
