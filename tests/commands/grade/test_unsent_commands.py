"""A server that applies a command which nothing has brought to it is found; every doubt counts for the lab."""

import msgspec
import pytest

from raftkit.commands.grade.course_tests.message_check import UnsentCommands
from raftkit.runner.gotest.tracing import taps

NETWORK = taps.Configured(0, "Reliable", [1, True])


def make(number, me, saved=0):
    """The end from each server to server N has the address N."""
    return taps.Making(0, number, me, [0, 1, 2], saved, 0, 0)


def start(command=101):
    return taps.StartReturned(0, 0, 0, command, 1, 1, True)


def send(args, *, server=0, to=1):
    return taps.Sent(0, 1, server, 0, to, "Raft.Append", msgspec.Raw(msgspec.msgpack.encode(args)))


def reply(value):
    return taps.Replied(0, 1, 0, msgspec.Raw(msgspec.msgpack.encode(value)))


def take(command=101, server=1):
    return taps.TookCommand(0, server, 1, command)


def read(*run):
    return UnsentCommands([NETWORK, make(0, 0), make(1, 1), make(2, 2), *run])


ENTRIES = {"Term": 1, "Entries": [{"Term": 1, "Command": 101}]}
OPERATION = {"Key": "k7", "Value": "", "Id": 5}


@pytest.mark.parametrize(
    "run",
    [
        pytest.param([start(), take()], id="no-message"),
        pytest.param([taps.StartReturned(0, 1, 0, 101, -1, 1, False), start(), take()], id="refused-start"),
        pytest.param([start(), send({"Term": 1, "Kind": "heartbeat"}), take()], id="only-heartbeats"),
        pytest.param([start(), send(ENTRIES, to=2), take()], id="sent-to-another"),
        pytest.param([start(), take(), send(ENTRIES)], id="sent-too-late"),
        pytest.param([start("x1"), start("y2"), send({"Command": "y2"}), take("x1")], id="another-command"),
        pytest.param([start(OPERATION), send({"Id": 5}), take(OPERATION)], id="only-its-id"),
    ],
)
def test_a_command_without_a_message_is_found(run):
    assert (
        read(*run).first
        == "server 1 applied the command at index 1, although it had not received that command"
    )


def test_a_server_that_has_saved_nothing_knows_nothing_after_a_crash():
    found = read(start(), send(ENTRIES), make(3, 1), take(server=3)).first
    assert found.endswith("since it restarted with no persisted state")


@pytest.mark.parametrize(
    "run",
    [
        pytest.param([start(), send(ENTRIES), take()], id="in-a-request"),
        pytest.param([start(), send({"Term": 1}, server=1, to=0), reply(ENTRIES), take()], id="in-a-reply"),
        pytest.param([start(), send(ENTRIES), make(3, 1, saved=80), take(server=3)], id="saved"),
        pytest.param(
            [start(), send(ENTRIES), make(3, 1), taps.Delivered(0, 1, 3), take(server=3)], id="on-its-way"
        ),
        pytest.param([start(), send({"Entries": b"\x1f\x8b"}), take()], id="compressed"),
        pytest.param([start(), send({"Entries": "W3siMTAxIn1d"}), take()], id="as-text"),
        pytest.param([start(), send({"Entries": {}}), take()], id="private-fields"),
        pytest.param([start(), send(ENTRIES, to=99), take()], id="unknown-end"),
        pytest.param(
            [start(OPERATION), send({"Ids": [5], "Keys": ["k7"]}), take(OPERATION)], id="in-columns"
        ),
    ],
)
def test_a_command_that_may_have_come_by_a_message_is_not(run):
    commands = read(*run)
    assert (commands.first, commands.judged) == ("", 1)


@pytest.mark.parametrize(
    "run",
    [
        pytest.param([take(server=0), start()], id="its-own-before-start-returns"),
        pytest.param([start(), take("no-op")], id="never-started"),
    ],
)
def test_a_command_that_no_other_server_was_given_is_not_judged(run):
    commands = read(*run)
    assert (commands.first, commands.judged) == ("", 0)


def test_nothing_is_judged_on_a_network_that_the_taps_do_not_know():
    assert UnsentCommands([make(0, 0), make(1, 1), start(), take()]).judged == 0
