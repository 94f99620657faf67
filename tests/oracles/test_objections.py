"""An oracle accuses only where the run has confirmed the conventions on which its objection rests."""

import pytest
from history import History

from raftkit import suite
from raftkit.errors import RunFailed
from raftkit.model import Quorum, RunMode, skipped_checks_of
from raftkit.model.failure_kinds import KINDS
from raftkit.oracles.shared.objections import RESTS_ON
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.trace import SnapshotTaken, Trace


def outcome(history):
    """Return the kind of the failure; or else the kinds of the warnings, and the skipped checks."""
    servers, trace = history.events[0].servers, Trace()
    test = suite.Test(id="", part="", title="", suite="", line=0, servers=servers, clerks=0, steps=())
    runner = OracleRunner(test, trace, RunMode(), Quorum.of_size(servers))
    try:
        for event in history.events:
            trace.emit(event)
        runner.at_end()
    except RunFailed as error:
        return error.failure.kind
    return {warning.kind for warning in runner.behaviour_warnings} | skipped_checks_of(runner.not_judged)


def vote(history, source, target, term, name=None, granted=True, **flags):
    name = source if name is None else name
    call = history.send(
        source, target, "request_vote", term=term, candidate_id=name, last_log_index=0, last_log_term=0
    )
    history.deliver(call)
    history.save(target)
    return history.answer(history.reply(call, term=term, vote_granted=granted, **flags))


def append(history, target, prev, entries=(), commit=0, success=True, **flags):
    """S0 leads term 1."""
    call = history.deliver(history.send_append(0, target, 1, prev, entries, commit))
    history.save(target)
    return history.answer(history.reply(call, term=1, success=success, **flags))


def test_each_kind_in_the_table_exists():
    assert {kind.partition("/")[0] for kind in RESTS_ON} <= set(KINDS)


# -- further flags in replies ----------------------------------------------------------


@pytest.mark.parametrize(
    ("usual", "other"),
    [
        ({"valid": True}, {"valid": False}),
        ({"AlreadyVoted": False}, {"AlreadyVoted": True}),
        ({"Err": ""}, {"Err": "voted"}),
        ({"error": None}, {"error": "voted"}),
        ({"VoteState": 0}, {"VoteState": 2}),
        ({}, {"already_voted": True}),
    ],
    ids=str,
)
def test_a_second_vote_counts_only_in_a_form_that_has_elected_a_leader(usual, other):
    def second_vote(flags):
        history = vote(History(), 0, 1, 1, **usual).append(0, 1, 1)
        return outcome(vote(history, 2, 1, 1, **flags))

    assert second_vote(usual) == "VotedTwice"
    assert second_vote(other) == {"one_vote"}


def test_no_form_is_sure_before_the_first_leader():
    history = vote(History(), 0, 1, 1, valid=True)
    assert outcome(vote(history, 2, 1, 1, valid=False)) == {"one_vote"}


def test_a_leader_that_has_a_plain_vote_confirms_no_other_form():
    history = vote(vote(History(), 0, 1, 1), 0, 2, 1, already_voted=True).append(0, 1, 1)
    assert outcome(vote(history, 2, 1, 1, already_voted=True)) == {"one_vote"}


@pytest.mark.parametrize(
    "values", [("granted to 0", "granted to 2"), (10**9, 2 * 10**9)], ids=["text", "time"]
)
def test_a_number_that_differs_in_each_reply_hides_no_second_vote(values):
    history = vote(History(), 0, 1, 1, reason=values[0]).append(0, 1, 1)
    assert outcome(vote(history, 2, 1, 1, reason=values[1])) == "VotedTwice"


def test_a_flag_costs_no_check_while_nothing_is_wrong():
    history = vote(History(), 0, 1, 1, valid=True).append(0, 1, 1)
    assert outcome(vote(history, 0, 2, 1, valid=False)) == set()


def test_the_name_of_the_voter_is_no_flag():
    history = vote(History(), 0, 1, 1, voter="node-1", seq=1)
    assert outcome(vote(history, 2, 1, 1, voter="node-1", seq=2)) == "VotedTwice"


def test_an_unsure_vote_excuses_no_other_term():
    history = vote(History(), 0, 1, 1, valid=True).append(0, 1, 1)
    vote(history, 2, 1, 1, valid=False)
    vote(history, 0, 1, 2, valid=True)
    assert outcome(vote(history, 2, 1, 2, valid=True)) == "VotedTwice"


@pytest.mark.parametrize(("flag", "expected"), [(True, {"elected"}), (False, "ElectedWithoutMajority")])
def test_a_denial_with_a_true_flag_may_be_a_vote(flag, expected):
    history = vote(History(), 0, 1, 1, is_repeat=False).append(0, 1, 1)
    vote(history, 2, 1, 2, granted=False, is_repeat=flag)
    assert outcome(history.append(2, 1, 2)) == expected


@pytest.mark.parametrize(
    ("flag", "expected"), [(True, {"consistency_check"}), (False, "AcceptedOnAnotherLog")]
)
def test_a_success_counts_only_in_a_form_that_has_led_to_a_commit(flag, expected):
    history = append(History().vote(0, 1, 1), 1, (0, 0), [(1, "a")], conflict=False)
    assert outcome(append(history, 2, (1, 1), [(1, "b")], commit=1, conflict=flag)) == expected


@pytest.mark.parametrize(
    ("flag", "expected"), [(True, {"commit_safety"}), (False, "CommittedWithoutMajority")]
)
def test_a_refusal_with_a_true_flag_may_acknowledge_entries(flag, expected):
    history = append(History().vote(0, 1, 1), 1, (0, 0), [(1, "a")], success=False, has_them=flag)
    assert outcome(history.apply(0, 1, "a")) == expected


def test_a_refusal_is_sure_once_a_leader_has_gone_back_for_it():
    history = append(History().vote(0, 1, 1), 1, (1, 1), [(1, "b")], success=False, conflict=True)
    history.send_append(0, 1, 1, (0, 0), [(1, "a"), (1, "b")])
    assert outcome(history.apply(0, 1, "a")) == "CommittedWithoutMajority"


@pytest.mark.parametrize(("flag", "expected"), [(True, {"terms_in_replies"}), (False, {"OldTermAccepted"})])
def test_a_warning_needs_its_conventions_too(flag, expected):
    history = append(History().vote(0, 1, 1), 1, (0, 0), [(1, "a")], is_stale=False)
    append(history, 2, (0, 0), [(1, "a")], commit=1, is_stale=False)
    call = history.deliver(
        history.send(2, 1, "request_vote", term=2, candidate_id=2, last_log_index=1, last_log_term=1)
    )
    history.save(1).answer(history.reply(call, term=2, vote_granted=True))
    history.reply(
        history.deliver(history.send_append(0, 1, 1, (1, 1), [])), term=2, success=True, is_stale=flag
    )
    assert outcome(history) == expected


# -- names of servers ------------------------------------------------------------------


@pytest.mark.parametrize("names", [(1, 2, 3), (2, 1, 0), (8000, 8010, 8020)], ids=str)
def test_a_name_is_sure_once_a_server_has_won_with_it(names):
    history = vote(History(), 0, 1, 1, names[0]).append(0, 1, 1)
    assert outcome(vote(history, 2, 1, 1, names[2])) == "VotedTwice"


def test_a_second_name_may_mark_a_pre_vote():
    history = vote(History(), 0, 1, 1, name=1).append(0, 1, 1)
    vote(history, 0, 1, 2, name=0)
    assert outcome(vote(history, 2, 1, 2, name=3)) == {"one_vote"}


def test_a_second_name_counts_although_the_last_one_is_the_servers_number():
    history = vote(vote(History(), 0, 1, 1, name=3), 0, 2, 1, name=0)
    assert outcome(vote(history, 2, 1, 1, name=2)) == {"one_vote"}


# -- the first leader ------------------------------------------------------------------


@pytest.mark.parametrize("term", [0, 1, 5])
def test_the_first_leader_may_be_appointed(term):
    history = History().append(2, 1, term).vote(0, 1, term + 1)
    history.send_append(2, 0, term, (0, 0), [])
    assert outcome(history) == {"elected"}


def test_no_leader_is_appointed_for_a_term_with_a_candidate():
    assert outcome(History().vote(0, 1, 1).append(2, 1, 1)) == "ElectedWithoutMajority"


def test_a_winner_that_sends_an_earlier_term_is_not_appointed():
    assert outcome(History().vote(0, 1, 1).append(0, 1, 0, success=False)) == "ElectedWithoutMajority"


def test_no_later_leader_is_appointed():
    history = History().append(0, 1, 1).vote(1, 2, 3).append(2, 0, 2, success=False)
    assert outcome(history) == "ElectedWithoutMajority"


# -- indexes ---------------------------------------------------------------------------


def test_a_later_request_may_show_that_index_0_is_an_entry():
    history = History().vote(0, 1, 1).append(0, 1, 1, (0, 1), [(1, "a")], success=False)
    assert outcome(history.append(0, 1, 1, (-1, 0), [(1, "no-op"), (1, "a")])) == set()


def test_two_logs_must_agree_at_a_real_index_0():
    history = History().vote(2, 0, 2).vote(2, 0, 3)
    history.send_append(2, 0, 3, (-1, 0), [(2, "b"), (3, "c")])
    history.send_append(2, 1, 3, (0, 1), [(3, "c")])
    assert outcome(history) == "LogMatchingViolated"


@pytest.mark.parametrize(
    ("command", "expected"), [(None, {"commit_safety"}), ("a", "CommittedWithoutMajority")]
)
def test_a_no_op_at_index_0_may_be_the_first_command_of_the_service(command, expected):
    history = History().vote(0, 1, 1).append(0, 1, 1, (-1, 0), [(1, None)], commit=-1)
    assert outcome(history.apply(0, 1, command)) == expected


@pytest.mark.parametrize(("first", "expected"), [(1, set()), (0, "CommittedWithoutMajority")])
def test_leader_commit_is_an_index_only_if_the_first_request_shows_that(first, expected):
    history = History().vote(0, 1, 1).append(0, 1, 1, (1, 1), commit=first, success=False)
    assert outcome(history.append(0, 1, 1, (0, 0), [(1, None)], commit=1)) == expected


@pytest.mark.parametrize(
    ("prev_index", "expected"), [(2, {"consistency_check"}), (3, "AcceptedOnAnotherLog")]
)
def test_a_snapshot_may_have_an_index_where_requests_have_lengths(prev_index, expected):
    history = History().vote(0, 1, 1).append(0, 1, 1, (1, 0), [(1, "a"), (1, "b")], commit=1).apply(0, 1, "a")
    history.add(SnapshotTaken(history.now, 0, 1, 5)).install(0, 2, 1, 1, 1)
    assert (
        outcome(history.append(0, 2, 1, (prev_index, 1), [(1, "b" if prev_index == 2 else "c")])) == expected
    )


# -- a follower that commits by itself -------------------------------------------------


def with_entry(servers=3, *, leader_saves=True, follower_saves=True):
    history = History(servers).vote(0, 1, 1).vote(0, 2, 1).save(0)
    for _ in range(15):  # the leader's save of its term lies well before the command
        history.append(0, 2, 1)
    if leader_saves:
        history.save(0)
    return history.start(0, "a", 1, 1).append(
        0, 1, 1, (0, 0), [(1, "a")], saves=follower_saves, answered=False
    )


def test_a_follower_of_three_may_commit_what_it_and_its_leader_have_saved():
    assert outcome(with_entry().apply(1, 1, "a")) == set()


def test_a_leader_may_save_after_it_has_sent():
    assert outcome(with_entry(leader_saves=False).save(0).apply(1, 1, "a")) == set()


def test_such_a_follower_may_announce_its_commit_as_the_next_leader():
    assert outcome(with_entry().vote(1, 2, 2).append(1, 2, 2, (0, 0), [(1, "a")], commit=1)) == set()


@pytest.mark.parametrize(
    "history",
    [with_entry(4), with_entry(5), with_entry(leader_saves=False), with_entry(follower_saves=False)],
    ids=["four servers", "five servers", "the leader has not saved", "the follower has not saved"],
)
def test_no_other_follower_may_commit_by_itself(history):
    assert outcome(history.apply(1, 1, "a")) == "AppliedUncommitted"


def test_a_follower_of_three_may_apply_before_it_replies():
    history = History().vote(0, 1, 1).start(0, "a", 1, 1)
    history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "a")]))
    assert outcome(history.save(1).apply(1, 1, "a")) == set()


def test_an_entry_that_a_server_has_refused_commits_nothing():
    history = History().vote(0, 2, 1).vote(1, 2, 2).append(1, 2, 2)
    history.reply(history.deliver(history.send_append(0, 1, 1, (0, 0), [(1, "a")])), term=2, success=False)
    assert outcome(history.save(1).start(1, "b", 1, 2).apply(1, 1, "b")) == "CommittedWithoutMajority"


def test_a_follower_of_three_may_not_commit_an_entry_of_an_old_term():
    history = History().vote(0, 1, 1).start(0, "a", 1, 1).append(0, 1, 1).vote(0, 1, 2)
    assert outcome(history.append(0, 1, 2, (0, 0), [(1, "a")]).apply(1, 1, "a")) == "AppliedUncommitted"


@pytest.mark.parametrize(("success", "expected"), [(True, set()), (False, "AppliedUncommitted")])
def test_a_follower_of_two_may_commit_an_entry_of_any_term(success, expected):
    history = History(2).vote(0, 1, 1).start(0, "a", 1, 1).append(0, 1, 1).vote(0, 1, 2)
    assert outcome(history.append(0, 1, 2, (0, 0), [(1, "a")], success=success).apply(1, 1, "a")) == expected
