"""A cause is shown only if the trace proves it."""

import random

import pytest
from stories import Story, replicated

from raftkit.explain.cause import Cause, at, no_event, no_request
from raftkit.explain.failure import from_trace
from raftkit.model import Explanation, Failure, Result, Verdict
from raftkit.model.failure_kinds import KINDS
from raftkit.report.defects import defect_key
from raftkit.report.reported_result import ReportedResult
from raftkit.trace import Persisted, RpcSent, Started
from raftkit.trace.history import RunHistory
from raftkit.trace.known_log import log_before


def test_an_event_that_is_not_in_the_trace_proves_nothing() -> None:
    history = RunHistory(replicated().events)
    start = history.all(Started)[0]
    alike = Started(start.at_ns, 0, 11, 1, 1, True)
    assert Cause("c", (0,), "", step=start).is_proved(history)
    assert not Cause("c", (0,), "", step=start, proofs=[alike]).is_proved(history)


def test_a_server_without_a_part_in_the_events_is_not_named() -> None:
    history = RunHistory(replicated().events)
    request = history.all(RpcSent)[0]
    assert Cause("c", (0, 1), "", step=request).is_proved(history)
    assert not Cause("c", (0, 2), "", step=request).is_proved(history)


def test_an_absence_holds_only_between_its_events() -> None:
    history = RunHistory(replicated().events)
    save = history.all(Persisted)[0]
    assert not Cause("c", (1,), "", absences=[no_event(Persisted, 1)]).is_proved(history)
    assert no_event(Persisted, 1, after=save).holds(history)
    assert no_event(Persisted, 1, before=save).holds(history)


@pytest.mark.parametrize(("entries", "holds"), [([], True), ("(80 bytes)", False)])
def test_nothing_is_absent_from_a_message_that_cannot_be_read(entries: object, holds: bool) -> None:
    story = Story()
    story.send(0, 1, "append_entries", term=1, prev_log_index=0, prev_log_term=0, entries=entries)
    history = RunHistory(story.events)
    assert no_request(history, 0, lambda call: call.carries(1)).holds(history) is holds


def test_a_duplicate_has_its_own_reply_and_is_called_a_duplicate() -> None:
    """The original was accepted in term 1. Only the copy's own reply counts for the copy."""
    for accepts_copy in (False, True):
        story = replicated().in_term(1, 2)
        story.reply(story.deliver(1, copy=True), copy=True, term=1 + (not accepts_copy), success=accepts_copy)
        (call,) = RunHistory(story.events).calls
        assert [each.is_accepted for each in call.handlings] == [True, accepts_copy]
        told = story.cause("NotCaughtUp")
        assert (told.cause == "old_term_accepted") is accepts_copy
    assert told.broken_by.endswith("was a duplicate of the request that arrived at t=0.007s")
    assert "a duplicate of the request that arrived at t=0.007s" in told.moments[-1].text


def test_a_duplicate_that_was_answered_late_is_named_by_both_its_times() -> None:
    story = replicated().in_term(1, 2)
    call = story.deliver(1, copy=True)
    story.wait(40).reply(call, copy=True, term=1, success=True)
    got, answered = map(at, story.events[-2:])
    assert (
        f"What S1 got at {got} and answered at {answered} was a duplicate"
        in story.cause("NotCaughtUp").broken_by
    )


def end_of_log(story: Story, server: int = 1) -> tuple[int, int] | None:
    story.in_term(server, 9)
    return log_before(RunHistory(story.events), server, story.events[-1]).end


def test_a_known_log_follows_the_rules_of_append_entries() -> None:
    assert end_of_log(Story()) == (0, 0)
    assert end_of_log(replicated()) == (1, 2)
    assert end_of_log(replicated().append(0, 1, 1, (0, 0), [(1, 11)])) == (1, 2)
    assert end_of_log(replicated().append(2, 1, 2, (0, 0), [(2, 21)])) == (2, 1)


def test_a_log_is_not_known_after_a_request_that_is_unreadable_or_cut_short_by_a_crash() -> None:
    story = replicated()
    story.reply(story.deliver(story.send(2, 1, "append_entries", term=2, prev_log_index=0, entries="(9 bytes)")), term=2, success=True)  # fmt: skip
    assert end_of_log(story) is None
    story = replicated()
    story.deliver(story.send_append(2, 1, 2, (0, 0), [(2, 21)]))
    assert end_of_log(story.restart(1)) is None


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(5))
def test_any_events_with_any_kind_of_failure_are_explained(seed: int) -> None:
    """A wrong Raft may send anything, and a trace may lack events."""
    rng, story = random.Random(seed), Story()

    def small() -> int:
        return rng.randrange(-1, 4)

    for _ in range(60):
        one, other = rng.sample(range(3), 2)
        rng.choice([
            lambda one, other: story.append(one, other, small(), (small(), small()), [(small(), small())] * small(), small(), rng.random() < 0.6),
            lambda one, other: story.ask(one, other, small(), (small(), small()), vote_granted=rng.choice([True, False, "?"])),
            lambda one, other: story.install(one, other, small(), small(), small()),
            lambda one, other: story.reply(story.deliver(story.send(one, other, rng.choice(["append", "vote", "x"]), entries=small()))),
            lambda one, _: story.start(one, small(), small(), small()),
            lambda one, _: story.apply(one, small(), small()),
            lambda one, _: story.snapshot_applied(one, small()),
            lambda one, _: story.restart(one),
            lambda one, _: story.leads(one, small()),
        ])(one, other)  # fmt: skip
        story.wait(rng.choice([0, 0, 300]))
    for kind in KINDS:
        events = [event for event in story.events[: rng.randrange(1, 200)] if rng.random() < 0.97]
        failure = Failure(kind=kind, summary="", servers=(rng.randrange(3),), term=small(), index=small())
        told = from_trace(failure, events).explanation
        assert told is not None
        assert all(0 < line <= len(events) for line in told.key_lines)
        assert told.cause_line in (0, *told.key_lines)
        assert all(moment.is_about_message == (" → S" in moment.text) for moment in told.moments)


def key(kind: str, variant: str, **fields: object) -> tuple[str, ...]:
    failure = Failure(
        kind=kind, summary="x", variant=variant, explanation=Explanation(source="", rule="", **fields)
    )  # type: ignore[arg-type]
    result = Result(id="T", part="2A", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    return defect_key(ReportedResult(result=result, repeat=""))


def test_failures_are_grouped_by_the_name_of_their_cause() -> None:
    assert key("A", "x", cause="c", servers=(1,)) == key("A", "y", cause="c", servers=(2,))
    assert key("A", "x", cause="c", servers=(1,)) != key("A", "x", cause="d", servers=(1,))
    assert key("A", "x", cause="c", servers=(1,)) == key("B", "x", cause="c", servers=(1,))
    assert key("A", "x", cause="no_election") == key("B", "y", cause="no_election")


def test_failures_without_a_named_cause_are_grouped_by_their_variants() -> None:
    assert key("A", "index 1", broken_by="S1 at t=1s") == key("A", "index 2", broken_by="S2 at t=2s")
    assert key("A", "x", broken_by="S1 at t=1s") != key("A", "y", broken_by="S1 at t=1s")


def test_a_leader_may_have_saved_an_entry_in_a_start_that_never_returned() -> None:
    assert end_of_log(replicated(), 0) == (1, 2)
    assert end_of_log(replicated().restart(0), 0) is None
    assert end_of_log(replicated().restart(1), 1) == (1, 2)


@pytest.mark.parametrize(("first_prev", "name"), [(0, "wrong_request"), (-1, "")])
def test_a_log_that_counts_from_zero_has_an_entry_at_index_zero(first_prev: int, name: str) -> None:
    story = Story().append(0, 2, 1, (first_prev, 0), [(1, 11)])
    story.append(0, 1, 1, (0, 1), (), success=False)
    assert story.cause("LogMatchingViolated", index=1).cause == name


@pytest.mark.parametrize(("match_index", "end"), [(3, (1, 3)), (2, None)])
def test_a_reply_may_acknowledge_less_than_its_request_has(match_index: int, end: object) -> None:
    story = replicated()
    story.reply(
        story.deliver(story.send_append(0, 1, 1, (2, 1), [(1, 13)])),
        term=1,
        success=True,
        match_index=match_index,
    )
    assert end_of_log(story) == end


@pytest.mark.parametrize("hidden", [{}, {"pre_vote": True}])
def test_a_request_with_only_a_term_may_have_asked_for_votes(hidden: dict[str, bool]) -> None:
    """Only after a marked PreVote is it proved that a leader never asked for votes in its term."""
    story = Story()
    story.send(0, 1, "request_vote", term=2, **hidden)
    story.append(0, 1, 2, (0, 0), [])
    assert (story.cause("ElectedWithoutMajority", term=2).cause == "acted_as_leader") is bool(hidden)
