"""Words, views and the bytes of HTTP."""

import json
import pickle
from dataclasses import make_dataclass

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raftkit.simulator import Wait
from raftkit.worlds.app._http import served_bytes, split_message, to_bytes
from raftkit.worlds.app._network import AppReply, AppRequest, host_and_port
from raftkit.worlds.app._views import request_view, title_of
from raftkit.worlds.app._words import command_of, find_word, word_of

Slotted = make_dataclass("Slotted", ["term", "op"], slots=True)
WORD = word_of(101, 7)


@pytest.mark.slow
@given(
    st.integers(-(2**63), 2**63) | st.text() | st.lists(st.text(), max_size=3),
    st.sampled_from(["", "9", "rk", " "]),
)
def test_a_command_is_found_again_in_an_entry_of_any_form(command, beside):
    word = word_of(command, 12)
    assert word.isalnum()
    for entry in beside + word + beside, (3, {word: 1}), pickle.dumps([word]), Slotted(1, json.dumps([word])):
        assert command_of(find_word(entry)) == command


def test_the_search_for_a_word_does_not_enter_raftkits_objects():
    assert find_word(Slotted(1, Slotted(1, WORD))) == WORD
    assert find_word(Slotted(1, Wait(WORD))) is None


@pytest.mark.parametrize("damaged", ["rk1n3x10", "rk1n2xab", "rk1h2xzz", "rk1h2xc1"])
def test_a_damaged_word_is_no_command(damaged):
    assert command_of(find_word(damaged)) == damaged


@pytest.mark.parametrize(
    ("entries", "shown"),
    [
        ([{"Term": 2, "op": f"SET k {WORD}"}, {"Term": 2, "op": "NO-OP"}], [{"term": 2, "command": 101}, {"term": 2, "command": None}]),
        ([[2, ["set", WORD]]], [[2, 101]]),
        ([json.dumps([2, WORD])], [[2, 101]]),
        ([{"t": 2, "k": "k", "v": WORD}], [{"t": 2, "command": 101}]),
    ],
)  # fmt: skip
def test_the_oracles_see_terms_commands_and_raftkits_numbers(entries, shown):
    assert request_view({"leaderId": "node2", "entries": entries}, 1) == {"leaderId": 1, "entries": shown}


def test_a_call_is_named_by_its_path():
    paths = "/raft.v1.Raft/RequestVote", "/v1/request-vote/node2?term=1", "/"
    assert [*map(title_of, paths)] == ["RequestVote", "request_vote", "request"]


def test_all_names_of_this_machine_are_one():
    addresses = "dns:///LOCALHOST:1", "[::]:1", "0.0.0.0:1", "http://127.0.0.1:1/", "ipv4:127.0.0.1:1"
    assert {*map(host_and_port, addresses)} == {("localhost", 1)}
    assert host_and_port("node1") is None


@given(st.binary(max_size=40))
def test_a_message_is_whole_only_with_its_last_byte(body):
    data = to_bytes(AppRequest("PUT", "/k", [], body))
    assert split_message(data)[2] == body
    assert not any(split_message(data[:end]) for end in range(len(data)))
    assert served_bytes(to_bytes(reply := AppReply(409, [("x-a", "b: c")], body)))[0] == reply


@given(st.lists(st.binary(min_size=1)), st.binary())
def test_chunks_are_joined_and_garbage_raises_nothing(chunks, garbage):
    head = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
    data = head + b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in chunks)
    assert split_message(data) is None
    assert split_message(data + b"0\r\n\r\n")[2] == b"".join(chunks)
    assert all(type(served_bytes(each)[0]) is AppReply for each in (garbage, head + garbage))
