"""A message that raftkit cannot read excuses what it could explain, and nothing else. Each excuse is listed."""

import pytest
from history import History, judge

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES
from raftkit.trace.calls import may_hold_entries


def outcome(name, history):
    """Return the kind of failure, "skipped" if the oracle has made an assumption, or else "passed"."""
    oracle = ORACLES[name]()
    try:
        judge(oracle, history)
    except RunFailed as error:
        return error.failure.kind
    is_skipped = oracle.record.unknown.not_judged([name]) or getattr(oracle, "gave_up", "")
    return "skipped" if is_skipped else "passed"


def call(history, source, target, method="ping", reply=None, **args):
    number = history.deliver(history.send(source, target, method, **args))
    return history.answer(history.reply(number, **(reply or {"alive": True})))


def entry_without_answer(servers=3):
    """Server 1 has the entry at index 1, but its reply is lost."""
    return History(servers).append(0, 1, 1, (0, 0), [(1, 101)], answered=False)


def figure_8():
    """Server 0 leads again in term 3. Server 1 has acknowledged its entry of term 1, which server 2 lacks."""
    history = History().append(0, 2, 1)
    history.send_append(0, 2, 1, (0, 0), [(1, 101)])
    return history.append(0, 1, 3, (0, 0), [(1, 101)])


def acknowledged_and_pinged():
    return call(History().append(0, 1, 1, (0, 0), [(1, 101)]), 0, 1).apply(0, 1, 101)


def reply_of_the_holder():
    return call(entry_without_answer(), 0, 1).apply(0, 1, 101)


def request_of_the_holder():
    return call(entry_without_answer(), 1, 0).apply(0, 1, 101)


def passed_on_by_a_third_server():
    return call(call(entry_without_answer(), 1, 2), 2, 0).apply(0, 1, 101)


def reply_of_another_server():
    return call(entry_without_answer(), 0, 2).apply(0, 1, 101)


def reply_before_the_entry():
    history = call(History().append(0, 1, 1), 0, 1)
    return history.append(0, 1, 1, (0, 0), [(1, 101)], answered=False).apply(0, 1, 101)


def reply_that_is_lost():
    history = entry_without_answer()
    history.reply(history.deliver(history.send(0, 1, "ping")), alive=True)
    return history.apply(0, 1, 101)


def one_holder_of_five():
    history = entry_without_answer(5)
    for server in range(1, 5):
        call(history, 0, server)
    return history.apply(0, 1, 101)


def pre_vote_without_a_term():
    history = call(entry_without_answer(), 1, 0, "PreRequestVote", {"granted": True}, last_log_index=1)
    return history.apply(0, 1, 101)


def old_term_and_pings():
    return call(call(figure_8(), 0, 1), 0, 2).apply(0, 1, 101)


def old_term_that_all_may_have():
    history = figure_8().append(0, 2, 3, (0, 0), [(1, 101)], answered=False)
    return call(history, 0, 2).apply(0, 1, 101)


def entry_in_bytes():
    return call(entry_without_answer(), 0, 2, "push", blob=b"\x01e").apply(0, 1, 101)


def entry_in_numbers():
    return call(entry_without_answer().start(0, 101, 1, 1), 0, 2, "push", at=1, value=101).apply(0, 1, 101)


def entry_in_a_label():
    return call(entry_without_answer().start(0, 101, 1, 1), 0, 2, "push", value="101").apply(0, 1, 101)


def follower_counts_for_itself():
    history = History(5).append(0, 1, 1, (0, 0), [(1, 101)], answered=False)
    history.append(0, 2, 1, (0, 0), [(1, 101)], answered=False)
    return call(history, 2, 1, "stored", upto=1).apply(1, 1, 101)


def entry_in_a_reply():
    history = call(entry_without_answer(), 2, 0, "pull", {"records": [{"t": 1, "c": 101}]})
    return call(history, 2, 0, "pull", {"records": []}).apply(0, 1, 101)


def bare_heartbeat_and_a_wrong_commit():
    history = entry_without_answer()
    history.deliver(history.send(0, 2, "heartbeat", term=1, leader_id=0))
    return history.apply(0, 1, 101)


def commit_index_in_a_bare_heartbeat():
    history = History().append(0, 1, 1, (0, 0), [(1, 101)])
    return call(history, 0, 1, "heartbeat", {"term": 1}, term=1, commit=1).apply(1, 1, 101)


def follower_may_have_been_told():
    history = History(5).append(0, 1, 1, (0, 0), [(1, 101)]).append(0, 2, 1, (0, 0), [(1, 101)])
    return call(history, 0, 1, "notify", upto=1).apply(1, 1, 101)


def follower_cannot_have_been_told():
    return call(History(5).append(0, 1, 1, (0, 0), [(1, 101)]), 0, 1, "notify", upto=1).apply(1, 1, 101)


def unreadable_entries():
    history = History().append(0, 1, 1)
    history.send(
        0, 1, "append_entries", term=1, prev_log_index=0, prev_log_term=0, entries="AQE=", leader_commit=0
    )
    return history.apply(0, 1, 101)


@pytest.mark.parametrize(
    ("history", "expected"),
    [
        (acknowledged_and_pinged, "passed"),
        (commit_index_in_a_bare_heartbeat, "passed"),
        (reply_of_the_holder, "skipped"),
        (request_of_the_holder, "skipped"),
        (passed_on_by_a_third_server, "skipped"),
        (old_term_that_all_may_have, "skipped"),
        (entry_in_bytes, "skipped"),
        (entry_in_numbers, "skipped"),
        (entry_in_a_label, "skipped"),
        (entry_in_a_reply, "skipped"),
        (follower_counts_for_itself, "skipped"),
        (follower_may_have_been_told, "skipped"),
        (unreadable_entries, "skipped"),
        (reply_of_another_server, "CommittedWithoutMajority"),
        (reply_before_the_entry, "CommittedWithoutMajority"),
        (reply_that_is_lost, "CommittedWithoutMajority"),
        (one_holder_of_five, "CommittedWithoutMajority"),
        (pre_vote_without_a_term, "CommittedWithoutMajority"),
        (bare_heartbeat_and_a_wrong_commit, "CommittedWithoutMajority"),
        (old_term_and_pings, "CommittedOldTerm"),
        (follower_cannot_have_been_told, "AppliedUncommitted"),
    ],
)
def test_commits(history, expected):
    assert outcome("commit_safety", history()) == expected


def test_commits_are_judged_again_after_an_assumption():
    history = reply_of_the_holder()
    history.send_append(0, 1, 1, (1, 1), [(1, 102)])
    assert outcome("commit_safety", history.apply(0, 2, 102)) == "CommittedWithoutMajority"


STATUS = {"text": "S0: up, 3 peers (ok)"}


def status_before_the_election(early=STATUS):
    return call(History(), 0, 2, "note", **early).vote(0, 1, 1)


def commit_after_a_status(history, late=STATUS, command=101):
    """Only the leader is known to have the entry. The commit is correct if the status has brought it to server 2."""
    if command is not None:
        history.start(0, command, 1, 1)
    history.send_append(0, 1, 1, (0, 0), [(1, command)])
    return call(history, 0, 2, "note", **late).apply(0, 1, command)


def unchanged_status():
    return commit_after_a_status(status_before_the_election())


def status_with_a_counter():
    return commit_after_a_status(status_before_the_election({"text": "up (1)"}), {"text": "up (2)"})


def status_that_the_trace_has_cut():
    text = {"text": "up (ok)…"}
    return commit_after_a_status(status_before_the_election(text), text)


def status_and_no_known_election():
    return commit_after_a_status(call(History(), 0, 2, "note", **STATUS))


def status_and_a_no_op():
    return commit_after_a_status(status_before_the_election(), command=None)


def status_and_a_fetch():
    history = status_before_the_election().start(0, 101, 1, 1)
    history.send_append(0, 1, 1, (0, 0), [(1, 101)])
    call(history, 0, 2, "note", **STATUS)
    call(history, 2, 0, "pull", {"blob": b"101"})
    return call(history, 2, 0, "stored", upto=1).apply(0, 1, 101)


def same_reply_to_another_request():
    history = call(History(), 2, 0, "pull", {"blob": b"ok"}, term=0).vote(0, 1, 1).start(0, 101, 1, 1)
    history.send_append(0, 1, 1, (0, 0), [(1, 101)])
    return call(history, 2, 0, "pull", {"blob": b"ok"}, term=1).apply(0, 1, 101)


def payload_of_an_earlier_term(command):
    history = History().vote(0, 1, 1).start(0, 101, 1, 1)
    call(history, 0, 2, "push", blob=b"101").vote(0, 1, 2).start(0, command, 2, 2)
    history.send_append(0, 1, 2, (0, 0), [(1, 101), (2, command)])
    return call(history, 0, 2, "push", blob=b"101").apply(0, 2, command)


@pytest.mark.parametrize(
    ("history", "expected"),
    [
        (unchanged_status, "CommittedWithoutMajority"),
        (status_with_a_counter, "skipped"),
        (status_that_the_trace_has_cut, "skipped"),
        (status_and_no_known_election, "skipped"),
        (status_and_a_no_op, "skipped"),
        (status_and_a_fetch, "skipped"),
        (same_reply_to_another_request, "CommittedWithoutMajority"),
    ],
)
def test_a_message_that_is_older_than_an_entry_does_not_carry_it(history, expected):
    assert outcome("commit_safety", history()) == expected


@pytest.mark.parametrize(("command", "expected"), [(101, "skipped"), (102, "CommittedWithoutMajority")])
def test_an_old_message_may_carry_an_equal_command(command, expected):
    assert outcome("commit_safety", payload_of_an_earlier_term(command)) == expected


@pytest.mark.parametrize(
    ("late", "expected"), [(STATUS, "AcknowledgedEntryLost"), ({"text": "(2)"}, "skipped")]
)
def test_a_message_that_is_older_than_an_entry_has_no_snapshot_of_it(late, expected):
    history = call(History(), 0, 1, **STATUS).vote(0, 1, 1).start(0, 101, 1, 1)
    call(history.append(0, 1, 1, (0, 0), [(1, 101)]), 0, 1, **late)
    assert outcome("promises_kept", history.append(0, 1, 1, (1, 1), [(1, 102)], success=False)) == expected


LABELS, DATA = {"sender": 0, "state": "leader"}, {"blob": b"\x01"}


@pytest.mark.parametrize(("args", "expected"), [(LABELS, "AcceptedOnAnotherLog"), (DATA, "skipped")])
def test_a_gap_in_a_log(args, expected):
    history = call(History().append(0, 2, 1, (0, 0), [(1, 101)]), 0, 1, **args)
    assert outcome("consistency_check", history.append(0, 1, 1, (1, 1), [(1, 102)])) == expected


@pytest.mark.parametrize(
    ("args", "saves", "expected"),
    [(LABELS, False, "AnsweredBeforeSaving"), (DATA, False, "skipped"), (DATA, True, "passed")],
)
def test_an_entry_that_is_not_saved(args, saves, expected):
    history = call(History().restart(2).append(0, 1, 1), 0, 1, **args)
    assert outcome("saved_first", history.append(0, 1, 1, (0, 0), [(1, 101)], saves=saves)) == expected


@pytest.mark.parametrize(("crashes", "expected"), [(False, "passed"), (True, "skipped")])
def test_a_raft_that_does_not_save_yet_needs_no_excuse_until_a_crash(crashes, expected):
    history = call(History(), 0, 1, **DATA).append(0, 1, 1, (0, 0), [(1, 101)], saves=False)
    assert outcome("saved_first", history.crash(1) if crashes else history) == expected


@pytest.mark.parametrize(("args", "expected"), [(LABELS, "ImpossibleLog"), (DATA, "skipped")])
def test_an_entry_that_no_leader_has_sent(args, expected):
    history = History().vote(0, 1, 1).append(0, 1, 1, (0, 0), [(1, 101)]).vote(2, 1, 2).vote(1, 0, 3)
    call(history, 2, 1, **args).send_append(1, 0, 3, (1, 1), [(2, 102)])
    assert outcome("log_matching", history) == expected


@pytest.mark.parametrize(("args", "expected"), [(LABELS, "AcknowledgedEntryLost"), (DATA, "skipped")])
def test_a_refusal_of_an_acknowledged_entry(args, expected):
    history = call(History().append(0, 1, 1, (0, 0), [(1, 101)]), 0, 1, **args)
    assert outcome("promises_kept", history.append(0, 1, 1, (1, 1), [(1, 102)], success=False)) == expected


@pytest.mark.parametrize(
    ("has_later_leader", "expected"), [(False, "VotedForOutdatedLog"), (True, "skipped")]
)
def test_a_vote_for_an_outdated_log(has_later_leader, expected):
    history = History(5).vote(0, 1, 1).append(0, 1, 1, (0, 0), [(1, 101)])
    if has_later_leader:
        history.append(3, 4, 2)
    assert outcome("up_to_date", call(history, 3, 1, at=1).vote(2, 1, 3)) == expected


@pytest.mark.parametrize(("senders", "expected"), [([1], "ElectedWithoutMajority"), ([1, 3], "skipped")])
def test_a_leader_that_has_not_asked_for_votes(senders, expected):
    history = History(5).vote(0, 1, 1).vote(0, 2, 1).leads(0, 1)
    for sender in senders:
        call(history, sender, 2)
    assert outcome("elected", history.leads(2, 2)) == expected


def test_a_pre_vote_does_not_hide_a_candidate_that_votes_for_another():
    history = call(History(), 1, 0, "pre_vote", {"granted": True}, term=1, candidate_id=1)
    history.stand(0, 2, 1)
    assert outcome("one_vote", history.vote(1, 0, 1)) == "VotedTwice"


@pytest.mark.parametrize(
    ("flag", "expected"), [("pre_vote", "ElectedWithoutMajority"), ("skip_pre_vote", "passed")]
)
def test_a_granted_pre_vote_elects_nobody(flag, expected):
    history = History().vote(0, 1, 1).leads(0, 1)
    call(history, 2, 1, "request_vote", {"vote_granted": True}, term=2, candidate_id=2, **{flag: True})
    assert outcome("elected", history.vote(2, 0, 2, granted=False).leads(2, 2)) == expected


@pytest.mark.parametrize(("is_granted", "expected"), [(True, "skipped"), (False, "ElectedWithoutMajority")])
def test_a_vote_that_also_comes_by_a_call(is_granted, expected):
    history = History().vote(0, 1, 1).leads(0, 1)
    history.reply(history.deliver(history.stand(2, 1, 2)), term=2, vote_granted=is_granted)
    assert outcome("elected", call(history, 1, 2, "voted", term=2).leads(2, 2)) == expected


def test_a_heartbeat_without_a_term_does_not_hide_a_vote_for_an_outdated_log():
    history = call(History().vote(0, 1, 1), 0, 1, "heartbeat", sender=0).append(0, 1, 1, (0, 0), [(1, 101)])
    assert outcome("up_to_date", history.vote(2, 1, 2)) == "VotedForOutdatedLog"


@pytest.mark.parametrize(
    "message",
    [
        None,
        7,
        {},
        (1, 2),
        {"head": {"term": 1}},
        {"name": "node-2"},
        {"at": "10.0.0.1:80"},
        {"match": [4, 4, 2]},
    ],
)
def test_numbers_and_labels_are_no_entries(message):
    assert not may_hold_entries(message)


@pytest.mark.parametrize(
    "message",
    [
        b"x",
        "[[1, 101]]",
        {"data": "kgFl"},
        {"head": {"raw": b"x"}},
        {"items": [{"t": 1}]},
        {"entries": [101]},
        {"term": 1, "command": None},
        {"raw": list(range(17))},
        {"a": {"b": {"c": {"d": {"e": 1}}}}},
    ],
)
def test_other_values_may_be_entries(message):
    assert may_hold_entries(message)
