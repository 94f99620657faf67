"""Decoding the bytes on a socket, naming the message, and finding the request that it answers."""

import enum
import json
import os
import pickle
from dataclasses import dataclass
from typing import NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftkit.support.payloads import DEEPEST, LARGEST_MESSAGE
from raftkit.worlds.app.sockets._calls import OpenRequest, OpenRequests, decode_first
from raftkit.worlds.app.sockets._message import read_message

KEYS = st.text('ab{"é\n', max_size=4)
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | KEYS,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(KEYS, inner, max_size=3),
    max_leaves=6,
)
MESSAGES = st.dictionaries(KEYS, VALUES, max_size=4)
FORMATS = st.sampled_from(
    [
        lambda each: json.dumps(each, ensure_ascii=False).encode(),
        pickle.dumps,
        lambda each: pickle.dumps(each, 2),
    ]
)
FRAMES = st.sampled_from([
    lambda body: body,
    lambda body: body + b"\n",
    lambda body: b"VOTE " + body + b"\r\n",
    lambda body: b"%-10d" % len(body) + body,
    lambda body: len(body).to_bytes(2) + body,
    lambda body: len(body).to_bytes(4) + body,
    lambda body: len(body).to_bytes(8, "little") + body,
    lambda body: (len(body) + 5).to_bytes(4) + b"VOTE " + body,
])  # fmt: skip


@pytest.mark.slow
@given(MESSAGES, FORMATS, FRAMES, st.integers(min_value=0))
def test_a_message_is_found_when_it_is_whole(message, encode, frame, cut):
    data = frame(encode(message))
    for written in (data, data + data):
        decoded = decode_first(written)
        assert (decoded.size, decoded.value) == (len(data), message)
    assert decode_first(data[: cut % len(data.rstrip())]) is None


@pytest.mark.slow
@given(MESSAGES, FORMATS, st.integers(min_value=0), st.binary(min_size=1, max_size=9))
def test_damaged_bytes_give_a_message_or_nothing(message, encode, place, damage):
    data = bytearray(encode(message))
    data[place % len(data) : place % len(data) + 1] = damage
    if decoded := decode_first(bytes(data)):
        assert 0 < decoded.size <= len(data)
        assert read_message(decoded.label, decoded.value).title


@pytest.mark.parametrize("encode", [pickle.dumps, lambda each: json.dumps(each).encode()])
def test_size_and_nesting_are_limited(encode):
    nested = json.loads("[" * DEEPEST + "]" * DEEPEST)
    assert decode_first(encode(nested)).value == nested
    assert decode_first(encode([nested])) is None
    assert decode_first(encode(["a" * (LARGEST_MESSAGE - 100)]))
    assert decode_first(encode(["a" * LARGEST_MESSAGE])) is None


def test_a_small_pickle_cannot_unfold_without_end():
    assert decode_first(pickle.dumps([[[[0] * 999] * 999] * 999] * 999)) is None


def test_a_pickle_is_never_run(tmp_path):
    class MakesFolder:
        def __reduce__(self):
            return os.makedirs, (str(tmp_path / "made"),)

    assert decode_first(pickle.dumps(MakesFolder())).label == "makedirs"
    assert not list(tmp_path.iterdir())


Kind = enum.Enum("Kind", "VOTE APPEND")


class Entry(NamedTuple):
    term: int
    command: str


@dataclass(slots=True)
class Append:
    kind: Kind
    entries: list


def test_pickled_objects_show_their_names():
    decoded = decode_first(pickle.dumps(Append(Kind.APPEND, [Entry(1, "a")])))
    assert decoded[1:] == ("Append", {"kind": "APPEND", "entries": [{"term": 1, "command": "a"}]})


@pytest.mark.parametrize(("label", "value", "title", "is_reply"), [
    ("", {"type": "VoteReq", "payload": {"term": 1, "lastLogTerm": 0}}, "request_vote", False),
    ("", {"term": 1, "entries": []}, "append_entries", False),
    ("", ["append", {"term": 1, "entries": [], "success": False}], "append_entries", False),
    ("PreVote", {"term": 1, "last_log_term": 0}, "pre_vote", False),
    ("", {"type": "vote", "term": 1, "granted": True}, "vote_reply", True),
    ("HEARTBEAT_ACK", {"term": 1}, "heartbeat_ack", True),
    ("", {"type": "hello"}, "hello", None),
])  # fmt: skip
def test_a_message_is_named(label, value, title, is_reply):
    message = read_message(label, value)
    assert (message.title, message.is_reply) == (title, is_reply)


YES = read_message("append_reply", {"term": 1, "success": True})
READER, WORKER = 10, 11


def read(requests, call, entries=1):
    message = read_message("append", {"term": 1, "prev_log_index": call, "entries": [0] * entries})
    requests.on_read(OpenRequest(call, 2, 0, message), READER, call)


def answered(requests, thread):
    request, is_certain = requests.take(YES, 2, 0, thread)
    return request.call if is_certain else None


def test_a_thread_answers_what_it_was_started_for():
    requests = OpenRequests()
    for call in (1, 2, 3):
        read(requests, call)
        requests.on_spawn(READER, 100 + call)
    assert [answered(requests, thread) for thread in (102, 103, 101)] == [2, 3, 1]


def test_a_thread_that_has_read_two_requests_may_answer_either():
    requests = OpenRequests()
    read(requests, 1)
    assert answered(requests, READER) == 1
    read(requests, 2)
    read(requests, 3)
    assert answered(requests, READER) is None


@pytest.mark.parametrize(
    ("entries", "thread", "call"), [(1, WORKER, 2), (0, WORKER, None), (1, WORKER + 1, None)]
)
def test_the_order_counts_only_for_one_worker_that_answers_such_requests(entries, thread, call):
    requests = OpenRequests()
    read(requests, 1)
    assert answered(requests, WORKER) == 1
    read(requests, 2, entries)
    read(requests, 3)
    assert answered(requests, thread) == call
