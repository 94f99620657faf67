"""Messages are understood by the names that people give them."""

import pytest

from raftkit.trace import RpcSent
from raftkit.trace.entry_cache import MOST_LISTS, ColumnCache
from raftkit.trace.messages import (
    AppendRequest,
    MessageKind,
    VoteRequest,
    field,
    flag,
    kind_of,
    number,
    parse_append_request,
    parse_vote_request,
)

APPEND = AppendRequest(3, 4, 2, (3, 3), ("x", "y"), 4)


@pytest.mark.parametrize(
    ("method", "kind"),
    [
        ("request_vote", MessageKind.REQUEST_VOTE),
        ("RequestVote", MessageKind.REQUEST_VOTE),
        ("Raft.RequestVote", MessageKind.REQUEST_VOTE),
        ("append_entries", MessageKind.APPEND_ENTRIES),
        ("handle_append_entries", MessageKind.APPEND_ENTRIES),
        ("heartbeat", MessageKind.APPEND_ENTRIES),
        ("InstallSnapshot", MessageKind.INSTALL_SNAPSHOT),
        ("Raft.AE", MessageKind.APPEND_ENTRIES),
        ("Raft.AppendEntry", MessageKind.APPEND_ENTRIES),
        ("Raft.AcceptAppendEntries", MessageKind.APPEND_ENTRIES),
        ("Raft.AcceptSnapshot", MessageKind.INSTALL_SNAPSHOT),
        ("ping", None),
        ("pre_vote", None),
        ("accept", None),
    ],
)
def test_a_method_is_known_by_its_name(method, kind):
    """However it is spelled."""
    assert kind_of(method) is kind


@pytest.mark.parametrize(
    "message",
    [
        pytest.param(
            {"term": 3, "prev_log_index": 4, "prev_log_term": 2, "leader_commit": 4,
             "entries": [{"term": 3, "command": "x"}, {"term": 3, "command": "y"}]}, id="snake",
        ),
        pytest.param(
            {"Term": 3, "PrevLogIndex": 4, "PrevLogTerm": 2, "LeaderCommit": 4,
             "Entries": [{"Term": 3, "Command": "x"}, {"Term": 3, "Command": "y"}]}, id="Go",
        ),
        pytest.param(
            {"term": 3, "prevLogIndex": 4, "prevLogTerm": 2, "leaderCommit": 4, "leaderId": 1,
             "entries": [{"term": 3, "cmd": "x", "index": 5}, {"term": 3, "cmd": "y", "index": 6}]}, id="camel",
        ),
        pytest.param(
            {"LeaderTerm": 3, "PrevLogIdx": 4, "PreLogTerm": 2, "commit": 4,
             "Logs": [{"Term": 3, "Command": "x"}, {"Term": 3, "Command": "y"}]}, id="published-labs",
        ),
        pytest.param(
            {"Team": 3, "IndexBeforeNewEntries": 4, "TermBeforeNewEntries": 2, "commit": 4,
             "NewEntries": [{"Term": 3, "Command": "x"}, {"Term": 3, "Command": "y"}]}, id="more-of-them",
        ),
    ],
)  # fmt: skip
def test_append_entries_is_understood(message):
    """Term, what comes before, entries and commit index."""
    assert parse_append_request(message) == APPEND


@pytest.mark.parametrize(
    "message",
    [
        pytest.param(None, id="nothing"),
        pytest.param([3, 4, 2], id="a tuple"),
        pytest.param(
            {"term": "3", "prev_log_index": 4, "prev_log_term": 2, "entries": []}, id="a text for a number"
        ),
        pytest.param(
            {"term": 3, "prev_log_index": 4, "prev_log_term": 2, "entries": [7]}, id="entries without a term"
        ),
        pytest.param(
            {"term": 3, "prev_log_index": True, "prev_log_term": 2, "entries": []}, id="a flag for a number"
        ),
        pytest.param({"t": 3, "p": 4, "q": 2, "e": []}, id="names of its own"),
    ],
)
def test_what_is_not_understood_is_not_judged(message):
    """No guesses."""
    assert parse_append_request(message) is None


def test_a_heartbeat_vouches_for_what_lies_before_it():
    """Without entries, or with null for none."""
    for entries in ([], None):
        append = parse_append_request(
            {"term": 3, "prev_log_index": 4, "prev_log_term": 2, "entries": entries}
        )
        assert append.last_index == 4


def columns(entries):
    read = parse_append_request({"term": 3, "prev_log_index": 0, "prev_log_term": 0, "entries": entries})
    return read and (read.terms, read.commands)


class CountedEntry(dict):
    reads = 0

    def __getitem__(self, key):
        self.reads += 1
        return super().__getitem__(key)


def test_an_entry_that_is_sent_again_is_read_once():
    log = [{"term": 1, "command": 0}, *(CountedEntry(term=1, command=number) for number in range(1, 60))]
    for length in (40, 60, 60, 30):
        assert columns(log[:length]) == ((1,) * length, tuple(range(length)))
    assert {entry.reads for entry in log[1:]} == {2}  # its term and its command


@pytest.mark.parametrize("place", [1, 20, 39])
def test_an_entry_that_replaces_an_equal_one_is_read_anew(place):
    log = [{"term": 1, "command": 1} for _ in range(40)]
    columns(log)
    log[place] = {"term": 1, "command": True}
    assert columns(log)[1][place] is True
    log[place] = {"term": True, "command": 1}
    assert columns(log) is None


def test_only_the_last_long_lists_are_remembered():
    cache = ColumnCache()
    logs = [[{} for _ in range(20)] for _ in range(MOST_LISTS + 1)]
    for log in logs:
        cache.remember(log, ((1,) * 20, (None,) * 20))
    assert [len(cache.known_prefix(log)[0]) for log in logs] == [0] + [20] * MOST_LISTS


def test_fields_have_types():
    """True is no number; 1 and 0 stand for true and false."""
    assert number({"term": True}, "term") is None
    assert flag({"VoteGranted": True}, "granted") is True
    assert [flag({"vote_granted": value}, "granted") for value in (1, 0, 2, "1")] == [True, False, None, None]


def test_a_vote_or_an_id_may_be_anybodys():
    """A vote may be yes or no, or say for whom."""
    assert [flag({"Vote": value}, "granted") for value in (True, 1)] == [True, None]
    assert [flag({"Accept": value}, "success") for value in (False, 0)] == [False, None]
    assert field({"id": 1}, "candidate") is None


def requests_a_vote(method="request_vote", **args):
    return RpcSent(0, 1, 2, 0, method, 10, args)


@pytest.mark.parametrize(
    "request_",
    [
        pytest.param(requests_a_vote(term=3, candidate_id=2, last_log_index=4, last_log_term=2), id="snake"),
        pytest.param(requests_a_vote("Raft.RequestVote", Term=3, CandidateId=2, LastLogIndex=4, LastLogTerm=2), id="Go"),
        pytest.param(requests_a_vote(term=3, lastLogIndex=4, lastLogTerm=2), id="without-its-candidate"),
        pytest.param(requests_a_vote(Term=3, Id=2), id="with-an-id"),
        pytest.param(requests_a_vote(term=3, candidate_id=3), id="counted-from-1"),
        pytest.param(requests_a_vote(Term=3, CandidateIndex=2), id="with-an-index"),
        pytest.param(requests_a_vote(term=3, id=77, lastLogIndex=4), id="with-a-number-of-its-own"),
        pytest.param(requests_a_vote(term=3, candidate=2, is_pre_vote=False, seq=7, group="lab"), id="with-more"),
        pytest.param(requests_a_vote(term=3, candidate=2, kind="request_vote"), id="of-an-adapter"),
    ],
)  # fmt: skip
def test_a_ballot_is_understood(request_):
    """Who stands, in which term."""
    assert parse_vote_request(request_) == VoteRequest(3, 2)


@pytest.mark.parametrize(
    "request_",
    [
        pytest.param(requests_a_vote("append_entries", term=3, candidate_id=2), id="another-message"),
        pytest.param(requests_a_vote(candidate_id=2, last_log_index=4), id="no-term"),
        pytest.param(requests_a_vote("vote", term=3, granted=True), id="the-vote-itself"),
        pytest.param(requests_a_vote(term=3, candidate_id=-1), id="for-nobody"),
        pytest.param(requests_a_vote(term=3, id=77), id="with-nothing-but-a-number"),
        pytest.param(requests_a_vote(term=3, candidate_id=2, PreVote=True), id="a-flag"),
        pytest.param(requests_a_vote(term=3, candidate_id=2, stage="pre-election"), id="a-text"),
        pytest.param(requests_a_vote(term=3, candidate_id=2, type=1), id="a-kind"),
        pytest.param(
            requests_a_vote(term=3, candidate=2, kind="request_vote", pre=True), id="an-adapters-flag"
        ),
        pytest.param(requests_a_vote(term=3, candidate_id=2, VoteType=0), id="a-kind-of-vote"),
    ],
)
def test_what_may_be_no_ballot_is_none(request_):
    """Nobody may be standing in that term."""
    assert parse_vote_request(request_) is None


@pytest.mark.parametrize("key", [7, b"term", None, ("term",)], ids=repr)
def test_keys_that_are_no_text_are_passed_over(key):
    """A message is whatever an implementation sends."""
    assert number({key: 1, "term": 3}, "term") == 3
    assert field({key: 1}, "term") is None
    assert (
        parse_append_request({"term": 3, "prev_log_index": 4, "prev_log_term": 2, "entries": [{key: 1}]})
        is None
    )
    assert parse_vote_request(
        RpcSent(0, 1, 2, 0, "request_vote", 10, {key: 1, "term": 3, "candidate": 2})
    ) == VoteRequest(3, 2)
