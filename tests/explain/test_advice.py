"""Advice follows from the cause that was found, and not from the check that noticed it."""

from pathlib import Path

import pytest
from stories import Story, replicated
from telling import MUTANTS, told

from raftkit.explain.failure import from_trace
from raftkit.model import MS, Basis, Blame, Failure, Layer
from raftkit.trace import (
    Event,
    Persisted,
    Raised,
    RpcAnswered,
    RpcDelivered,
    RpcFailed,
    RpcReplied,
    RpcSent,
    Started,
    StateRead,
    TestBegan,
)

BEGAN = TestBegan(0, 1, "T", "2B", 1, 3, "reliable", "plain")


def append(ms: int, call: int, prev: int, *commands: int, commit: int = 0) -> list[Event]:
    """A leader's message to S2 that is accepted: sent, delivered, answered."""
    entries = [{"term": 1, "command": command} for command in commands]
    args = {
        "term": 1,
        "prev_log_index": prev,
        "prev_log_term": 1,
        "entries": entries,
        "leader_commit": commit,
    }
    return [
        RpcSent(ms * MS, call, 0, 2, "append_entries", 9, args),
        RpcDelivered(ms * MS + 1, call, 0, 2, "append_entries"),
        RpcReplied(ms * MS + 2, call, 0, 2, "append_entries", 9, {"term": 1, "success": True}),
    ]


def explained(
    kind: str, summary: str, *events: Event, server: int = 0, index: int | None = None
) -> tuple[str, str]:
    """The cause, and the advice."""
    failure = Failure(
        kind=kind, summary=summary, advice="what the check says", servers=(server,), index=index
    )
    failure = from_trace(failure, [BEGAN, *events])
    assert failure.explanation is not None
    return failure.explanation.broken_by, failure.advice


@pytest.mark.slow
def test_a_log_that_was_not_kept_is_no_matter_of_votes(tmp_path: Path) -> None:
    """The check is about a leader that lacks an entry; it lacks it since a restart."""
    result = told(tmp_path, MUTANTS / "forgets_its_log.py", "TestPersist12C").result
    assert "It restarted at" in result.failure.explanation.broken_by
    assert result.failure.advice == ""  # it did save, and the trace does not show what


def test_a_heartbeat_vouches_for_what_came_before_it() -> None:
    """Its sender is the one that is named, and not who acted last."""
    cause, _ = explained(
        "AnsweredBeforeSaving",
        "server 2 acknowledged index 1 without saving its log",
        Persisted(1 * MS, 2, 9, None),
        *append(10, 1, 0, 101)[:2],
        *append(20, 2, 1),
        StateRead(30 * MS, 1, 1, False),
        server=2,
        index=1,
    )
    assert cause == "S2 at t=0.020s: it answered AppendEntries from S0 before it had persisted index 1"


def test_a_vote_that_is_counted_twice_is_no_majority() -> None:
    ask = {"term": 1, "candidate_id": 0, "last_log_index": 0, "last_log_term": 0}
    votes = [
        event
        for call in (1, 2)
        for event in (
            RpcSent(call * MS, call, 0, 1, "request_vote", 9, ask),
            RpcReplied(call * MS, call, 0, 1, "request_vote", 9, {"term": 1, "vote_granted": True}),
            RpcAnswered(call * MS, call, 0, 1, "request_vote"),
        )
    ]
    began = TestBegan(0, 1, "T", "2A", 1, 5, "reliable", "plain")
    failure = Failure(
        kind="ElectedWithoutMajority", summary="server 0 leads term 1 without the votes of a majority", term=1
    )
    explanation = from_trace(failure, [began, *votes, *append(5, 9, 0)]).explanation
    assert explanation is not None
    assert explanation.broken_by.endswith(
        "with 2 of 5 votes, including its own. The vote of S1 had arrived 2 times"
    )


def test_an_index_that_start_returns_twice_is_named() -> None:
    starts = [Started(number * MS, 0, command, 4, 1, True) for number, command in ((1, 101), (2, 102))]
    cause, _ = explained("CommandLost", "command 101 is gone", *starts)
    assert cause == "S0 at t=0.002s: start() returned index 4 for 102, but had already returned it for 101"


@pytest.mark.parametrize(
    "kind", ["NoLeader", "ElectionSafetyViolated", "AgreementFailed", "IndexError", "Panic"]
)
def test_without_a_cause_there_is_no_advice(kind: str) -> None:
    failure = from_trace(Failure(kind=kind, summary="index out of range", term=1), [BEGAN])
    assert (failure.explanation.cause, failure.advice, failure.explanation.look) == ("", "", "")


@pytest.mark.parametrize(("failed_ms", "is_told"), [(9, True), (2, False)])
def test_a_none_in_a_service_is_blamed_on_a_call_only_if_one_has_just_failed(
    failed_ms: int, is_told: bool
) -> None:
    events = [
        BEGAN,
        RpcFailed(failed_ms * MS, 1, 0, 2, "get", "lost"),
        Raised(9 * MS, 0, "AttributeError", ""),
    ]
    failure = Failure(
        kind="AttributeError",
        summary="'NoneType' object has no attribute 'value'",
        servers=(0,),
        blame=Blame(Layer.SERVICE, Basis.LINE, ""),
    )
    assert ("returns None" in from_trace(failure, events).advice) is is_told


@pytest.mark.parametrize("saves", [False, True])
def test_the_step_that_only_shows_a_lost_entry_gets_no_advice(saves: bool) -> None:
    story = replicated().apply(0, 2, 12)
    story.events[:] = [each for each in story.events if type(each) is not Persisted]
    if saves:
        story.saves(1, 100)
    failure = story.restart(1).ask(1, 2, 2, (1, 1)).explained("LeaderCompletenessViolated", index=2, term=2)
    assert (failure.explanation.cause, failure.advice) == ("entry_lost", "")


@pytest.mark.parametrize("restarts", [False, True])
def test_a_vote_is_called_the_mistake_only_if_nothing_may_have_changed_the_log(restarts: bool) -> None:
    story = replicated().saves(1, 100)
    if restarts:
        story.restart(1)
    call = story.send(2, 1, "request_vote", term=3, last_log_index=0, last_log_term=0)
    story.reply(story.deliver(call), term=3, vote_granted=True)
    failure = story.explained("VotedForOutdatedLog", index=2)
    assert failure.explanation.cause == "voted_for_outdated_log"
    assert failure.advice.partition(" whose")[0] == ("" if restarts else "refuse a candidate")


def test_a_term_that_went_back_gets_its_rule() -> None:
    failure = Story().in_term(1, 3).restart(1).in_term(1, 0).explained("TermWentBack", servers=(1,))
    assert failure.advice.startswith("never decrease current_term")
