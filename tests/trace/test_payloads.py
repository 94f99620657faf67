"""A lab's message may be JSON or a pickle. The checks get its content, and commands and snapshots stay as they are."""

import json
import os
import pickle
from collections import namedtuple

import pytest

from raftkit.cluster.network import NameTranslator
from raftkit.support.payloads import DEEPEST, LARGEST_MESSAGE, content_of, read_pickle
from raftkit.trace import RpcSent, decode_for_display
from raftkit.trace.calls import may_hold_entries, read_request
from raftkit.worlds.python._rpc_codec import view_of

Entry = namedtuple("Entry", "term command")
COMMAND = '{"op": "put", "term": 9}'
APPEND = {"term": 2, "prev_log_index": 4, "prev_log_term": 1, "entries": [{"term": 2, "command": COMMAND}]}


def view(message):
    """Return what the harness gets from a world."""
    return decode_for_display(view_of(pickle.dumps(message, 5), message))


@pytest.mark.parametrize("wrap", [lambda payload: payload, lambda payload: {"Body": payload}])
@pytest.mark.parametrize(
    "payload",
    [
        json.dumps(APPEND),
        json.dumps(APPEND).encode() + b"\n",
        pickle.dumps(APPEND, 2),
        pickle.dumps(APPEND | {"entries": [Entry(2, COMMAND)]}),
    ],
)
def test_a_request_is_decoded_but_not_its_commands(wrap, payload):
    assert NameTranslator().request("append_entries", view(wrap(payload))) == ("append_entries", APPEND)


@pytest.mark.parametrize("message", [COMMAND, {"command": COMMAND}])
def test_a_command_in_another_rpc_stays_text(message):
    assert NameTranslator().request("forward", view(message)) == ("forward", message)
    assert NameTranslator().reply("forward", view(message), "forward") == message


def test_a_pickle_in_another_rpc_may_be_a_snapshot():
    assert may_hold_entries(NameTranslator().reply("fetch", view(pickle.dumps({"a": 1})), "fetch"))


@pytest.mark.parametrize(
    "message",
    [
        pytest.param('{"term": 1', id="cut"),
        pytest.param('{"term": 1} and more', id="a tail"),
        pytest.param("101", id="a number"),
        pytest.param({"term": 1, "data": "[1]"}, id="two fields"),
        pytest.param("[" * (DEEPEST + 1) + "]" * (DEEPEST + 1), id="deep"),
        pytest.param("[" * 100_000, id="deeper than the stack"),
        pytest.param(json.dumps(["x" * LARGEST_MESSAGE]), id="large"),
        pytest.param(json.dumps([2**100]), id="a huge number"),
        pytest.param(json.dumps(["\ud800"]), id="a lone surrogate"),
        pytest.param(pickle.dumps(APPEND)[:-3], id="a cut pickle"),
        pytest.param(pickle.dumps(APPEND) * 2, id="two pickles"),
        pytest.param(pickle.dumps([[[[0] * 999] * 999] * 999] * 999), id="many values"),
    ],
)
def test_anything_else_stays_as_it_is(message):
    assert content_of(view(message)) == message


@pytest.mark.parametrize("protocol", range(2, pickle.HIGHEST_PROTOCOL + 1))
def test_bytes_are_bytes_in_each_protocol(protocol):
    message = {"snapshot": b"\xffstate", "empty": b""}
    assert read_pickle(pickle.dumps(message, protocol), may_be_cut=False).value == message


def test_the_harness_reads_no_pickle():
    assert content_of(pickle.dumps(APPEND)) == pickle.dumps(APPEND)


def test_a_world_runs_no_pickle(tmp_path):
    class MakesFolder:
        def __reduce__(self):
            return os.makedirs, (str(tmp_path / "made"),)

    view(pickle.dumps(MakesFolder()))
    assert not (tmp_path / "made").exists()


@pytest.mark.parametrize(
    ("snapshot", "index"),
    [
        ("c3RhdGU=", 4),
        ({"data": "c3RhdGU="}, 4),
        ([115, 116], 4),
        ([-115, 116], 4),
        ({"index": 4, "state": [115, 116]}, 4),
        ([9, 1, b"state"], 4),
        ("", None),
        ([0, 0, b""], None),
        ({"match": [1, 2]}, None),
    ],
)
def test_a_snapshot_in_front_of_the_entries_may_be_text_or_numbers(snapshot, index):
    args = APPEND | {"snapshot": snapshot, "last_included_index": 4}
    assert read_request(RpcSent(0, 1, 0, 1, "append_entries", 10, args)).snapshot_index == index


@pytest.mark.parametrize(
    ("extra", "may_be_snapshot"),
    [
        ({"metadata": {"acked": [0, 1, 2]}}, False),
        ({"meta_data": {"trace": "a1b2"}}, False),
        ({"data": {"servers": [0, 1, 2]}}, False),
        ({"data": {"state": [0, 1, 2]}}, True),
    ],
)
def test_metadata_beside_the_entries_is_no_snapshot(extra, may_be_snapshot):
    call = read_request(RpcSent(0, 1, 0, 1, "append_entries", 10, APPEND | extra))
    assert call.may_bring_data is may_be_snapshot
