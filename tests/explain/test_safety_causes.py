"""Each rule of safety names a step that breaks it, and is quiet about a similar step that does not."""

import pytest
from stories import Story, replicated

from raftkit.model import remedies
from raftkit.model.evidence import Evidence, GrownEntries, LateIndex
from raftkit.trace import Applied, Restored, SaveFailed, SnapshotApplied

# -- Terms and votes


def test_a_term_that_went_back_has_all_that_could_have_lowered_it() -> None:
    plain = Story().in_term(1, 3).in_term(1, 1).explained("TermWentBack", servers=(1,))
    assert (
        plain.explanation.broken_by == "S1 at t=0.005s: it was in term 1, but had been in term 3 at t=0.004s"
    )
    story = Story().in_term(1, 3).restart(1)
    story.deliver(story.send(0, 1, "install_snapshot", term=3, last_included_index=9, last_included_term=1))
    failure = story.in_term(1, 1).explained("TermWentBack", servers=(1,))
    assert "It restarted" in failure.explanation.broken_by
    assert "a snapshot whose last entry has term 1" in failure.explanation.broken_by
    assert failure.advice.startswith("never decrease current_term")  # whichever is the mistake


def test_a_second_vote_is_not_blamed_on_a_reply_without_a_term() -> None:
    story = Story().ask(0, 1, 2, vote_granted=True).refuse(2, 1, 1, (0, 0))
    story.reply(story.deliver(story.send_append(2, 1, 1, (0, 0), ())), term=0, success=False)
    failure = story.ask(2, 1, 2, vote_granted=True).explained("VotedTwice", term=2)
    assert (
        failure.explanation.broken_by
        == "S1 at t=0.017s: it voted for S2 in term 2, but had voted for S0 at t=0.006s"
    )
    assert failure.advice == "keep voted_for until the term increases, and refuse every other candidate"


def test_a_second_vote_after_a_restart_is_about_saving_and_a_repeated_vote_is_none() -> None:
    story = Story().ask(0, 1, 2, vote_granted=True).restart(1).ask(0, 1, 2, vote_granted=True)
    assert story.cause("VotedTwice", term=2).cause != "voted_twice"
    assert "It restarted" in story.ask(2, 1, 2, vote_granted=True).cause("VotedTwice", term=2).broken_by


def test_a_leader_that_only_heard_of_its_term_had_no_election() -> None:
    story = Story().ask(1, 0, 2, vote_granted=False).append(0, 2, 2)
    failure = story.explained("ElectionSafetyViolated", term=2)
    assert failure.explanation.cause == "acted_as_leader"
    assert "A message with term 2 had arrived" in failure.explanation.broken_by
    assert "had arrived" not in Story().append(0, 2, 2).cause("ElectionSafetyViolated", term=2).broken_by


def test_a_leader_whose_requests_cannot_be_read_may_have_asked_for_votes() -> None:
    story = Story()
    story.send(0, 1, "canvass", epoch=2)
    assert story.append(0, 2, 2).cause("ElectionSafetyViolated", term=2).cause == ""


@pytest.mark.parametrize(
    ("term", "granted", "fact"), [(1, True, "earlier term 1"), (2, False, "A refusal"), (2, True, "")]
)
def test_a_leader_needs_votes_of_its_own_term(term: int, granted: bool, fact: str) -> None:
    story = Story()
    call = story.reply(story.deliver(story.stand(0, 1, term)), term=term, vote_granted=granted)
    story.ask(0, 2, 2).answer(call).append(0, 2, 2)
    told = story.cause("ElectionSafetyViolated", term=2)
    assert told.cause == ("elected_without_majority" if fact else "")
    assert fact in told.broken_by


def test_the_story_says_which_votes_had_not_reached_the_leader() -> None:
    story = Story(5).ask(0, 1, 1, vote_granted=True)
    story.reply(story.deliver(story.stand(0, 2, 1)), term=1, vote_granted=True)
    told = story.append(0, 3, 1).cause("ElectedWithoutMajority", term=1, servers=(0,))
    assert "2 of 5 votes" in told.broken_by
    votes = [each.text for each in told.moments if "granted the vote" in each.text]
    assert ["had not arrived" in text for text in votes] == [False, True]


# -- Logs


def lost(story: Story) -> tuple[str, str, str]:
    """S1 refuses what follows its entry 2."""
    story.refuse(0, 1, 1, (2, 1)).events.pop()
    failure = story.explained("AcknowledgedEntryLost", servers=(1, 0), index=2)
    assert failure.explanation is not None
    return failure.explanation.cause, failure.explanation.broken_by, failure.advice


def test_an_entry_that_is_lost_without_any_event_may_never_have_been_appended() -> None:
    name, text, advice = lost(replicated())
    assert name == "entries_refused"
    assert text.endswith("But S1 had acknowledged index 2 of term 1 at t=0.009s")
    assert advice == ""


def test_each_event_that_may_have_taken_an_entry_is_named() -> None:
    story = replicated().install(0, 1, 1, 1, 1).append(0, 1, 1, (0, 0), [(1, 11)]).restart(1)
    _, text, _ = lost(story)
    assert all(fact in text for fact in ("got a snapshot up to index 1", "ends at index 1", "restarted"))


def test_a_smaller_save_tells_which_request_cut_the_log() -> None:
    story = replicated().saves(1, 100)
    call = story.deliver(story.send_append(0, 1, 1, (7, 1), ()))
    story.saves(1, 50).reply(call, term=1, success=False)
    assert "it refused an AppendEntries, and saved a smaller state" in lost(story)[1]


def test_a_follower_may_refuse_what_another_leader_has_replaced_or_its_snapshot_has() -> None:
    replaced = replicated().append(2, 1, 2, (1, 1), [(2, 22)]).refuse(0, 1, 3, (2, 1))
    replaced.events.pop()
    assert replaced.cause("AcknowledgedEntryLost", servers=(1, 0), index=2).cause == "own_step"
    assert lost(replicated().compacts(1, 3))[0] == "own_step"


def test_a_follower_may_refuse_a_request_that_begins_before_its_commit_index() -> None:
    assert lost(replicated().append(0, 1, 1, (2, 1), [(1, 13)], commit=3))[0] == "own_step"


def test_a_request_for_a_vote_may_leave_after_its_candidate_has_won() -> None:
    story = replicated().apply(0, 2, 12).ask(0, 2, 1)
    assert story.cause("LeaderCompletenessViolated", index=2, term=2).cause == ""


@pytest.mark.parametrize(
    ("last", "name"),
    [((1, 1), "entry_lost"), ((2, 2), "wrong_last_entry"), ((3, 1), "entries_kept"), ((2, 1), "")],
)
def test_a_candidate_tells_the_truth_about_its_log(last: tuple[int, int], name: str) -> None:
    story = replicated().apply(0, 2, 12).ask(1, 2, 2, last)
    assert story.cause("LeaderCompletenessViolated", index=2, term=2).cause == name


def test_a_wrong_last_index_is_the_cause_only_of_a_failure_at_that_entry() -> None:
    """A candidate that counts from 1 names an entry in its empty log. That does not explain index 5."""
    story = Story().append(0, 1, 1, (0, 0), []).ask(1, 2, 2, (1, 0), vote_granted=True)
    near = story.apply(2, 1, 11).cause("StateMachineSafetyViolated", index=1)
    far = story.apply(2, 5, 15).cause("LogMatchingViolated", index=5)
    assert (near.is_proved, far.is_proved) == (True, False)
    assert far.cause


def test_a_leader_may_lose_an_entry_that_was_never_applied() -> None:
    story = replicated().restart(0).ask(0, 2, 2, (1, 1))
    assert story.cause("LeaderCompletenessViolated", index=2, term=2).cause == ""


@pytest.mark.parametrize("is_accepted", [True, False])
def test_a_term_for_index_0_is_wrong_only_if_the_follower_refuses_it(is_accepted: bool) -> None:
    story = Story().append(0, 1, 1, (0, 1), [(1, 11)], success=is_accepted)
    cause = story.cause("LogMatchingViolated", index=1).cause
    assert (cause == "wrong_request") is not is_accepted


@pytest.mark.parametrize(("term", "name"), [(0, "wrong_request"), (1, "")])
def test_a_snapshot_has_the_term_of_its_last_entry(term: int, name: str) -> None:
    story = replicated().compacts(0, 2)
    story.send(0, 2, "install_snapshot", term=1, last_included_index=2, last_included_term=term)
    assert story.cause("LogMatchingViolated", index=2).cause == name


@pytest.mark.parametrize(("prev", "name"), [((2, 2), "accepted_on_another_log"), ((5, 2), "accepted_on_another_log"), ((2, 1), "own_step")])  # fmt: skip
def test_a_follower_accepts_only_what_matches_its_log(prev: tuple[int, int], name: str) -> None:
    story = replicated().append(2, 1, 2, prev, answered=False)
    assert story.cause("AcceptedOnAnotherLog", index=prev[0]).cause == name


@pytest.mark.parametrize(("last", "name"), [((9, 0), "voted_for_outdated_log"), ((1, 2), "own_step")])
def test_a_voter_compares_terms_first(last: tuple[int, int], name: str) -> None:
    story = replicated()
    story.reply(story.deliver(story.send(0, 2, "unreadable")))  # nothing is known of the candidate's log
    call = story.send(2, 1, "request_vote", term=3, last_log_index=last[0], last_log_term=last[1])

    story.reply(story.deliver(call), term=3, vote_granted=True)
    assert story.cause("VotedForOutdatedLog", index=2).cause == name


@pytest.mark.parametrize(("command", "name"), [(99, "other_entry_applied"), (12, "other_command")])
def test_a_server_applies_the_entry_that_it_has_acknowledged(command: int, name: str) -> None:
    story = replicated().apply(0, 1, 11).append(0, 1, 1, (2, 1), commit=2).apply(1, 2, command)
    assert story.cause("StateMachineSafetyViolated", index=2).cause == name


# -- Commits


def test_what_a_leader_may_have_counted_is_named() -> None:
    story = replicated(5).start(0, 13, 3, 2).append(0, 2, 2, (0, 0), [(1, 11)]).apply(0, 2, 12)
    failure = story.explained("CommittedWithoutMajority", index=2)
    assert "no other server had acknowledged it in that term" in failure.explanation.broken_by
    assert "an acknowledgement of term 1 from S1" in failure.explanation.broken_by
    assert "S2 has entries only up to index 1" in failure.explanation.broken_by
    assert "A majority is 3 servers" in failure.explanation.broken_by
    assert failure.advice.startswith("commit an index only when a majority")
    grown = Evidence(grown_entries=GrownEntries(2, 1, 3))
    assert "grown from 1 to 3" in story.cause("CommittedWithoutMajority", index=2, evidence=grown).broken_by
    assert replicated().apply(0, 2, 12).cause("CommittedWithoutMajority", index=2).cause == "own_step"


@pytest.mark.parametrize(
    ("prev", "success", "fact"),
    [((1, 1), True, "ends at index 1"), ((7, 1), False, "that it refused"), ((2, 1), True, "")],
)
def test_a_follower_commits_only_what_an_accepted_request_covers(
    prev: tuple[int, int], success: bool, fact: str
) -> None:
    told = (
        replicated()
        .append(0, 1, 1, prev, commit=2, success=success)
        .apply(1, 2, 12)
        .cause("AppliedUncommitted", index=2)
    )
    assert told.cause == ("follower_committed" if fact else "own_step")
    assert fact in told.broken_by


# -- Saving


@pytest.mark.parametrize("saves", [False, True])
def test_an_answer_is_called_unsaved_only_without_a_save(saves: bool) -> None:
    vote = Story().vote(0, 1, 1, saves=saves).cause("AnsweredBeforeSaving", servers=(1,), term=1)
    entry = (
        Story()
        .append(0, 1, 1, (0, 0), [(1, 11)], saves=saves)
        .explained("AnsweredBeforeSaving", servers=(1,), index=1)
    )
    assert (vote.cause == "answered_before_saving") is not saves
    assert ("after appending and persisting" in entry.advice) is not saves


def test_a_save_that_failed_is_named() -> None:
    story = Story()
    call = story.deliver(story.stand(0, 1, 1))
    story.add(SaveFailed(story.now, 1)).reply(call, term=1, vote_granted=True)
    assert "OSError" in story.cause("AnsweredBeforeSaving", servers=(1,), term=1).broken_by


@pytest.mark.parametrize(("saved", "fact"), [(None, "which it never saved"), (5, "saved one of that size")])
def test_a_snapshot_that_a_restart_has_lost_is_named(saved: int | None, fact: str) -> None:
    story = Story().compacts(1, 9).saves(1, 20, saved).restart(1)
    story.add(Restored(story.now, 1, 2, 4)).add(Applied(story.now, 1, 2, 10, 0))
    told = story.cause("AppliedOutOfOrder", index=5)
    assert told.cause == "wrong_index_after_restart"
    assert fact in told.broken_by
    assert (
        story.add(Applied(story.now, 1, 2, 10, 0)).cause("AppliedOutOfOrder", index=10).cause
        == "applied_again"
    )


# -- Applying


@pytest.mark.parametrize("placeholder", [None, "noop"])
@pytest.mark.parametrize("prev", [(0, 0), (-1, 0)], ids=["from 1", "from 0"])
def test_a_skipped_entry_that_start_never_returned_is_called_a_no_op(
    placeholder: str | None, prev: tuple[int, int]
) -> None:
    story = Story().start(0, 12, 2, 1).append(0, 1, 1, prev, [(1, placeholder), (1, 12)]).apply(0, 2, 12)
    failure = story.explained("AppliedOutOfOrder")
    assert "Index 1 looks like a no-op" in failure.explanation.broken_by
    assert failure.advice == remedies.NO_NO_OP


def test_a_skipped_command_is_not_called_a_no_op() -> None:
    told = replicated().apply(0, 2, 12).cause("AppliedOutOfOrder")
    assert told.cause == "index_skipped"
    assert "no-op" not in told.broken_by


@pytest.mark.parametrize(("delay_ns", "name"), [(None, "index_skipped"), (5, "applied_too_early")])
def test_an_index_that_comes_later_was_not_skipped(delay_ns: int | None, name: str) -> None:
    story = Story().apply(1, 1, 11).apply(1, 3, 13)
    assert story.cause("AppliedOutOfOrder", evidence=Evidence(late_index=LateIndex(delay_ns))).cause == name


@pytest.mark.parametrize(("starts", "name"), [(1, "command_appended_twice"), (2, "")])
def test_a_command_is_in_the_log_as_often_as_start_accepted_it(starts: int, name: str) -> None:
    story = Story()
    for index in range(starts):
        story.start(0, 11, index + 1, 1)
    assert story.apply(0, 1, 11).apply(0, 2, 11).cause("WrongIndex").cause == name


@pytest.mark.parametrize(("first", "name"), [(None, "own_command"), (10, "")])
def test_a_command_that_no_client_sent_moves_the_others(first: int | None, name: str) -> None:
    story = Story().start(0, 10, 1, 1).start(0, 11, 2, 2)
    assert story.apply(0, 1, first).apply(0, 2, 11).cause("WrongIndex").cause == name


@pytest.mark.parametrize("is_sent", [False, True])
def test_an_old_snapshot_came_from_the_leader_or_from_the_service(is_sent: bool) -> None:
    story = Story().compacts(1, 3).apply(1, 4, 14)
    if is_sent:
        story.install(0, 1, 1, 3, 1)
    text = story.snapshot_applied(1, 3).cause("SnapshotWentBack", servers=(1,)).broken_by
    assert ("S0's snapshot" in text, "Its own service" in text) == (is_sent, not is_sent)


@pytest.mark.parametrize(("size", "name"), [(7, "mixed_snapshot"), (5, "own_step")])
def test_a_snapshot_is_sent_with_its_own_bytes(size: int, name: str) -> None:
    story = Story().compacts(0, 3, 5).compacts(0, 6, 7).install(0, 1, 1, 3, 1)
    assert (
        story.add(SnapshotApplied(story.now, 1, 1, 3, 1, size)).cause("SnapshotMismatch", servers=(1,)).cause
        == name
    )
