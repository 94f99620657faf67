"""The line by which a failure names its cause: the wrong step, not the moment at which it showed."""

from pathlib import Path

import pytest
from telling import MUTANTS, WRONG, told

from raftkit.model import SECOND
from raftkit.report.explain.causes._broken_promises import unsaved_answer
from raftkit.report.explain.causes._lag import cause_of_lag
from raftkit.report.explain.causes._lost_entries import Loss
from raftkit.report.explain.causes._votes import second_leader
from raftkit.report.explain.causes._wrong_apply import another_command, out_of_order
from raftkit.report.reported_result import ReportedResult
from raftkit.report.short_failure import FailureGroup
from raftkit.trace import (
    Applied,
    Event,
    Restored,
    RpcAnswered,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCreated,
    Started,
    TestBegan,
)


@pytest.mark.parametrize(
    ("mutant", "test", "line"),
    [
        ("truncates_always", "TestUnreliableAgree2C", "it accepted an AppendEntries that ends at index 15, and lost index 16"),
        ("keeps_its_vote_over_terms", "TestReElection2A", "  cause   No vote was granted in terms 2 to "),
        ("holds_lock_over_put", "TestSnapshotBasic2D", "holds a lock while it waits in apply_ch.put()"),
        ("checks_no_term_at_prev", "TestRejoin2B", "with prev_log_index 2 and prev_log_term 2, but its own entry there has term 1. As a result,"),
        ("believes_leader_commit", "TestRejoin2B", ": it used leader_commit=2 of an AppendEntries from S2, though it refused that message. As a result, S0 "),
        ("appends_again", "TestUnreliableAgree2C", " there. As a result, S3 applied"),
        ("commits_what_it_does_not_have", "TestFailAgree2B", " in an AppendEntries that "),
        ("skips_its_log_after_a_restart", "TestPersist12C", "index 1 first, but it began with index 2"),
        ("answers_heartbeats_blindly", "TestFailAgree2B", "though its log has no entry after index 1"),
        ("next_index_only_grows", "TestFailAgree2B", " does not move next_index back"),
        ("wedges_at_a_failure", "TestRejoin2B", "has sent S1 only heartbeats since t="),
        ("never_answers", "TestBasicAgree2B", "has not answered any AppendEntries since t="),
        ("counts_what_was_sent", "TestConcurrentStarts2B", " acknowledged only entries up to index "),
        ("calls_without_pause", "TestRPCBytes2B", "of them immediately after the previous call had ended"),
        ("sends_its_log_itself", "TestConcurrentStarts2B", " too early. The list that it sent to "),
        ("applies_only_the_newest", "TestConcurrentStarts2B", ": it skipped index "),
        ("applies_out_of_order", "TestCount2B", " ms later"),
        ("returns_the_next_index", "TestBasicAgree2B", ": start() returned index 2 for 100, but this command was applied at index 1"),
    ],
)  # fmt: skip
def test_a_cause_is_where_the_wrong_step_was_taken(mutant: str, test: str, line: str, tmp_path: Path) -> None:
    """Each is one of the first five lines, and says what its author did wrong."""
    own = WRONG / f"{mutant}.py"
    result = told(tmp_path, own if own.exists() else MUTANTS / f"{mutant}.py", test).result
    assert line in "\n".join(FailureGroup(ReportedResult(result=result, repeat="")).lines("", None)).replace(
        "\n          ", " "
    )


def test_an_entry_that_an_old_leader_overwrote_is_no_matter_of_votes() -> None:
    """The follower was in a later term; whom it elects afterwards is a consequence."""

    def append(at_ns: int, call: int, leader: int, term: int, command: int) -> list[Event]:
        args = {"term": term, "prev_log_index": 1, "entries": [{"term": term, "command": command}]}
        return [
            RpcSent(at_ns, call, leader, 2, "append_entries", 9, args),
            RpcReplied(at_ns + 1, call, leader, 2, "append_entries", 9, {"term": 3, "success": True}),
        ]

    applied = Applied(30, 1, 1, 2, 103)
    loss = Loss([*append(10, 1, 1, 3, 103), applied, *append(40, 2, 0, 1, 102)], index=2)
    assert loss.who.text.startswith(
        "S2 at t=0.000s: it accepted an AppendEntries from S0 with the older term 1, and so overwrote index 2"
    )
    assert not Loss([*append(10, 1, 1, 3, 103), applied, *append(40, 2, 0, 3, 103)], index=2).who


def test_entries_that_are_accepted_are_no_vote() -> None:
    """Some call the field of both replies ``accept``."""
    args = {"term": 1, "prev_log_index": 0, "entries": [{"term": 1, "command": 11}]}
    events = [
        RpcSent(1, 1, 0, 2, "append_entries", 9, args),
        RpcDelivered(2, 1, 0, 2, "append_entries"),
        RpcReplied(3, 1, 0, 2, "append_entries", 9, {"term": 1, "accept": True}),
    ]
    assert unsaved_answer(events, 2, 1).text.endswith(
        "it answered AppendEntries from S0 before it had saved index 1"
    )


def test_a_pre_vote_that_is_not_saved_is_no_cause() -> None:
    """It promises nothing, nor does the vote of a term that was not asked about."""

    def ask(call: int, method: str, term: int) -> list[Event]:
        args = {"term": term, "candidate_id": 0, "last_log_index": 1, "last_log_term": 1}
        return [
            RpcSent(call * SECOND, call, 0, 2, method, 9, args),
            RpcDelivered(call * SECOND, call, 0, 2, method),
            RpcReplied(call * SECOND, call, 0, 2, method, 9, {"term": term, "granted": True}),
        ]

    events = [*ask(1, "pre_vote", 7), *ask(2, "request_vote", 6), *ask(3, "request_vote", 7)]
    cause = unsaved_answer(events, 2, None, 7)
    assert cause.text == "S2 at t=3.000s: it answered RequestVote from S0 before it had saved its vote"


@pytest.mark.parametrize(
    ("index", "told"),
    [
        (1, "with a snapshot up to index 9, and applied index 1 again"),
        (12, "with a snapshot up to index 9, and applied index 12 next"),
    ],
)
def test_who_begins_at_another_place_than_its_snapshot_ends_is_told_which(index: int, told: str) -> None:
    """One that begins too early has mostly left out the snapshot; a gap comes from what was saved apart."""
    applied = Applied(3, 0, 2, index, 101)
    events = [ServerCreated(1, 0, 2, 10, 5), Restored(2, 0, 2, 9), applied]
    assert out_of_order(events, applied).text.endswith(told)


def test_a_librarys_own_entry_is_not_one_that_the_service_misses() -> None:
    """A leader's first entry is empty there: index 2 of its messages is the service's index 1."""

    def events(*commands: object) -> list[Event]:
        entries = [{"term": 1, "command": command} for command in commands]
        args = {"term": 1, "prev_log_index": 0, "prev_log_term": 0, "entries": entries, "leader_commit": 2}
        return [
            RpcSent(1, 1, 0, 2, "append_entries", 9, args),
            Applied(2, 0, 1, 1, 11),
            Applied(10**9, 2, 1, 1, 11),
        ]

    assert "index 2 is committed. It has not applied this entry itself" in cause_of_lag(events(11, 12)).text
    assert not cause_of_lag(events(None, 11))


@pytest.mark.parametrize(
    ("granted_in", "told"), [(1, "; the vote of S1 from the earlier term 1 arrived late"), (2, "")]
)
def test_a_vote_of_an_earlier_term_is_told_where_it_may_have_been_counted(granted_in: int, told: str) -> None:
    """S0 stands twice among five servers, and gets one vote."""
    events = [TestBegan(0, 1, "T", "2A", 1, 5, "reliable", "plain")]
    events += [
        RpcSent(term, term, 0, 1, "request_vote", 9, {"term": term, "candidate_id": 0}) for term in (1, 2)
    ]
    events += [
        RpcReplied(3, granted_in, 0, 1, "request_vote", 9, {"term": granted_in, "vote_granted": True}),
        RpcAnswered(4, granted_in, 0, 1, "request_vote"),
        RpcSent(5, 3, 0, 1, "append_entries", 9, {"term": 2, "entries": []}),
    ]
    votes = granted_in  # its own, and the other one if that is of this term
    text = f"S0 at t=0.000s: it acts as leader of term 2 with {votes} of 5 votes, its own included{told}"
    assert second_leader(events, 2).text == text


@pytest.mark.parametrize(
    ("before", "told"),
    [
        (
            [Started(1, 1, "old", 5, 1, True)],
            "Before S1 accepted index 1, its log was longer: did it keep old entries?",
        ),
        ([], "which is more up-to-date (Raft §5.4.1)"),
    ],
    ids=["it-had-more", "it-had-nothing"],
)
def test_a_vote_by_a_kept_tail_is_told_from_a_wrong_comparison(before: list[Event], told: str) -> None:
    """S1 has an entry of term 2, and votes for a candidate whose last one is of term 1."""
    entries = [{"term": 2, "command": "new"}]
    append = {"term": 2, "prev_log_index": 0, "prev_log_term": 0, "entries": entries, "leader_commit": 0}
    stands = {"term": 3, "candidate_id": 2, "last_log_index": 5, "last_log_term": 1}
    events = [
        *before,
        RpcSent(2, 1, 0, 1, "append_entries", 9, append),
        RpcReplied(3, 1, 0, 1, "append_entries", 9, {"term": 2, "success": True}),
        Applied(4, 0, 1, 1, "new"),
        RpcSent(5, 2, 2, 1, "request_vote", 9, stands),
        RpcReplied(6, 2, 2, 1, "request_vote", 9, {"term": 3, "vote_granted": True}),
    ]
    assert Loss(events, 1).who.text.endswith(told)


def refusal_and_heartbeat(**told):
    """S1 refuses an AppendEntries, gets a heartbeat of another kind, and applies index 3."""
    append = {"term": 2, "prev_log_index": 5, "prev_log_term": 2, "entries": [], "leader_commit": 4}
    return [
        RpcSent(SECOND, 1, 0, 1, "append_entries", 9, append),
        RpcDelivered(SECOND, 1, 0, 1, "append_entries"),
        RpcReplied(SECOND, 1, 0, 1, "append_entries", 9, {"term": 2, "success": False}),
        RpcSent(2 * SECOND, 2, 0, 1, "beat", 9, {"term": 2, **told}),
        RpcDelivered(2 * SECOND, 2, 0, 1, "beat"),
        Applied(2 * SECOND, 1, 1, 3, "x"),
    ]


def test_a_commit_index_in_another_message_is_not_blamed_on_an_earlier_refusal():
    events = refusal_and_heartbeat(commit=5)
    assert (
        "S1 at t=2.000s: it used the commit index 5 in beat from S0"
        in another_command(events, events[-1]).text
    )


@pytest.mark.parametrize("told", [{"commit": 2}, {"commit": 5, "prev_log_index": 5}])
def test_another_message_is_not_blamed_if_it_commits_less_or_compares_logs(told):
    events = refusal_and_heartbeat(**told)
    assert "though it refused that message" in another_command(events, events[-1]).text
