"""An event has the same words in every view; only the tense differs."""

import pytest

from raftkit.explain.wording import Sentence, event_text
from raftkit.trace import Applied, Logged, Persisted, ReadBegan, RpcFailed, RpcSent, ServerCrashed
from raftkit.trace.calls import read_request


@pytest.mark.parametrize(
    ("event", "present", "past"),
    [
        (Applied(0, 1, 1, 3, 200), "S1 applies 200 at index 3", "S1 applied 200 at index 3"),
        (ReadBegan(0, 1, 5), "S1 is asked for a read", "S1 was asked for a read"),
        (ServerCrashed(0, 1, 1, True), "S1 crashes, losing its disk", "S1 crashed, losing its disk"),
        (
            Logged(0, 1, "VOTE", "\x1b[2Jno", {"term": 2}),
            "S1 logs VOTE: no term=2",
            "S1 logged VOTE: no term=2",
        ),
        (
            Persisted(0, 1, 0, None, "overwrite", "wal", bytes=4),
            "S1 overwrites 4 B of wal",
            "S1 overwrote 4 B of wal",
        ),
    ],
)
def test_a_step_is_told_in_the_present_and_in_the_past(event, present, past):
    assert (event_text(event, None, None), event_text(event, None, None, is_past=True)) == (present, past)


def test_only_the_first_word_of_a_verb_changes():
    sentence = Sentence("the network", "hold back", "a message")
    assert (sentence.doing, sentence.in_past) == ("holds back a message", "the network held back a message")


def test_only_an_explanation_says_what_python_returns_for_a_failed_call():
    call = read_request(RpcSent(0, 1, 0, 1, "ae", 9, {"term": 1}))
    failed = RpcFailed(1, 1, 0, 1, "ae", "link cut")
    assert event_text(failed, call, None) == "S0: AppendEntries to S1 failed (link cut)"
    assert event_text(failed, call, None, is_past=True).endswith("so call() returns None")
