"""What the trace calls an implementation's methods and fields, and by what faults find them."""

import pytest

from raftkit.cluster.network import NameTranslator
from raftkit.trace.layouts import Layout, Layouts, Mark, MethodLayouts
from raftkit.trace.messages import MessageKind, kind_of, number

TERM = Layouts(
    MessageKind.APPEND_ENTRIES,
    request=Layout({"term": ("when",)}, frozenset({("what", "when")})),
    reply=Layout(),
)
VOTES = Layouts(
    MessageKind.REQUEST_VOTE,
    request=Layout({"term": (0,), "candidate_id": (1, "who")}, frozenset({2})),
    reply=Layout({"vote_granted": ()}, frozenset({None})),
)


def test_an_implementations_own_word_comes_first() -> None:
    names = NameTranslator()
    names.tell({"ask": "request_vote", "when": "term"})
    names.tell({"ask": "append_entries"})
    assert names.request("ask", {"when": 3, "x": [{"when": 2}]}) == (
        "request_vote",
        {"term": 3, "x": [{"term": 2}]},
    )


def test_what_was_learned_explains_what_names_do_not() -> None:
    """By the paper's names, beside all else that a message says; one of another shape may be anything."""
    names = NameTranslator({"ask": MethodLayouts(((None, VOTES),))}.get)
    assert names.request("ask", [4, {"who": 1, "x": 7}]) == (
        "request_vote",
        {"term": 4, "candidate_id": 1, "1": {"x": 7}},
    )
    assert names.reply("ask", True) == {"vote_granted": True}
    assert names.request("ask", [4, 1, 7])[1] == [4, 1, 7]


def test_a_method_may_carry_several_messages() -> None:
    """Each is told by its mark, which goes since the method says it now; an answer by what its request was taken for."""
    kinds = ((Mark(None, 2), VOTES), (Mark(("what",), "add"), TERM))
    names = NameTranslator({"receive": MethodLayouts(kinds)}.get)
    assert names.request("receive", [4, {"who": 1}]) == ("request_vote", {"term": 4, "candidate_id": 1})
    assert names.request("receive", {"what": "add", "when": 4}) == ("append_entries", {"term": 4})
    assert names.request("receive", {"what": "x", "when": 4}) == ("receive", {"what": "x", "when": 4})
    assert names.reply("receive", True, "request_vote") == {"vote_granted": True}
    assert names.reply("receive", True, "append_entries") is True
    assert names.reply("receive", True, "receive") is True


def test_nobody_is_asked_while_names_tell() -> None:
    """Nor at a message that has nothing to hide, or at a PreVote."""
    names = NameTranslator(pytest.fail)
    names.request(
        "RequestVote", {"Term": 1, "CandidateId": 0, "LastLogIndex": 0, "LastLogTerm": 0, "Extra": 1}
    )
    names.reply("RequestVote", {"Term": 1, "VoteGranted": True})
    names.request("AppendEntries", {"Term": 1, "LeaderId": 0})
    names.request("pre_vote", {"x": 1})


def test_faults_find_a_message_by_any_known_name() -> None:
    assert kind_of("AE") is kind_of("Raft.AppendEntries") is MessageKind.APPEND_ENTRIES
    assert number({"LeaderTerm": 3}, "term") == number({"Term": 3}, "term") == 3
